package main

import (
	"testing"
	"time"
)

func TestCompilersCountNeitherAsBusiestNorInTheCollectorsShare(t *testing.T) {
	turns := []metered{{counted{requests: 1_000_000}, Usage{CPU: 30 * time.Second}, []thread{
		{"C2 CompilerThre", 20 * time.Second}, {"apply-loop", 7 * time.Second}, {"G1 Conc#0", 2 * time.Second}, {"GC Thread#1", time.Second}}}}
	wantText(t, busiestThread(turns), "7.00 (`apply-loop`)")
	if got := collectorPercent(turns); got != 30 {
		t.Errorf("the collector has %g %%, want 30", got)
	}
}
