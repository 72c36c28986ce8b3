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

func TestAStreamMayBeMissingOnlyUntilItsReadTimeoutAfterAReset(t *testing.T) {
	var links badLinks
	start := time.Now()
	links.add(delayBy(longestLatency, time.Minute), start)
	if links.mayLackStream(start) {
		t.Error("a stream may be missing without a reset")
	}
	links.add(fault{kind: kindNamed(peerReset), lasts: 8 * time.Second}, start)
	for at, want := range map[time.Duration]bool{0: true, 12 * time.Second: true, 13 * time.Second: false} {
		if got := links.mayLackStream(start.Add(at)); got != want {
			t.Errorf("after %v, a stream may be missing: %v, want %v", at, got, want)
		}
	}
}
