package service

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"dev.etcdj/testing/robustness/nemesis/check"
)

// Harm is the most that a fault of one member may do to clients. Each value includes those before it.
type Harm int

const (
	// None leaves the member healthy.
	None Harm = iota
	// ShedsClients means that the member serves its clients, or makes them go to another member.
	ShedsClients
	// BlocksCalls means that the calls to the member may fail, but its watches deliver or end.
	BlocksCalls
	// BlocksWatches means that its watches may be silent too. Only the client's keepalive could end them.
	BlocksWatches
	// BlocksCluster means that the member may keep the others from serving.
	BlocksCluster
)

// promise is something that a client waits for no longer than limit. It applies while a quorum is healthy
// and no other voter does more harm than tolerates.
type promise struct {
	name      string
	tolerates Harm
	limit     time.Duration
}

// The members' election timeout is 1 s. ../README.md has the waits that etcd needs.
var (
	someCalls = &promise{"a healthy quorum serves", BlocksWatches, 8 * time.Second}
	watches   = &promise{"a watch delivers or ends", BlocksCalls, 12 * time.Second}
	allCalls  = &promise{"a member that cannot serve sheds its clients", ShedsClients, 15 * time.Second}
)

// loggedWait is the shortest wait that goes into the log.
const loggedWait = 2 * time.Second

type impairment struct {
	member, cause string
	harm          Harm
}

// waiter is a client that waits for what a promise names.
type waiter struct {
	promise *promise
	client  string
	// waited is the length of the present wait, and causes has the impairments during it.
	waited    time.Duration
	causes    []string
	lastError error
}

// tally is what is known about one promise.
type tally struct {
	// applied is how long the promise applied, and impaired is the part of it with a voter that was not healthy.
	applied, impaired, longest time.Duration
	violations                 []error
}

// judge has no clock and no lock. Its caller calls advance before each change.
type judge struct {
	voters      int
	logf        func(string, ...any)
	now         time.Duration
	impairments map[*impairment]bool
	waiters     []*waiter
	tallies     map[*promise]*tally
}

func newJudge(voters int, logf func(string, ...any)) *judge {
	return &judge{voters: voters, logf: logf, impairments: map[*impairment]bool{},
		tallies: map[*promise]*tally{someCalls: {}, watches: {}, allCalls: {}}}
}

func (j *judge) newWaiter(p *promise, client string) *waiter {
	w := &waiter{promise: p, client: client}
	j.waiters = append(j.waiters, w)
	return w
}

// harm returns the most that the present impairments may do together.
func (j *judge) harm() Harm {
	worst, members := None, map[string]bool{}
	for i := range j.impairments {
		worst, members[i.member] = max(worst, i.harm), true
	}
	if j.voters-len(members) <= j.voters/2 {
		return BlocksCluster
	}
	return worst
}

func (j *judge) advance(now time.Duration) {
	elapsed, harm := now-j.now, j.harm()
	j.now = now
	for p, t := range j.tallies {
		if harm <= p.tolerates {
			t.applied += elapsed
			if harm != None {
				t.impaired += elapsed
			}
		}
	}
	for _, w := range j.waiters {
		if harm > w.promise.tolerates {
			j.endWait(w)
			continue
		}
		w.waited += elapsed
		for i := range j.impairments {
			if !slices.Contains(w.causes, i.cause) {
				w.causes = append(w.causes, i.cause)
			}
		}
	}
}

// endWait judges a wait that is over, because the client is served or the promise no longer applies.
func (j *judge) endWait(w *waiter) {
	t := j.tallies[w.promise]
	t.longest = max(t.longest, w.waited)
	if w.waited >= loggedWait {
		text := fmt.Sprintf("%s waited %v during [%s], last error %v", w.client, w.waited.Round(tick),
			strings.Join(w.causes, ", "), w.lastError)
		j.logf("%s: %s", w.promise.name, text)
		if w.waited > w.promise.limit {
			t.violations = append(t.violations, fmt.Errorf("%s; the limit is %v", text, w.promise.limit))
		}
	}
	w.waited, w.causes, w.lastError = 0, nil, nil
}

func (j *judge) results() (results []check.Result) {
	for _, w := range j.waiters {
		j.endWait(w)
	}
	for _, p := range []*promise{someCalls, watches, allCalls} {
		t := j.tallies[p]
		results = append(results, check.Result{Name: p.name, Err: errors.Join(t.violations...),
			Detail: fmt.Sprintf("the longest wait was %v of %v; checked for %v, %v of them with a faulty voter",
				t.longest.Round(tick), p.limit, t.applied.Round(time.Second), t.impaired.Round(time.Second))})
	}
	return results
}
