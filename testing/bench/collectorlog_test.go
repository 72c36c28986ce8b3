package main

import (
	"testing"
	"time"
)

func TestCollectorLogCountsPausesAndNotConcurrentWork(t *testing.T) {
	var got collections
	err := got.add(`[0.004s][info][gc] Using G1
[7.1s][info][gc] GC(3) Pause Young (Concurrent Start) (G1 Evacuation Pause) 60M->41M(72M) 10.500ms
[7.1s][info][gc] GC(4) Concurrent Mark Cycle
[7.2s][info][gc] GC(4) Pause Remark 43M->43M(72M) 4.250ms
[7.3s][info][gc] GC(4) Pause Cleanup 44M->44M(72M) 0.250ms
[7.3s][info][gc] GC(4) Concurrent Mark Cycle 190.113ms
[9.0s][info][gc] GC(5) Pause Full (G1 Compaction Pause) 70M->30M(72M) 100.000ms
[9.9s][info][gc] GC(6) Pause Young (Normal) (G1 Evacuation Pause) 60M->`)
	if want := (collections{115 * time.Millisecond, 2}); err != nil || got != want {
		t.Errorf("got %v and %v, want %v", got, err, want)
	}
}
