package history

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
)

// startLeaseOwners starts one owner that revokes its leases and two that abandon theirs.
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
				r.ownLease(r.clients[random.IntN(len(r.clients))], random, keepalives, revoke)
			}
		})
	}
}

// ownLease grants a lease, attaches keys in two revisions, and keeps it alive for a while.
func (r *Recorder) ownLease(client namedClient, random *rand.Rand, keepalives int, revoke bool) {
	l := lease{Renewed: now()}
	granted, err := grant(r.writing, client, 3+random.Int64N(6))
	if err != nil {
		return
	}
	l.ID, l.TTL, l.Term = int64(granted.ID), time.Duration(granted.TTL)*time.Second, granted.RaftTerm
	defer r.update(func(record *record) { record.Leases = append(record.Leases, l) })

	key := func(name string) string { return fmt.Sprintf("%s%x/%s", leasePrefix, l.ID, name) }
	for _, keys := range [][]string{{key("c"), key("a")}, {key("b")}} {
		r.send(client, operation{Kind: kindPut, Key: keys[0], Puts: keys, Value: r.newValue(), Lease: l.ID}, requestTimeout)
	}
	// After one failed keepalive, the next may arrive just when the lease expires.
	for ; keepalives > 0 && l.NotFound == 0 && sleep(r.writing, between(random, 0, l.TTL*2/3)); keepalives-- {
		ctx, cancel := context.WithTimeout(r.writing, between(random, l.TTL/3, requestTimeout))
		sent := now()
		_, err := client.KeepAliveOnce(ctx, granted.ID)
		cancel()
		if err == nil {
			l.Renewed = sent
			l.Renewals++
		} else if errors.Is(err, rpctypes.ErrLeaseNotFound) {
			l.NotFound = now()
		}
	}
	if revoke && r.writing.Err() == nil {
		ctx, cancel := context.WithTimeout(r.writing, requestTimeout)
		defer cancel()
		l.RevokeSent = now()
		if response, err := client.Revoke(ctx, granted.ID); err == nil {
			l.Revoked = response.Header.Revision
		}
	}
}

func grant(ctx context.Context, client namedClient, ttlSeconds int64) (*clientv3.LeaseGrantResponse, error) {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	return client.Grant(ctx, ttlSeconds)
}
