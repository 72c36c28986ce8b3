package main

import (
	"context"
	"sync/atomic"
	"testing"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
)

func TestScatteredPutsReachEveryKey(t *testing.T) {
	keys := map[int]bool{}
	connections{nil}.send(putsKeys, 1, scattered(func(_ context.Context, _ *clientv3.Client, n int) error {
		keys[n%putsKeys] = true
		return nil
	}))
	if len(keys) != putsKeys {
		t.Errorf("%d keys", len(keys))
	}
}

func TestATimedTurnCountsWhatItSent(t *testing.T) {
	var sent atomic.Int64
	turn := connections{nil}.sendFor(20*time.Millisecond, 4, func(context.Context, *clientv3.Client, int) error {
		sent.Add(1)
		return nil
	})
	if turn.requests != int(sent.Load()) || turn.took < 20*time.Millisecond {
		t.Errorf("it counted %d of %d requests in %v", turn.requests, sent.Load(), turn.took)
	}
}
