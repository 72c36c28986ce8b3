package main

import (
	"context"
	"fmt"
	"time"

	"dev.etcdj/testing/kit/launch"
	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"golang.org/x/sync/errgroup"
)

const (
	oldRevisions = 500_000
	largeValue   = 10_000
	leases       = 50_000
	bigLeaseKeys = 30_000
	leaseTTL     = 30
	// upkeepFor is how long the puts beside a piece of upkeep are watched at least.
	upkeepFor = 10 * time.Second
	// expiryLimit is how long after their end leases may linger before the case fails.
	expiryLimit = time.Minute
)

// compactAll removes half a million superseded revisions.
func compactAll(b *Bench) (Sample, error) {
	if _, err := b.PutEach("compacted", oldRevisions, keySpace); err != nil {
		return Sample{}, err
	}
	revision, err := b.Revision()
	if err != nil {
		return Sample{}, err
	}
	return b.upkeep("compacted in", func(ctx context.Context) error {
		conn, err := launch.Dial(b.Endpoints[0])
		if err != nil {
			return err
		}
		defer conn.Close()
		_, err = pb.NewKVClient(conn).Compact(ctx, &pb.CompactionRequest{Revision: revision, Physical: true})
		return err
	})
}

// defragment rewrites the file of a large store.
func defragment(b *Bench) (Sample, error) {
	if err := b.fillStore("fragment"); err != nil {
		return Sample{}, err
	}
	return b.upkeep("defragmented in", func(ctx context.Context) error {
		conn, err := launch.Dial(b.Endpoints[0])
		if err != nil {
			return err
		}
		defer conn.Close()
		_, err = pb.NewMaintenanceClient(conn).Defragment(ctx, &pb.DefragmentRequest{})
		return err
	})
}

// fillStore puts values of 10 KB until they take StoreMB.
func (b *Bench) fillStore(folder string) error {
	return b.Fill(folder, b.StoreMB*1_000_000/largeValue, largeValue)
}

// upkeep does the work beside the background's puts.
func (b *Bench) upkeep(name string, work func(context.Context) error) (Sample, error) {
	d, err := b.startDisturbance("background", 100)
	if err != nil {
		return Sample{}, err
	}
	began := time.Now()
	failure := work(context.Background())
	took := time.Since(began)
	time.Sleep(upkeepFor - took)
	s, err := d.finish()
	if s.Failure == nil {
		s.Failure = failure
	}
	s.Extras = append(s.Extras, Extra{Name: name, Unit: "s", Value: took.Seconds()})
	return s, err
}

// expireAll lets 50,000 leases end, each with a key.
func expireAll(b *Bench) (Sample, error) {
	conn, err := launch.Dial(b.Endpoints[0])
	if err != nil {
		return Sample{}, err
	}
	defer conn.Close()
	d, err := b.startDisturbance("background", 100)
	if err != nil {
		return Sample{}, err
	}
	first, end := folderRange("leased")
	watcher, err := StartWatchers(b.Endpoints, WatchShape{
		Watches: 1, Streams: 1, Conns: 1,
		Request: func(int) *pb.WatchCreateRequest {
			return &pb.WatchCreateRequest{
				Key: first, RangeEnd: end, Filters: []pb.WatchCreateRequest_FilterType{pb.WatchCreateRequest_NOPUT}}
		},
	})
	if err != nil {
		return Sample{}, err
	}
	defer watcher.Close()
	firstDue := time.Now().Add(leaseTTL * time.Second)
	var granting errgroup.Group
	granting.SetLimit(100)
	for i := range leases {
		granting.Go(func() error {
			ctx := context.Background()
			granted, err := pb.NewLeaseClient(conn).LeaseGrant(ctx, &pb.LeaseGrantRequest{TTL: leaseTTL})
			if err != nil {
				return err
			}
			_, err = pb.NewKVClient(conn).Put(ctx, &pb.PutRequest{Key: key("leased", i), Lease: granted.ID})
			return err
		})
	}
	if err := granting.Wait(); err != nil {
		return Sample{}, fmt.Errorf("granting leases: %w", err)
	}
	due := time.Now().Add(leaseTTL * time.Second)
	// The granting is no part of it.
	time.Sleep(time.Until(firstDue) - time.Second)
	if err := d.begin(); err != nil {
		return Sample{}, err
	}
	for watcher.events.Load() < leases && watcher.Failure() == nil && time.Since(due) < expiryLimit {
		time.Sleep(10 * time.Millisecond)
	}
	late, ended := time.Since(due), watcher.events.Load()
	s, err := d.finish()
	if ended < leases && s.Failure == nil {
		s.Failure = fmt.Errorf("%d of %d leases have ended a minute after their time", ended, leases)
	}
	s.Extras = append(s.Extras, Extra{Name: "last one gone after its time", Unit: "s", Value: late.Seconds()})
	return s, err
}

// revokeBig ends one lease with 30,000 keys.
func revokeBig(b *Bench) (Sample, error) {
	conn, err := launch.Dial(b.Endpoints[0])
	if err != nil {
		return Sample{}, err
	}
	defer conn.Close()
	lease, err := pb.NewLeaseClient(conn).LeaseGrant(context.Background(), &pb.LeaseGrantRequest{TTL: 3600})
	if err != nil {
		return Sample{}, err
	}
	var attaching errgroup.Group
	attaching.SetLimit(100)
	for i := range bigLeaseKeys {
		attaching.Go(func() error {
			_, err := pb.NewKVClient(conn).Put(context.Background(), &pb.PutRequest{Key: key("leased", i), Lease: lease.ID})
			return err
		})
	}
	if err := attaching.Wait(); err != nil {
		return Sample{}, fmt.Errorf("attaching keys: %w", err)
	}
	return b.upkeep("revoked in", func(ctx context.Context) error {
		_, err := pb.NewLeaseClient(conn).LeaseRevoke(ctx, &pb.LeaseRevokeRequest{ID: lease.ID})
		return err
	})
}
