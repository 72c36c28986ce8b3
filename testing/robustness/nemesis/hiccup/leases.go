package hiccup

import (
	"context"
	"errors"
	"sync"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"golang.org/x/sync/errgroup"
)

const (
	leaseCount, leaseStreams = 750, 10
	// waveLeases of them are due at the same moment, as those that one program has granted together.
	waveLeases = 300
	leaseTTL   = 30 * time.Second
	// etcd's Go client looks for due leases, and repeats an unanswered keepalive, at this interval.
	resendInterval = 500 * time.Millisecond
	// mostSends bounds those repeats on one stream. etcd forwards each by itself, and the backlog of a long
	// hiccup would take the CPU from its members.
	mostSends = 4
)

// Leases are renewed through one member, as by the services of a host, and outlast the plays. Each has a
// fixed moment in every third of the TTL. With etcd's client, a hiccup would gather the keepalives into
// other waves, and a play would depend on the one before.
type Leases struct {
	client pb.LeaseClient

	mu sync.Mutex
	// all has the lease with ID n at position n-1. It is guarded by mu.
	all [leaseCount]lease
}

type lease struct {
	due   time.Time
	sends int
	alive bool
}

// StartLeases returns leases that the next load grants.
func StartLeases(client pb.LeaseClient) *Leases {
	l, now := &Leases{client: client}, time.Now()
	for i := range l.all {
		l.all[i].due = now.Add(leaseTTL / 3 * time.Duration(max(0, i-waveLeases)) / (leaseCount - waveLeases))
	}
	for first := range leaseStreams {
		go func() {
			for time.Sleep(resendInterval * time.Duration(first) / leaseStreams); ; time.Sleep(resendInterval) {
				l.renewOnStream(first)
			}
		}()
	}
	return l
}

// grantMissing grants the leases that are new or were lost.
func (l *Leases) grantMissing(ctx context.Context) error {
	var grants errgroup.Group
	grants.SetLimit(leaseStreams)
	for i, lease := range l.snapshot() {
		if lease.alive {
			continue
		}
		grants.Go(func() error {
			_, err := l.client.LeaseGrant(ctx, &pb.LeaseGrantRequest{ID: int64(i + 1), TTL: int64(leaseTTL.Seconds())})
			if err != nil && !errors.Is(rpctypes.Error(err), rpctypes.ErrLeaseExist) {
				return err
			}
			l.renewed(i, true)
			return nil
		})
	}
	return grants.Wait()
}

// renewOnStream renews every leaseStreams-th lease until the stream fails.
func (l *Leases) renewOnStream(first int) {
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	stream, err := l.client.LeaseKeepAlive(ctx)
	if err != nil {
		return
	}
	go func() {
		defer cancel()
		for response, err := stream.Recv(); err == nil; response, err = stream.Recv() {
			l.renewed(int(response.ID-1), response.TTL > 0)
		}
	}()
	for isNew := true; ctx.Err() == nil; isNew = false {
		for _, id := range l.takeDue(first, isNew) {
			if stream.Send(&pb.LeaseKeepAliveRequest{ID: id}) != nil {
				return
			}
		}
		time.Sleep(resendInterval)
	}
}

func (l *Leases) takeDue(first int, isNewStream bool) (ids []int64) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for i := first; i < leaseCount; i += leaseStreams {
		lease := &l.all[i]
		if isNewStream {
			lease.sends = 0
		}
		if lease.alive && lease.sends < mostSends && time.Now().After(lease.due) {
			lease.sends++
			ids = append(ids, int64(i+1))
		}
	}
	return ids
}

func (l *Leases) renewed(i int, alive bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	lease := &l.all[i]
	lease.alive, lease.sends = alive, 0
	for time.Now().After(lease.due) {
		lease.due = lease.due.Add(leaseTTL / 3)
	}
}

func (l *Leases) snapshot() [leaseCount]lease {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.all
}

// count returns how many leases are lost, and how many of the others wait for a slow keepalive.
func (l *Leases) count() (lost, late int) {
	for _, lease := range l.snapshot() {
		if !lease.alive {
			lost++
		} else if time.Since(lease.due) > resendInterval+slowCall {
			late++
		}
	}
	return lost, late
}
