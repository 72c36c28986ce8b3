package main

import (
	"slices"
	"strings"
	"time"

	"dev.etcdj/testing/kit/replay"
)

// capacity is the result of one search on one cluster.
type capacity struct {
	carried, notCarried int    // nodes; 0 when there is no such size
	reason              string // why the larger size was not carried
}

// findCapacity raises the rates from those of this many nodes, in steps of the given length. The store
// keeps its size, and is compacted before each step.
func (s *stage) findCapacity(first int, step time.Duration) (c capacity, err error) {
	c.carried, c.notCarried, err = replay.Capacity(first, s.capacitySteps, func(nodes int) (bool, error) {
		if err := s.Tidy(""); err != nil {
			return false, err
		}
		result, err := s.playRound(grouped(nodes)+" nodes", replay.Round{Rates: replay.SizeOf(nodes), Warmup: lead, Duration: step})
		if err != nil {
			return false, err
		}
		c.reason = reasonsOf([]played{{Result: result}})
		return c.reason == "", nil
	})
	return c, err
}

// medianCapacity is that of the middle round, or the lower of two.
func medianCapacity(runs []capacity) capacity {
	sorted := slices.SortedFunc(slices.Values(runs), func(a, b capacity) int { return a.carried - b.carried })
	return sorted[(len(sorted)-1)/2]
}

func capacityCell(runs []capacity) string {
	var each []string
	for _, c := range runs {
		each = append(each, c.String())
	}
	return medianCapacity(runs).String() + " (" + strings.Join(each, "; ") + ")"
}

func (c capacity) String() string {
	switch {
	case c.carried == 0:
		return "below " + grouped(c.notCarried)
	case c.notCarried == 0:
		return "at least " + grouped(c.carried)
	default:
		return grouped(c.carried)
	}
}
