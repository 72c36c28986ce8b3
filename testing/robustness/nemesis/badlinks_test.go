package main

import (
	"testing"
	"time"
)

func delayBy(latency, lasts time.Duration) fault {
	f := fault{kind: kindNamed(delay), lasts: lasts}
	for latencyOf(f) != latency {
		f.seed++
	}
	return f
}

func TestOnlyResetsWithTheLongestDelayStallALeader(t *testing.T) {
	var links badLinks
	start := time.Now()
	for i, step := range []struct {
		at, want time.Duration
		fault    fault
	}{
		{0, 0, fault{kind: kindNamed(peerReset), lasts: 8 * time.Second}},
		{time.Second, 0, delayBy(40*time.Millisecond, time.Minute)},
		{2 * time.Second, 6 * time.Second, delayBy(longestLatency, 10*time.Second)},
		{3 * time.Second, 0, fault{kind: kindNamed(disconnect), lasts: time.Minute}},
		{8 * time.Second, 4 * time.Second, fault{kind: kindNamed(peerReset), lasts: 8 * time.Second}},
		{16 * time.Second, 0, fault{kind: kindNamed(peerReset), lasts: 8 * time.Second}},
	} {
		if got := links.add(step.fault, start.Add(step.at)); got != step.want {
			t.Errorf("step %d: both faults last for %v, want %v", i, got, step.want)
		}
	}
}
