package replay

import (
	"fmt"
	"math"
	"slices"
	"time"

	"dev.etcdj/testing/kit/verdict"
)

// A size is carried only when the 99th percentiles are below these limits.
const (
	writeLimit = 100 * time.Millisecond
	lagLimit   = 500 * time.Millisecond
	getLimit   = lagLimit // a GET from the cache waits for a watch
)

// Fault is a way in which a server breaks a guarantee of its API, at any speed.
type Fault int

const (
	endedWatch Fault = iota
	missingEvent
	repeatedEvent
	unorderedEvent
	wrongEvent
	wrongPrevKV
	foreignEvent
	earlyProgress
	wrongList
	appliedRefusal
	faultCount
)

var faultTexts = [faultCount]struct{ guarantee, broken string }{
	{"no watch ends", "watches ended"},
	{"every event arrives", "events missing"},
	{"no event arrives twice", "events repeated"},
	{"events arrive in order", "events out of order"},
	{"events have the written key and value", "events with a wrong key or value"},
	{"events have the right prev_kv", "events with a wrong prev_kv"},
	{"watches get only their own events", "events that the watch did not ask for"},
	{"progress notifications follow their events", "events after their progress notification"},
	{"lists show the state at their revision", "wrong lists"},
	{"no refused write is applied", "refused writes that were applied"},
}

// Faults counts each fault and keeps its first example.
type Faults [faultCount]struct {
	count   int
	example string
}

func (f *Faults) add(fault Fault, example string) {
	if f[fault].count++; f[fault].count == 1 {
		f[fault].example = example
	}
}

// Calls counts the requests of one type.
type Calls struct {
	Succeeded, Failed int
	FirstError        error
}

func (c *Calls) note(err error) {
	if err == nil {
		c.Succeeded++
	} else if c.Failed++; c.Failed == 1 {
		c.FirstError = err
	}
}

// Percentiles summarize latencies.
type Percentiles struct{ P50, P99, Max time.Duration }

func percentiles(all []time.Duration) Percentiles {
	if len(all) == 0 {
		return Percentiles{}
	}
	slices.Sort(all)
	return Percentiles{all[len(all)/2], all[len(all)*99/100], all[len(all)-1]}
}

// Result is what one run has seen.
type Result struct {
	Measured time.Duration // from the end of the warm-up to that of the last write

	Writes, WarmupWrites Calls
	NotSent              int // writes that were still waiting for a free request when the load ended
	WriteLatency         Percentiles

	// The form PrevKV has no renewals, and counts its GETs among the Reads.
	Gets, Renewals Calls
	GetLatency     Percentiles
	RenewalGap     time.Duration // the longest time for which a leader did not renew

	Reads, ConsistentReads, Compactions, Starts Calls
	ExpiredEvents                               int // since the end of the round before

	ExpectedEvents, DeliveredEvents int
	// The lags leave out the late watcher, and the backlog of a started API server that has caught up.
	Lag, LagAfterSending, LagAfterResponse Percentiles
	Faults                                 Faults

	ListBytes         int64
	ListTime          time.Duration // 0 when a list has failed
	ListOutlastedLoad bool
	// StartCatchUp and LateCatchUp are the times that a watch of pods from the past took to catch
	// up, or else to receive its last event. They are 0 when the watch has ended or got no event.
	StartCatchUp, LateCatchUp time.Duration
	// StartBacklogInLag is true when a watch of the started API server was still behind at the last write.
	StartBacklogInLag bool
}

// EndedWatches is the number of watches that the server has ended.
func (r *Result) EndedWatches() int { return r.Faults[endedWatch].count }

// FailedWrites counts the writes that were refused, timed out or not sent, those of the warm-up too.
func (r *Result) FailedWrites() int { return r.WarmupWrites.Failed + r.Writes.Failed + r.NotSent }

