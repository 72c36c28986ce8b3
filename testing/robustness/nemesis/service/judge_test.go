package service

import (
	"fmt"
	"slices"
	"testing"
	"time"
)

func brokenPromises(j *judge) (broken []*promise) {
	for i, result := range j.results() {
		if result.Err != nil {
			broken = append(broken, []*promise{someCalls, watches, allCalls}[i])
		}
	}
	return broken
}

func TestTheFaultsDecideWhichPromisesApply(t *testing.T) {
	for _, c := range []struct {
		voters int
		harms  []Harm
		want   []*promise
	}{
		{3, nil, []*promise{someCalls, watches, allCalls}},
		{3, []Harm{ShedsClients}, []*promise{someCalls, watches, allCalls}},
		{3, []Harm{BlocksCalls}, []*promise{someCalls, watches}},
		{3, []Harm{BlocksWatches}, []*promise{someCalls}},
		{3, []Harm{BlocksCluster}, nil},
		{3, []Harm{ShedsClients, ShedsClients}, nil},
		{4, []Harm{ShedsClients, ShedsClients}, nil},
		{5, []Harm{ShedsClients, BlocksCalls}, []*promise{someCalls, watches}},
	} {
		j := newJudge(c.voters, t.Logf)
		for p := range j.tallies {
			j.newWaiter(p, "a client that is never served")
		}
		for i, harm := range c.harms {
			// Two faults of one member count as one voter.
			for range 2 {
				j.impairments[&impairment{member: fmt.Sprint(i), harm: harm}] = true
			}
		}
		j.advance(time.Minute)
		if got := brokenPromises(j); !slices.Equal(got, c.want) {
			t.Errorf("%d voters with %v: %d promises are broken, want %d", c.voters, c.harms, len(got), len(c.want))
		}
	}
}

func TestAWaitCountsFromTheLastResponseOrTheReturnOfTheQuorum(t *testing.T) {
	for excess, want := range map[time.Duration]int{0: 0, tick: 1} {
		j := newJudge(3, t.Logf)
		w := j.newWaiter(someCalls, "puts")
		j.advance(someCalls.limit)
		j.endWait(w)
		j.advance(j.now + someCalls.limit)
		j.impairments[&impairment{harm: BlocksCluster}] = true
		j.advance(time.Hour)
		clear(j.impairments)
		j.advance(j.now + someCalls.limit + excess)
		if got := len(brokenPromises(j)); got != want {
			t.Errorf("%v above the limit: %d promises are broken, want %d", excess, got, want)
		}
	}
}
