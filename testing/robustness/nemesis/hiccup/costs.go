package hiccup

import (
	"fmt"
	"strings"
	"time"
)

const (
	callInterval = 2 * time.Second
	// callTimeout outlasts every hiccup, so a call that only has to wait is slow and does not fail.
	callTimeout = longest + 5*time.Second
	// slowCall is the duration from which a call is not normal.
	slowCall = time.Second
	// normalCalls in a row show that a kind of call is normal again.
	normalCalls = 2
)

// Measure is one way to count what a hiccup costs. Less is better.
type Measure struct {
	Name string
	// margin is a difference that says nothing, because it depends on when a call or a timer was due.
	margin float64
}

var (
	failedCalls   = Measure{"failed calls", 1}
	abnormalCalls = Measure{"slow or failed calls", 2}
	timeToNormal  = Measure{"seconds from the hiccup's end until all is normal", 2}
	// A write that was lost in the hiccup ends with a timeout. That hides nothing from this measure.
	timeToServe  = Measure{"seconds from the hiccup's end until new calls are normal", 2.5}
	endedWatches = Measure{"ended watches", 0}
	lostLeases   = Measure{"lost leases", 0}
)

// Route is the way by which a client reaches the members.
type Route string

const (
	allEndpoints Route = "all endpoints"
	onlyLeader   Route = "only the leader"
	onlyFollower Route = "only the follower"
	balanced     Route = "a balancer"
)

// Item names one cost.
type Item struct {
	Library string
	Route   Route
	// Work is a kind of call, a watch or a set of leases.
	Work    string
	Measure Measure
}

func (i Item) String() string {
	return strings.TrimSuffix(fmt.Sprintf("%s client with %s, %s, %s", i.Library, i.Route, i.Work, i.Measure.Name), ", ")
}

func (i Item) with(measure Measure) Item {
	i.Measure = measure
	return i
}

// Costs are those of one play on one cluster.
type Costs map[Item]float64

// call has no end while it is open.
type call struct {
	began, ended time.Time
	failed       bool
}

func (c call) isOpen() bool { return c.ended.IsZero() }

func (c call) endOr(now time.Time) time.Time {
	if c.isOpen() {
		return now
	}
	return c.ended
}

func (c call) isAbnormal(now time.Time) bool {
	return c.failed || c.endOr(now).Sub(c.began) >= slowCall
}

// series has one client's calls of one kind, in the order of their starts.
type series []call

// recovery describes the abnormal calls before the first normalCalls normal ones in a row that began after
// some moment. The times count from that moment. A later stray call does not change them.
type recovery struct {
	lastBegan, lastEnded time.Duration
	isNormal             bool
}

func (s series) recoveryAfter(moment, now time.Time) (r recovery) {
	inRow := 0
	for _, c := range s {
		switch {
		case c.isAbnormal(now):
			inRow, r.lastBegan, r.lastEnded = 0, max(0, c.began.Sub(moment)), max(r.lastEnded, c.endOr(now).Sub(moment))
		case !c.isOpen() && !c.began.Before(moment):
			if inRow++; inRow == normalCalls {
				r.isNormal = true
				return r
			}
		}
	}
	return r
}

func (s series) hangs(now time.Time) bool {
	for _, c := range s {
		if c.isOpen() && c.isAbnormal(now) {
			return true
		}
	}
	return false
}

// addTo counts the calls that were open at the hiccup's start, or began later.
func (s series) addTo(costs Costs, item Item, start, end, now time.Time) {
	var failed, abnormal float64
	for _, c := range s {
		if c.endOr(now).After(start) && c.isAbnormal(now) {
			abnormal++
			// A call that still hangs was not served. Otherwise a cluster that has not recovered would
			// have fewer failures than one that has.
			if c.failed || c.isOpen() {
				failed++
			}
		}
	}
	costs[item.with(failedCalls)], costs[item.with(abnormalCalls)] = failed, abnormal
	r := s.recoveryAfter(end, now)
	costs[item.with(timeToServe)], costs[item.with(timeToNormal)] = r.lastBegan.Seconds(), r.lastEnded.Seconds()
}

// String sums the costs up, for the log.
func (c Costs) String() string {
	totals := map[Measure]float64{}
	for item, cost := range c {
		if item.Measure == timeToNormal {
			totals[timeToNormal] = max(totals[timeToNormal], cost)
		} else {
			totals[item.Measure] += cost
		}
	}
	return fmt.Sprintf("%.0f slow or failed calls, %.0f failed, %.0f ended watches, %.0f lost leases, normal after %.1f s",
		totals[abnormalCalls], totals[failedCalls], totals[endedWatches], totals[lostLeases], totals[timeToNormal])
}
