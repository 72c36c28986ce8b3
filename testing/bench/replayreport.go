package main

import (
	"fmt"
	"io"
	"math"
	"os"
	"slices"
	"strings"
	"time"

	"dev.etcdj/bench/replay"
)

func (p played) cpuPerWrite() float64 {
	return per(float64(p.servers.CPU.Microseconds()), float64(p.Writes.Succeeded))
}
func (p played) writeP99() float64    { return millisOrNever(p.WriteLatency, p.WriteLatency.P99) }
func (p played) lagP99() float64      { return millisOrNever(p.Lag, p.Lag.P99) }
func (p played) getP99() float64      { return millisOrNever(p.GetLatency, p.GetLatency.P99) }
func (p played) listSeconds() float64 { return secondsOrNever(p.ListTime) }
func (p played) lateSeconds() float64 { return secondsOrNever(p.LateCatchUp) }

// millisOrNever keeps a run in which nothing arrived from showing a latency of zero.
func millisOrNever(of replay.Percentiles, d time.Duration) float64 {
	if of.Max == 0 {
		return math.Inf(1)
	}
	return inMillis(d)
}

func secondsOrNever(d time.Duration) float64 {
	if d == 0 {
		return math.Inf(1)
	}
	return d.Seconds()
}

func describe(c replay.Check) string {
	if c.Example == "" {
		return c.Problem
	}
	return fmt.Sprintf("%s (%s)", c.Problem, c.Example)
}

// log writes the verdict of a run to stderr, with an example of each problem.
func (p played) log(side Side, members, nodes int) {
	verdict := "carried"
	problems := p.Verdict()
	if len(problems) > 0 {
		verdict = "not carried"
	}
	fmt.Fprintf(os.Stderr, "%s %s, %d member(s), %d nodes: %s; write p99 %s ms, lag p99 %s ms, %s µs CPU/write (compilers %.0f %%), load %s\n",
		time.Now().Format(time.TimeOnly), side.Name, members, nodes, verdict, figure(p.writeP99()), figure(p.lagP99()),
		short(p.cpuPerWrite()), 100*per(float64(p.servers.Compiling), float64(p.servers.CPU)), loadAverage())
	for _, c := range problems {
		fmt.Fprintln(os.Stderr, "  "+describe(c))
	}
	for name, calls := range map[string]replay.Calls{"writes of the warm-up": p.WarmupWrites, "reads": p.Reads, "consistent reads": p.ConsistentReads} {
		if calls.Failed > 0 {
			fmt.Fprintf(os.Stderr, "  outside the verdict, %d %s failed (%v)\n", calls.Failed, name, calls.FirstError)
		}
	}
}

func carriedRounds(runs []played) (carried int) {
	for _, p := range runs {
		if len(p.Verdict()) == 0 {
			carried++
		}
	}
	return carried
}

// reasonsOf gives the problems of the first round that was not carried.
func reasonsOf(runs []played) string {
	for _, p := range runs {
		var reasons []string
		for _, c := range p.Verdict() {
			reasons = append(reasons, c.Problem)
		}
		if len(reasons) > 0 {
			return strings.Join(reasons, "; ")
		}
	}
	return ""
}

func (o *replayOptions) cluster(members int) string {
	text := countMembers(members)
	if o.tls {
		text += " with mutual TLS"
	}
	return text
}

func (o *replayOptions) title(members, nodes int) string {
	size, objects := o.size(nodes), "10 KB"
	if o.fat {
		objects = "50 KB"
	}
	if o.values != "plain" {
		objects += " (" + o.values + ")"
	}
	form := "as in Kubernetes 1.38"
	if o.config.Form == replay.PrevKV {
		form = "that watch with prev_kv"
	}
	return fmt.Sprintf("%s nodes (%s writes/s), %s pods of %s, %s stored events, %d API servers %s; %s; %g s",
		grouped(nodes), figure(size.WriteRate()), grouped(size.Pods), objects, grouped(size.Events), size.APIServers, form,
		o.cluster(members), o.seconds.Seconds())
}