func (r *run) evaluate(last int64) {
	result := &r.result
	var lags lags
	for k := range watchedKinds {
		var histories []*history
		for _, w := range r.watches {
			if w.kind == k {
				histories = append(histories, &w.history)
			}
		}
		writes := r.ledgers[k].settle(histories, &result.Faults)
		r.ledgers[k].final = writes.stateAt(r.ledgers[k].initial, math.MaxInt64)
		steady := &r.servers[1].current[k].Load().history
		for _, h := range histories {
			expected, delivered := writes.check(h, last, &result.Faults)
			result.ExpectedEvents += expected
			result.DeliveredEvents += delivered
			from := 0
			if h.backlogEnd > 0 && len(h.events) > 0 && h.failure == nil {
				from = result.noteCatchUp(h, steady)
			}
			if h.owner != lateWatcher {
				lags.add(writes, h, from, r.Warmup)
			}
		}
		for _, l := range r.lists {
			if l.kind == k {
				writes.checkList(r.ledgers[k].initial, l, &result.Faults)
			}
		}
	}
	if len(r.lists) < int(watchedKinds) {
		result.ListTime = 0
	}
	result.Lag, result.LagAfterResponse = percentiles(lags.sinceDue), percentiles(lags.sinceResponse)
	result.LagAfterSending = percentiles(lags.sinceSent)
	result.WriteLatency, result.GetLatency = percentiles(r.latencies), percentiles(r.getLatencies)
}

// noteCatchUp returns the index of the first event whose lag counts: 0 when the watch never caught up.
func (r *Result) noteCatchUp(h, steady *history) int {
	index, ok := h.caughtUp(steady)
	at := h.events[len(h.events)-1]
	if ok {
		at = h.events[index]
	}
	if !ok && h.owner != lateWatcher {
		r.StartBacklogInLag = true
	}
	if h.owner == lateWatcher {
		r.LateCatchUp = at.arrived - h.opened
	} else if h.kind == pods {
		r.StartCatchUp = at.arrived - h.opened
	}
	return index
}

func check(name string, failed bool, problem, example string) verdict.Check {
	if !failed {
		return verdict.Check{Name: name}
	}
	return verdict.Check{Name: name, Problem: problem, Example: example}
}

func (c Calls) check(name, problem string) verdict.Check {
	return check(name, c.Failed > 0, fmt.Sprintf("%s: %d", problem, c.Failed), fmt.Sprint(c.FirstError))
}

// DeliveryChecks are the conditions that hold on a machine of any speed.
func (r *Result) DeliveryChecks() []verdict.Check {
	checks := []verdict.Check{
		check("the load produces events", r.Writes.Succeeded == 0 || r.ExpectedEvents == 0, "no write succeeded", ""),
		r.Starts.check("an API server starts", "failed starts of an API server"),
		r.Compactions.check("compactions succeed", "failed compactions"),
	}
	return append(checks, r.Faults.checks()...)
}

// Delivered makes one check of the DeliveryChecks of several rounds.
func Delivered(rounds ...*Result) verdict.Check {
	const name = "no watch ends, and every event arrives"
	for _, result := range rounds {
		for _, c := range result.DeliveryChecks() {
			if c.Problem != "" {
				return verdict.Check{Name: name, Problem: c.Problem, Example: c.Example}
			}
		}
	}
	return verdict.Check{Name: name}
}

func (f *Faults) checks() (checks []verdict.Check) {
	for fault, found := range f {
		text := faultTexts[fault]
		checks = append(checks, check(text.guarantee, found.count > 0, fmt.Sprintf("%s: %d", text.broken, found.count), found.example))
	}
	return checks
}

// Verdict returns the reasons why the size is not carried, and none when it is.
func (r *Result) Verdict() []verdict.Check {
	below := func(name string, p99, limit time.Duration) verdict.Check {
		return check(name, p99 >= limit, fmt.Sprintf("%s %d ms", name, p99.Round(time.Millisecond).Milliseconds()), fmt.Sprintf("the limit is %v", limit))
	}
	checks := append(r.DeliveryChecks(),
		r.Writes.check("no write fails", "writes refused or timed out"),
		check("every write is sent", r.NotSent > 0, fmt.Sprintf("writes not sent in time: %d", r.NotSent), ""),
		r.Gets.check("no GET fails", "GETs that failed"),
		r.Renewals.check("no leader renewal fails", "leader renewals that failed"),
		below("write p99", r.WriteLatency.P99, writeLimit),
		below("watch lag p99", r.Lag.P99, lagLimit),
		below("GET p99", r.GetLatency.P99, getLimit))
	return slices.DeleteFunc(checks, func(c verdict.Check) bool { return c.Problem == "" })
}
