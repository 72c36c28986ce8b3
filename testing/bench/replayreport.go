package main

import (
	"fmt"
	"io"
	"math"
	"os"
	"slices"
	"strings"
	"time"

	"dev.etcdj/testing/kit/replay"
)

func (p played) cpuPerWrite() float64 {
	return per(float64(p.servers.CPU.Microseconds()), float64(p.Writes.Succeeded))
}
func (p played) writeP50() float64      { return millisOrNever(p.WriteLatency, p.WriteLatency.P50) }
func (p played) servesSeconds() float64 { return p.serves.Seconds() }
func (p played) writeP99() float64      { return millisOrNever(p.WriteLatency, p.WriteLatency.P99) }
func (p played) lagP99() float64        { return millisOrNever(p.Lag, p.Lag.P99) }
func (p played) getP99() float64        { return millisOrNever(p.GetLatency, p.GetLatency.P99) }
func (p played) listSeconds() float64   { return secondsOrNever(p.ListTime) }
func (p played) lateSeconds() float64   { return secondsOrNever(p.LateCatchUp) }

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

// log writes the verdict of a turn to stderr, with an example of each problem.
func (s *stage) log(turn string, p played) {
	verdict := "carried"
	problems := p.Verdict()
	if len(problems) > 0 {
		verdict = "not carried"
	}
	cost := ""
	if !p.partlyMetered {
		cost = fmt.Sprintf(", %s µs CPU/write (compilers %.0f %%)", short(p.cpuPerWrite()), 100*per(float64(p.servers.Compiling), float64(p.servers.CPU)))
	}
	s.say("%s: %s; write p99 %s ms, lag p99 %s ms%s, load %s", turn, verdict, figure(p.writeP99()), figure(p.lagP99()), cost, loadAverage())
	for _, c := range problems {
		fmt.Fprintln(os.Stderr, "  "+c.Describe())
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

// first is the part that the command is about.
func (r replayResults) first() bySide[played] {
	if r.newCluster != nil {
		return r.newCluster
	}
	return r.warm
}

func (r replayResults) control() (verdict string, failed bool) {
	return controlVerdict(r.first(), "CPU per write", played.cpuPerWrite)
}

// report prints all figures of one size.
func (o *replayOptions) report(w io.Writer, r replayResults) {
	t := o.newReplayTable(o.sides)
	if t.part("new members", o.seconds, r.newCluster, nil) {
		t.measured("healthy after, s", played.servesSeconds)
		t.coldRows()
	}
	if t.part("after the warm-up", o.seconds, r.warm, r.warmup) {
		t.loadRows()
	}
	if r.capacity != nil {
		t.capacityRow(r.capacity)
	}
	if t.part("clients catch up", o.startWindow(), r.apiServerStart, nil) {
		t.writeRows()
		t.measured("watch lag p99, ms", played.lagP99)
		t.catchUpRows()
	}
	if t.part("one member restarts", o.startWindow(), r.oneStart, nil) {
		t.measured("serves again after, s", played.servesSeconds)
		t.writeRows()
		t.measured("watch lag p99, ms", played.lagP99)
	}
	if t.part("all members are killed", o.startWindow(), r.allStart, nil) {
		t.measured("serve again after, s", played.servesSeconds)
		t.coldRows()
	}
	t.write(w)
	verdict, _ := r.control()
	fmt.Fprint(w, verdict)
}

// headlines are the chart of one size.
func (o *replayOptions) headlines(r replayResults) (heading []string, all []comparison) {
	members, nodes := o.members[0], o.nodes[0]
	add := func(runs bySide[played], title, unit string, value func(played) float64) {
		if runs != nil {
			all = append(all, compareSides(title, unit, o.sides, func(side string) (float64, bool) { return medianOf(runs[side], value), true }))
		}
	}
	all = append(all, compareSides("Writes refused, timed out or not sent, all rounds", "writes", o.sides, func(side string) (float64, bool) {
		return float64(total(slices.Concat(r.warmup[side], r.warm[side], r.apiServerStart[side]), played.FailedWrites)), true
	}))
	add(r.warm, "Write latency, p50", "ms", played.writeP50)
	add(r.warm, "Write latency, p99", "ms", played.writeP99)
	if o.config.Form != replay.PrevKV {
		add(r.warm, "GET latency, p99", "ms", played.getP99)
	}
	add(r.warm, "Lag of watch events, p99", "ms", played.lagP99)
	add(r.warm, "CPU per write, all members", "µs", played.cpuPerWrite)
	add(r.warm, "Anonymous memory per member", "MiB", func(p played) float64 { return float64(p.servers.Anonymous) / mib / float64(members) })
	if o.config.Restart {
		add(r.apiServerStart, "An API server lists everything", "s", played.listSeconds)
	}
	if o.config.Behind > 0 {
		add(r.apiServerStart, fmt.Sprintf("A watch from %g s in the past catches up", o.config.Behind.Seconds()), "s", played.lateSeconds)
	}
	add(r.allStart, "Serves again after all members are killed", "s", played.servesSeconds)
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