// report prints one size, with a column per side. Failures are sums over the rounds, and all other
// figures medians. A page gets only the first rows.
func (o *replayOptions) report(w io.Writer, members, nodes int, runs map[string][]played, markdown bool) {
	t := &table{labels: 1}
	cells := func(name string, cell func(side string, runs []played) string) {
		row := []string{name}
		for _, side := range o.sides {
			if len(runs[side.Name]) > 0 {
				row = append(row, cell(side.Name, runs[side.Name]))
			}
		}
		t.add(row...)
	}
	measured := func(name string, value func(played) float64) {
		cells(name, func(_ string, runs []played) string { return figure(medianOf(runs, value)) })
	}
	counted := func(name string, count func(played) int) {
		cells(name, func(_ string, runs []played) string {
			return grouped(int(medianOf(runs, func(p played) float64 { return float64(count(p)) }) + 0.5))
		})
	}
	summed := func(name string, count func(played) int) {
		cells(name+", all rounds", func(_ string, runs []played) string {
			sum := 0
			for _, p := range runs {
				sum += count(p)
			}
			return grouped(sum)
		})
	}
	latency := func(name string, of func(played) replay.Percentiles) {
		cells(name+" p50 / p99, ms", func(_ string, runs []played) string {
			return figure(medianOf(runs, func(p played) float64 { return millisOrNever(of(p), of(p).P50) })) + " / " +
				figure(medianOf(runs, func(p played) float64 { return millisOrNever(of(p), of(p).P99) }))
		})
	}
	perWrite := func(name string, total func(played) float64) {
		measured(name, func(p played) float64 { return per(total(p), float64(p.Writes.Succeeded)) })
	}
	perMember := func(name string, bytes func(played) float64) {
		measured(name+" per member, MiB", func(p played) float64 { return bytes(p) / mib / float64(members) })
	}
	cells("", func(side string, _ []played) string { return side })
	cells("rounds carried", func(_ string, runs []played) string { return fmt.Sprintf("%d of %d", carriedRounds(runs), len(runs)) })
	summed("failed writes, reads and renewals", func(p played) int {
		return p.FailedWrites() + p.Gets.Failed + p.Reads.Failed + p.ConsistentReads.Failed + p.Renewals.Failed
	})
	summed("ended watches and missing events", func(p played) int { return p.EndedWatches() + p.ExpectedEvents - p.DeliveredEvents })
	measured("CPU per write, all members, µs", played.cpuPerWrite)
	perWrite("of that, the JVM's compilers, µs", func(p played) float64 { return float64(p.servers.Compiling.Microseconds()) })
	perMember("anonymous memory", func(p played) float64 { return float64(p.servers.Anonymous) })
	perMember("data directory", func(p played) float64 { return float64(p.diskBytes) })
	latency("write", func(p played) replay.Percentiles { return p.WriteLatency })
	latency("watch lag", func(p played) replay.Percentiles { return p.Lag })
	if o.config.Form != replay.PrevKV {
		latency("GET", func(p played) replay.Percentiles { return p.GetLatency })
	}
	if o.config.Restart {
		measured("an API server's list, s", played.listSeconds)
	}
	if o.config.Behind > 0 {
		measured(fmt.Sprintf("a watch from %g s in the past catches up, s", o.config.Behind.Seconds()), played.lateSeconds)
	}
	if o.capacitySteps > 0 {
		cells("capacity, nodes (each round)", capacityCell)
	}
	if o.kill {
		measured("serves again after all members are killed, s", func(p played) float64 { return p.servesAgain.Seconds() })
	}
	if o.counts {
		perWrite("system calls per write", func(p played) float64 { return p.counts.systemCalls })
		perWrite("syncs per write", func(p played) float64 { return p.counts.syncs })
		perWrite("packets between members per write", func(p played) float64 { return p.counts.peerPackets })
		perWrite("bytes between members per write", func(p played) float64 { return p.counts.peerBytes })
	}
	if o.counts || !markdown {
		perWrite("wake-ups of threads per write", func(p played) float64 { return float64(p.servers.Switches) })
	}
	if !markdown {
		perWrite("CPU per write, load generator, µs", func(p played) float64 { return float64(p.generatorCPU.Microseconds()) })
		perMember("RSS with mapped files", func(p played) float64 { return float64(p.servers.RSS) })
		measured("writes/s acknowledged", func(p played) float64 { return float64(p.Writes.Succeeded) / max(p.Measured, o.seconds).Seconds() })
		measured("watch lag after the write was sent p99, ms", func(p played) float64 { return millisOrNever(p.Lag, p.LagAfterSending.P99) })
		measured("watch lag after the write's response p99, ms", func(p played) float64 { return millisOrNever(p.Lag, p.LagAfterResponse.P99) })
		counted("watch events delivered", func(p played) int { return p.DeliveredEvents })
		counted("consistent reads served", func(p played) int { return p.ConsistentReads.Succeeded })
		counted("keys deleted by lease expiry", func(p played) int { return p.ExpiredEvents })
		if o.config.Restart {
			measured("an API server's list, MB", func(p played) float64 { return float64(p.ListBytes) / 1e6 })
			measured("its watch of pods catches up, s", func(p played) float64 { return secondsOrNever(p.StartCatchUp) })
		}
	}

	fmt.Fprintf(w, "%s:\n\n", o.title(members, nodes))
	t.print(w, markdown)
	for _, side := range o.sides {
		if reasons := reasonsOf(runs[side.Name]); reasons != "" {
			fmt.Fprintf(w, "In the first round that %s did not carry: %s.\n\n", side.Name, reasons)
		}
		if len(runs[side.Name]) > 0 {
			if c := medianCapacity(runs[side.Name]); c.notCarried > 0 {
				fmt.Fprintf(w, "%s at the rates of %s nodes: %s.\n\n", side.Name, grouped(c.notCarried), c.reason)
			}
		}
		if slices.ContainsFunc(runs[side.Name], func(p played) bool { return p.ListOutlastedLoad }) {
			fmt.Fprintf(w, "The list on %s outlasted the load, so its end and the catch-up ran without writes.\n\n", side.Name)
		}
		if slices.ContainsFunc(runs[side.Name], func(p played) bool { return p.StartBacklogInLag }) {
			fmt.Fprintf(w, "The restarted API server had not caught up with %s when the load ended, so its backlog counts as lag.\n\n", side.Name)
		}
	}
}

