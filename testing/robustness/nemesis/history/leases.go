package history

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
)

const (
	// A long lease lives through several faults, and the leader checkpoints its remaining time.
	longTTLSeconds  = 20
	longLeaseOwners = 8
	// Two thirds of keptTTLSeconds are longer than the faults of a round.
	keptTTLSeconds = 60
	keptLeases     = 4
)

// startLeaseOwners starts the owners of short leases, of which one revokes its leases and two abandon
// theirs, the owners of long leases, and those that keep their lease.
func (r *Recorder) startLeaseOwners() {
	for _, revoke := range []bool{true, false, false} {
		random, maxKeepalives := r.newRandom(), 12
		// Under faults, a long lease often expires before its owner can revoke it.
		if revoke {
			maxKeepalives = 2
		}
		r.writers.Go(func() {
			// The first lease is short, so that a short run also sees one end.
			for keepalives := 1; sleep(r.writing, time.Second); keepalives = random.IntN(maxKeepalives + 1) {
				r.ownLease(r.clients[random.IntN(len(r.clients))], random, 3+random.Int64N(6), keepalives, revoke)
			}
		})
	}
	for range longLeaseOwners {
		random := r.newRandom()
		r.writers.Go(func() {
			for sleep(r.writing, between(random, 0, longTTLSeconds*time.Second)) {
				r.ownLease(r.anyMember(), random, longTTLSeconds+random.Int64N(2*longTTLSeconds+1), 1+random.IntN(3), false)
			}
		})
	}
	for range keptLeases {
		random := r.newRandom()
		r.writers.Go(func() {
			for sleep(r.writing, between(random, 0, keptTTLSeconds*time.Second/3)) {
				r.keepLease(r.anyMember())
			}
		})
	}
}

// withLease grants a lease, attaches keys in two revisions, and records the lease after use has returned.
func (r *Recorder) withLease(client namedClient, ttlSeconds int64, use func(*lease)) {
	l := lease{Renewed: now()}
	granted, err := grant(r.writing, client, ttlSeconds)
	if err != nil {
		return
	}
	l.ID, l.TTL, l.Term = int64(granted.ID), time.Duration(granted.TTL)*time.Second, granted.RaftTerm
	key := func(name string) string { return fmt.Sprintf("%s%x/%s", leasePrefix, l.ID, name) }
	for _, keys := range [][]string{{key("c"), key("a")}, {key("b")}} {
		r.send(client, operation{Kind: kindPut, Key: keys[0], Puts: keys, Value: r.newValue(), Lease: l.ID}, requestTimeout)
	}
	use(&l)
	r.update(func(record *record) { record.Leases = append(record.Leases, l) })
}

// ownLease keeps a lease alive for a while.
func (r *Recorder) ownLease(client namedClient, random *rand.Rand, ttlSeconds int64, keepalives int, revoke bool) {
	r.withLease(client, ttlSeconds, func(l *lease) {
		// A late keepalive follows a checkpoint. After a failed one, the next may arrive just when the lease expires.
		for ; keepalives > 0 && l.NotFound == 0 && sleep(r.writing, between(random, 0, l.TTL*5/6)); keepalives-- {
			l.renew(r.writing, client, between(random, time.Second, requestTimeout))
		}
		if revoke && r.writing.Err() == nil {
			l.revoke(r.writing, client)
		}
	})
}

// keepLease renews a lease after each third of its TTL, and repeats a keepalive that fails.
func (r *Recorder) keepLease(client namedClient) {
	r.withLease(client, keptTTLSeconds, func(l *lease) {
		l.Kept = true
		for l.NotFound == 0 && sleep(r.writing, max(retryInterval, time.Duration(l.Renewed.add(l.TTL/3)-now()))) {
			l.renew(r.writing, client, 3*time.Second)
		}
	})
}

// revokeLongLeases saves the end of a run the wait for their expiry. Their owners must have returned.
func (r *Recorder) revokeLongLeases(ctx context.Context, stored listing) {
	for i := range r.record.Leases {
		l := &r.record.Leases[i]
		if l.TTL >= longTTLSeconds*time.Second && slices.ContainsFunc(stored.Keys, func(kv keyValue) bool { return kv.Lease == l.ID }) {
			l.revoke(ctx, r.anyMember())
		}
	}
}

func (l *lease) renew(ctx context.Context, client namedClient, timeout time.Duration) {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	sent := now()
	if _, err := client.KeepAliveOnce(ctx, clientv3.LeaseID(l.ID)); err == nil {
		l.Renewed = sent
		l.Renewals++
	} else if errors.Is(err, rpctypes.ErrLeaseNotFound) {
		l.NotFound = now()
	}
}

func (l *lease) revoke(ctx context.Context, client namedClient) {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	l.RevokeSent = cmp.Or(l.RevokeSent, now())
	if response, err := client.Revoke(ctx, clientv3.LeaseID(l.ID)); err == nil {
		l.Revoked = response.Header.Revision
	}
}

func grant(ctx context.Context, client namedClient, ttlSeconds int64) (*clientv3.LeaseGrantResponse, error) {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	return client.Grant(ctx, ttlSeconds)
}
