package main

import (
	"fmt"
	"io"
	"math"
	"slices"
	"strings"
	"time"

	"dev.etcdj/testing/kit/replay"
)

// replayTable is the full output for the terminal. It has a column for each side and for each pair of sides.
// Failures are sums over the rounds, and all other figures medians.
type replayTable struct {
	*summary
	options *replayOptions
	runs    bySide[played] // of the part whose rows are being added
	notes   strings.Builder
}

func (o *replayOptions) newReplayTable(sides []Side) *replayTable {
	return &replayTable{summary: newSummary("", sides), options: o}
}

func (t *replayTable) write(w io.Writer) {
	fmt.Fprintf(w, "%s:\n\n", t.options.title(t.options.members[0], t.options.nodes[0]))
	t.print(w, false)
	if len(pairsOf(t.sides)) > 0 {
		fmt.Fprint(w, ratioLegend)
	}
	fmt.Fprint(w, t.notes.String(), t.worse.String())
}

func (t *replayTable) note(format string, args ...any) { fmt.Fprintf(&t.notes, format+"\n\n", args...) }

func (t *replayTable) measured(name string, value func(played) float64) {
	t.runs.addMedian(t.summary, name, value)
}

func (t *replayTable) perWrite(name string, total func(played) float64) {
	t.measured(name, func(p played) float64 { return per(total(p), float64(p.Writes.Succeeded)) })
}

func (t *replayTable) perMember(name string, bytes func(played) float64) {
	t.measured(name+" per member, MiB", func(p played) float64 { return bytes(p) / mib / float64(t.options.members[0]) })
}

// summed also counts the warm-up, if that is not nil.
func (t *replayTable) summed(name string, warmup bySide[played], count func(played) int) {
	addSums(t.summary, name+", all rounds", count, t.runs, warmup)
}

// part begins the rows of a part with its failures. It returns false if the part was not played.
func (t *replayTable) part(name string, length time.Duration, runs, warmup bySide[played]) bool {
	if runs == nil {
		return false
	}
	t.runs, t.heading = runs, name+", "
	t.row(fmt.Sprintf("**%s**, turns of %g s", name, length.Seconds()), func(string) string { return "" }, noRatio)
	t.row("rounds carried", func(side string) string { return fmt.Sprintf("%d of %d", carriedRounds(runs[side]), len(runs[side])) }, noRatio)
	t.summed("failed writes, reads and renewals", warmup, played.failedRequests)
	t.summed(watchFailuresLabel, warmup, played.watchFailures)
	last := bySide[played]{}
	for _, side := range t.sides {
		if turns := warmup[side.Name]; len(turns) > 0 {
			last[side.Name] = turns[len(turns)-1:]
		}
	}
	if len(last) == len(t.sides) {
		last.addMedian(t.summary, "anonymous memory per member as the warm-up ends, MiB", func(p played) float64 {
			return float64(p.servers.Anonymous) / mib / float64(t.options.members[0])
		})
	}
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
	t.collectorRows()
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
	t.perWrite("wake-ups of threads per write", func(p played) float64 { return float64(p.servers.Switches) })
	t.perWrite("CPU per write after the turn, all members, µs", func(p played) float64 { return float64(p.cpuAfter.Microseconds()) })
	t.perWrite("CPU per write, load generator, µs", func(p played) float64 { return float64(p.generatorCPU.Microseconds()) })
	t.perMember("RSS with mapped files", func(p played) float64 { return float64(p.servers.RSS) })
	t.runs.addRate(t.summary, "writes/s acknowledged", func(p played) float64 { return float64(p.Writes.Succeeded) / max(p.Measured, o.seconds).Seconds() })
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

// addCapacity has no ratio if a search found only a bound.
func (s *summary) addCapacity(searches bySide[capacity]) {
	s.row("capacity, nodes (each round)", func(side string) string { return capacityCell(searches[side]) }, func(p pair) string {
		return searches.ratios(p, func(c capacity) float64 {
			if c.carried == 0 || c.notCarried == 0 {
				return math.NaN()
			}
			return float64(c.carried)
		}).String()
	})
}

func (t *replayTable) capacityRow(searches bySide[capacity]) {
	t.addCapacity(searches)
	for _, side := range t.sides {
		if c := medianCapacity(searches[side.Name]); c.notCarried > 0 {
			t.note("%s at the rates of %s nodes: %s.", side.Name, grouped(c.notCarried), c.reason)
		}
	}
}