// headlines are the chart of one size.
func (o *replayOptions) headlines(members, nodes int, runs map[string][]played) (heading []string, all []comparison) {
	add := func(title, unit string, value func(played) float64) {
		all = append(all, compareSides(title, unit, o.sides, func(side string) (float64, bool) { return medianOf(runs[side], value), true }))
	}
	add("Writes refused, timed out or not sent", "writes", func(p played) float64 { return float64(p.FailedWrites()) })
	add("Write latency, p50", "ms", func(p played) float64 { return millisOrNever(p.WriteLatency, p.WriteLatency.P50) })
	add("Write latency, p99", "ms", played.writeP99)
	if o.config.Form != replay.PrevKV {
		add("GET latency, p99", "ms", played.getP99)
	}
	add("Lag of watch events, p99", "ms", played.lagP99)
	add("CPU per write, all members", "µs", played.cpuPerWrite)
	add("Anonymous memory per member", "MiB", func(p played) float64 { return float64(p.servers.Anonymous) / mib / float64(members) })
	if o.config.Restart {
		add("An API server lists everything", "s", played.listSeconds)
	}
	if o.config.Behind > 0 {
		add(fmt.Sprintf("A watch from %g s in the past catches up", o.config.Behind.Seconds()), "s", played.lateSeconds)
	}
	if o.kill {
		add("Serves again after all members are killed", "s", func(p played) float64 { return p.servesAgain.Seconds() })
	}
	size := o.size(nodes)
	return []string{fmt.Sprintf("Kubernetes replay at %s nodes", grouped(nodes)),
		fmt.Sprintf("%s writes/s, %s pods, %s. Shorter bars are better.", figure(size.WriteRate()), grouped(size.Pods), o.cluster(members))}, all
}

func countMembers(members int) string {
	if members == 1 {
		return "1 member"
	}
	return fmt.Sprint(members, " members")
}
