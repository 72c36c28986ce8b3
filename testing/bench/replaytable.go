package main

import (
	"fmt"
	"io"
	"math"
	"slices"
	"strings"
	"time"

	"dev.etcdj/bench/replay"
)

// replayTable has a column for each side and for each pair of sides. Failures are sums over the rounds,
// and all other figures medians.
type replayTable struct {
	table
	options  *replayOptions
	sides    []Side
	markdown bool
	runs     bySide[played] // of the part whose rows are being added
	notes    strings.Builder
}

func (o *replayOptions) newReplayTable(sides []Side, markdown bool) *replayTable {
	t := &replayTable{table: table{labels: 1}, options: o, sides: sides, markdown: markdown}
	t.row("", func(side string) string { return side }, pair.String)
	return t
}

func (t *replayTable) write(w io.Writer) {
	fmt.Fprintf(w, "%s:\n\n", t.options.title(t.options.members[0], t.options.nodes[0]))
	t.print(w, t.markdown)
	if len(pairsOf(t.sides)) > 0 {
		fmt.Fprint(w, ratioLegend)
	}
	fmt.Fprint(w, t.notes.String())
}

func (t *replayTable) note(format string, args ...any) { fmt.Fprintf(&t.notes, format+"\n\n", args...) }

func blank[T any](T) string { return "" }

func (t *replayTable) row(name string, cell func(side string) string, ratio func(pair) string) {
	cells := []string{name}
	for _, side := range t.sides {
		cells = append(cells, cell(side.Name))
	}
	for _, p := range pairsOf(t.sides) {
		cells = append(cells, ratio(p))
	}
	t.add(cells...)
}

func (t *replayTable) measured(name string, value func(played) float64) {
	t.row(name, func(side string) string { return figure(medianOf(t.runs[side], value)) },
		func(p pair) string { return t.runs.ratios(p, value).String() })
}

func (t *replayTable) perWrite(name string, total func(played) float64) {
	t.measured(name, func(p played) float64 { return per(total(p), float64(p.Writes.Succeeded)) })
}

func (t *replayTable) perMember(name string, bytes func(played) float64) {
	t.measured(name+" per member, MiB", func(p played) float64 { return bytes(p) / mib / float64(t.options.members[0]) })
}

func sumOf(runs []played, count func(played) int) (sum int) {
	for _, p := range runs {
		sum += count(p)
	}
	return sum
}

// summed also counts the warm-up, if that is not nil.
func (t *replayTable) summed(name string, warmup bySide[played], count func(played) int) {
	t.row(name+", all rounds", func(side string) string { return grouped(sumOf(t.runs[side], count) + sumOf(warmup[side], count)) }, blank)
}

// part begins the rows of a part with its failures. It returns false if the part was not played.
func (t *replayTable) part(name string, length time.Duration, runs, warmup bySide[played]) bool {
	if runs == nil {
		return false
	}
	t.runs = runs
	t.row(fmt.Sprintf("**%s**, turns of %g s", name, length.Seconds()), blank, blank)
	t.row("rounds carried", func(side string) string { return fmt.Sprintf("%d of %d", carriedRounds(runs[side]), len(runs[side])) }, blank)
	t.summed("failed writes, reads and renewals", warmup, func(p played) int {
		return p.FailedWrites() + p.Gets.Failed + p.Reads.Failed + p.ConsistentReads.Failed + p.Renewals.Failed
	})
	t.summed("ended watches and missing events", warmup, func(p played) int { return p.EndedWatches() + p.ExpectedEvents - p.DeliveredEvents })
	for _, side := range t.sides {
		if reasons := reasonsOf(runs[side.Name]); reasons != "" {
			t.note("In the first round that %s did not carry (%s): %s.", side.Name, name, reasons)
		}
		var warming rounds
		for _, p := range warmup[side.Name] {
			warming = append(warming, p.Result)
		}
		if problem := warming.delivered().Problem; problem != "" {
			t.note("In the warm-up of %s: %s.", side.Name, problem)
		}
	}
	return true
}

func (t *replayTable) costRows() {
	t.measured("CPU per write, all members, µs", played.cpuPerWrite)
	t.perWrite("of that, the JVM's compilers, µs", func(p played) float64 { return float64(p.servers.Compiling.Microseconds()) })
	t.perMember("anonymous memory", func(p played) float64 { return float64(p.servers.Anonymous) })
}

