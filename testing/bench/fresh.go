package main

import (
	"context"
	"fmt"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
)

// The cases as they come: what somebody sees who starts a server and uses it at once. Servers of
// their own, no warm-up, a number of operations instead of a time, and the CPU time of the start is
// part of the bill.
const (
	freshOps   = 60_000
	freshAlone = 3_000
	freshLists = 600
	freshPuts  = 200
)

// fresh is a case as it comes: `load` until `ops` operations are done.
func fresh(name, about string, ops int64, load func(*Bench) (Load, error)) Case {
	return Case{Name: name, About: "no warm-up: " + about, Fresh: true, MaxCost: 1, Run: func(b *Bench) (Sample, error) {
		return b.asItComes(func() (Sample, error) {
			l, err := load(b)
			if err != nil {
				return Sample{}, err
			}
			l.Total = ops
			profile, err := b.startProfile()
			if err != nil {
				return Sample{}, err
			}
			meter, err := b.StartMeter()
			if err != nil {
				return Sample{}, err
			}
			run, err := StartLoad(b.Endpoints, l)
			if err != nil {
				return Sample{}, err
			}
			latency, errors, failure := run.Wait()
			s, err := meter.Stop()
			if err != nil {
				return s, err
			}
			s.Latency, s.Errors, s.Failure, s.Ops = latency, errors, failure, latency.total
			return s, profile.stop()
		})
	}}
}

// asItComes adds to what `measure` used up what the servers had used up when they were ready.
func (b *Bench) asItComes(measure func() (Sample, error)) (Sample, error) {
	start, err := usageOf(b.Cluster)
	if err != nil {
		return Sample{}, err
	}
	s, err := measure()
	s.Extras = append(s.Extras, Extra{"CPU per operation without the start", "µs", per(float64(s.Usage.CPU.Microseconds()), float64(s.Ops))})
	s.Usage.CPU += start.CPU
	s.Usage.Compiling += start.Compiling
	s.Extras = append(s.Extras, Extra{"CPU until ready", "s", start.CPU.Seconds()},
		Extra{"ready after", "s", b.Cluster.Startup.Seconds()})
	return s, err
}

// freshFanOut: puts to one key that a thousand watch. An operation is an event delivered.
func freshFanOut(b *Bench) (Sample, error) {
	return b.asItComes(func() (Sample, error) {
		meter, err := b.StartMeter()
		if err != nil {
			return Sample{}, err
		}
		watchers, conn, err := b.watchersOfOne()
		if err != nil {
			return Sample{}, err
		}
		defer watchers.Close()
		defer conn.Close()
		watchers.measuring.Store(true)
		put := &pb.PutRequest{Key: key("fanout", 0), Value: value(valueBytes, seeded(0))}
		for range freshPuts {
			watchers.Expect(fanOutWatchers)
			stamp(put.Value)
			if _, err := pb.NewKVClient(conn).Put(context.Background(), put); err != nil {
				return Sample{}, err
			}
			select {
			case <-watchers.reached:
			case <-time.After(10 * time.Second):
				return Sample{}, fmt.Errorf("events missing: %d of %d (%v)", watchers.events.Load(), watchers.wanted.Load(), watchers.Failure())
			}
		}
		s, err := meter.Stop()
		s.Ops = watchers.events.Load()
		s.Latency = watchers.Close()
		return s, err
	})
}

// idle: what a start takes, and what servers without clients take after the warm-up time.
func idle(b *Bench) (Sample, error) {
	start, err := usageOf(b.Cluster)
	if err != nil {
		return Sample{}, err
	}
	time.Sleep(b.Warmup)
	meter, err := b.StartMeter()
	if err != nil {
		return Sample{}, err
	}
	time.Sleep(b.Seconds)
	s, err := meter.Stop()
	members := float64(len(b.Cluster.Members))
	s.Extras = []Extra{
		{"ready after", "s", b.Cluster.Startup.Seconds()},
		{"CPU until ready, per member", "s", start.CPU.Seconds() / members},
		{"idle CPU, per member", "%", 100 * per(s.Usage.CPU.Seconds(), s.Elapsed.Seconds()) / members},
		{"idle RSS, per member", "MiB", float64(rssOf(b.Cluster)) / mib / members},
	}
	return s, err
}
