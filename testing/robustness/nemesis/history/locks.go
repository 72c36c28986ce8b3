package history

import (
	"context"
	"math/rand/v2"
	"strings"
	"time"

	"go.etcd.io/etcd/client/v3/concurrency"
)

const lockTTLSeconds = 4

// startLockers starts one contender for the lock on each member.
func (r *Recorder) startLockers() error {
	for _, endpoint := range r.config.Endpoints {
		// A failed Lock deletes its key without a deadline. Only closing the client ends that.
		client, err := r.connect(r.writing, endpoint, []string{endpoint})
		if err != nil {
			return err
		}
		random := r.newRandom()
		r.writers.Go(func() {
			for sleep(r.writing, between(random, retryInterval, 3*time.Second)) {
				r.holdLock(client, random)
			}
		})
	}
	return nil
}

// holdLock takes the lock with a new session and writes under it. One holder in eight stops its
// keepalives and goes on writing, like a process that has been paused.
func (r *Recorder) holdLock(client namedClient, random *rand.Rand) {
	granted, err := grant(r.writing, client, lockTTLSeconds)
	if err != nil {
		return
	}
	session, err := concurrency.NewSession(client.Client,
		concurrency.WithLease(granted.ID), concurrency.WithTTL(lockTTLSeconds), concurrency.WithContext(r.writing))
	if err != nil {
		return
	}
	// If this revoke or the Unlock fails, the lease expires.
	defer session.Close()
	mutex := concurrency.NewMutex(session, strings.TrimSuffix(lockPrefix, "/"))
	ctx, cancel := context.WithTimeout(r.writing, 3*requestTimeout)
	defer cancel()
	if mutex.Lock(ctx) != nil {
		return
	}
	defer mutex.Unlock(ctx)

	writes, interval := 3, 500*time.Millisecond
	if random.IntN(8) == 0 {
		session.Orphan()
		writes, interval = 2*lockTTLSeconds, time.Second
	}
	for ; writes > 0 && sleep(r.writing, interval); writes-- {
		o := operation{Kind: kindGuarded, Key: guardedKey, Puts: []string{guardedKey}, Value: mutex.Key() + "#" + r.newValue()}
		if o = r.send(client, o, 2*time.Second, mutex.IsOwner()); o.Outcome == acknowledged && !o.Wrote {
			return
		}
	}
}