func (t *replayTable) writeRows() {
	t.measured("write p50, ms", played.writeP50)
	t.measured("write p99, ms", played.writeP99)
}

// coldRows are for a load that begins after the start of all members.
func (t *replayTable) coldRows() {
	t.measured("the load begins after, s", func(p played) float64 { return p.loadBegins.Seconds() })
	t.writeRows()
	t.costRows()
}

func (t *replayTable) loadRows() {
	o := t.options
	t.costRows()
	t.perMember("data directory", func(p played) float64 { return float64(p.diskBytes) })
	t.writeRows()
	t.measured("watch lag p50, ms", func(p played) float64 { return millisOrNever(p.Lag, p.Lag.P50) })
	t.measured("watch lag p99, ms", played.lagP99)
	if o.config.Form != replay.PrevKV {
		t.measured("GET p50, ms", func(p played) float64 { return millisOrNever(p.GetLatency, p.GetLatency.P50) })
		t.measured("GET p99, ms", played.getP99)
	}
	if o.counts {
		t.perWrite("system calls per write", func(p played) float64 { return p.counts.systemCalls })
		t.perWrite("syncs per write", func(p played) float64 { return p.counts.syncs })
		t.perWrite("packets between members per write", func(p played) float64 { return p.counts.peerPackets })
		t.perWrite("bytes between members per write", func(p played) float64 { return p.counts.peerBytes })
	}
	if o.counts || !t.markdown {
		t.perWrite("wake-ups of threads per write", func(p played) float64 { return float64(p.servers.Switches) })
	}
	if t.markdown {
		return
	}
	t.perWrite("CPU per write after the turn, all members, µs", func(p played) float64 { return float64(p.cpuAfter.Microseconds()) })
	t.perWrite("CPU per write, load generator, µs", func(p played) float64 { return float64(p.generatorCPU.Microseconds()) })
	t.perMember("RSS with mapped files", func(p played) float64 { return float64(p.servers.RSS) })
	t.measured("writes/s acknowledged", func(p played) float64 { return float64(p.Writes.Succeeded) / max(p.Measured, o.seconds).Seconds() })
	t.measured("watch lag after the write was sent p99, ms", func(p played) float64 { return millisOrNever(p.Lag, p.LagAfterSending.P99) })
	t.measured("watch lag after the write's response p99, ms", func(p played) float64 { return millisOrNever(p.Lag, p.LagAfterResponse.P99) })
	t.summed("watch events delivered", nil, func(p played) int { return p.DeliveredEvents })
	t.summed("consistent reads served", nil, func(p played) int { return p.ConsistentReads.Succeeded })
	t.summed("keys deleted by lease expiry", nil, func(p played) int { return p.ExpiredEvents })
}

func (t *replayTable) catchUpRows() {
	config := t.options.config
	if config.Restart {
		t.measured("an API server's list, s", played.listSeconds)
	}
	if config.Restart && !t.markdown {
		t.measured("an API server's list, MB", func(p played) float64 { return float64(p.ListBytes) / 1e6 })
		t.measured("its watch of pods catches up, s", func(p played) float64 { return secondsOrNever(p.StartCatchUp) })
	}
	if config.Behind > 0 {
		t.measured(fmt.Sprintf("a watch from %g s in the past catches up, s", config.Behind.Seconds()), played.lateSeconds)
	}
	for _, side := range t.sides {
		if slices.ContainsFunc(t.runs[side.Name], func(p played) bool { return p.ListOutlastedLoad }) {
			t.note("The list on %s outlasted the load, so its end and the catch-up ran without writes.", side.Name)
		}
		if slices.ContainsFunc(t.runs[side.Name], func(p played) bool { return p.StartBacklogInLag }) {
			t.note("The restarted API server had not caught up with %s when the load ended, so its backlog counts as lag.", side.Name)
		}
	}
}

// capacityRow has no ratio if a search found only a bound.
func (t *replayTable) capacityRow(searches bySide[capacity]) {
	t.row("capacity, nodes (each round)", func(side string) string { return capacityCell(searches[side]) }, func(p pair) string {
		return searches.ratios(p, func(c capacity) float64 {
			if c.carried == 0 || c.notCarried == 0 {
				return math.NaN()
			}
			return float64(c.carried)
		}).String()
	})
	for _, side := range t.sides {
		if c := medianCapacity(searches[side.Name]); c.notCarried > 0 {
			t.note("%s at the rates of %s nodes: %s.", side.Name, grouped(c.notCarried), c.reason)
		}
	}
}
