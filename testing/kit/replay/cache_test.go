package replay

import (
	"context"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"
)

// Three GETs wait for a watch that reaches their revisions after 150 ms, after 250 ms and never.
// The clock is simulated.
func TestWaitersShareTheProgressRequests(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		began := time.Now()
		var mu sync.Mutex
		var requests []time.Duration
		c := newCache(nil, "/kind/", 10)
		c.requestProgress = func(context.Context) error {
			mu.Lock()
			defer mu.Unlock()
			requests = append(requests, time.Since(began))
			return nil
		}
		if err := c.awaitBriefly(t.Context(), 10); err != nil || len(requests) > 0 {
			t.Fatalf("a revision that the watch has reached gave %v after %d requests", err, len(requests))
		}
		var waiters sync.WaitGroup
		for revision, want := range map[int64]time.Duration{11: 150 * time.Millisecond, 13: 250 * time.Millisecond, 14: cacheWaitLimit} {
			waiters.Go(func() {
				err := c.awaitBriefly(t.Context(), revision)
				if took := time.Since(began); took != want || (err != nil) != (revision == 14) {
					t.Errorf("revision %d: %v after %v, want %v", revision, err, took, want)
				}
			})
		}
		time.Sleep(150 * time.Millisecond)
		c.advance(12)
		time.Sleep(100 * time.Millisecond)
		c.advance(13)
		waiters.Wait()
		if want := []time.Duration{0, progressEvery, 2 * progressEvery, 3 * progressEvery}; !slices.Equal(requests[:4], want) || len(c.waiters) > 0 {
			t.Errorf("progress was requested at %v, and %d waiters are left", requests, len(c.waiters))
		}
	})
}
