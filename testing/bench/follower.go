package main

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"dev.etcdj/testing/kit/launch"
	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
)

const (
	missedEntries    = 2_000
	missedValueBytes = 100_000
)

// followerCatchUp kills a follower, writes 200 MB, and times the follower from its start until it is healthy.
// The health check is a linearizable read, so the follower has applied everything by then.
func followerCatchUp(b *Bench) (Sample, error) {
	if len(b.Cluster.Members) < 3 {
		return Sample{}, errors.New("follower needs three members: --members 3")
	}
	at := slices.IndexFunc(b.Cluster.Members, func(m *Member) bool { return m.Endpoint() == b.Endpoints[0] })
	leader, follower := b.Cluster.Members[at], b.Cluster.Members[(at+1)%len(b.Cluster.Members)]
	follower.Kill()
	if err := putMissedEntries(leader); err != nil {
		return Sample{}, err
	}
	status := fmt.Sprintf("/proc/%d/status", leader.PID())
	began, before := time.Now(), launch.StatusField(status, "RssAnon:")
	if err := follower.Start(); err != nil {
		return Sample{}, err
	}
	peak := before
	for !follower.Healthy() {
		if time.Since(began) > time.Minute {
			return Sample{}, fmt.Errorf("%s has not caught up: %s", follower.Name, follower.Process.LogTail())
		}
		peak = max(peak, launch.StatusField(status, "RssAnon:"))
		time.Sleep(5 * time.Millisecond)
	}
	return Sample{Extras: []Extra{
		{"from the follower's start until it has caught up", "s", time.Since(began).Seconds()},
		{"leader's anonymous memory at peak", "MiB", float64(peak) / 1024},
	}}, nil
}

func putMissedEntries(leader *Member) error {
	conn, err := leader.Dial()
	if err != nil {
		return err
	}
	defer conn.Close()
	ctx, cancel := context.WithTimeout(context.Background(), 5*time.Minute)
	defer cancel()
	random := seeded(0)
	for i := range missedEntries {
		put := &pb.PutRequest{Key: key("follower", i%50), Value: value(missedValueBytes, random)}
		if _, err := pb.NewKVClient(conn).Put(ctx, put); err != nil {
			return fmt.Errorf("putting beside a stopped follower: %w", err)
		}
	}
	return nil
}
