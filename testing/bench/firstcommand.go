package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strings"
	"sync/atomic"
	"time"

	"dev.etcdj/testing/kit/launch"
	"dev.etcdj/testing/kit/verdict"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
)

const (
	firstMembers = 3
	firstClients = 8
	firstKeys    = 10
	firstPrefix  = "/first/"
	// firstRequests is the number of responses up to which the time from the start is taken.
	firstRequests = 1000
)

// firstSecond is the turn of one new cluster.
type firstSecond struct {
	failures
	served               int // in the first second
	ready, requestsAfter time.Duration
	readyCPU, loadCPU    time.Duration // of all members: until ready, and from then until firstRequests
}

// firstCommand measures what three new members with peer TLS serve as soon as they are healthy.
func firstCommand(args []string) error {
	s := &setup{paired: true, rounds: 7, section: "first"}
	flags, finish := s.someFlags("first", pairedFlags)
	if err := errors.Join(flags.Parse(args), finish()); err != nil {
		return err
	}
	certificate, remove, err := s.newRSACertificate()
	if err != nil {
		return err
	}
	defer remove()
	all, err := alternate(s, s.rounds, func(side Side, _ int) (firstSecond, error) {
		side.Secure, side.PKI = true, certificate
		f, err := playFirstSecond(s, side)
		if err == nil {
			side.Say("healthy after %.2f s, %d requests in the first second", f.ready.Seconds(), f.served)
		}
		return f, err
	})
	if err != nil {
		return err
	}
	fmt.Print(firstSummary(all, s.sides).text())
	if err := s.publish(firstSummary(all, pageSides(s.sides)).markdown(), nil, nil); err != nil {
		return err
	}
	var failed failures
	for _, f := range all[us] {
		failed.merge(f.failures)
	}
	return verdict.Conclude(verdict.About(us, failed.check()))
}

// newRSACertificate has the kind of key that kubeadm and etcd's own tests use.
func (s *setup) newRSACertificate() (certificate *launch.Certificate, remove func(), err error) {
	folder, err := os.MkdirTemp(s.folder, "pki-")
	if err != nil {
		return nil, nil, err
	}
	ca, err := launch.NewRSACA(folder)
	if err == nil {
		certificate, err = ca.Issue("bench", "127.0.0.1")
	}
	return certificate, func() { os.RemoveAll(folder) }, err
}

func playFirstSecond(s *setup, side Side) (f firstSecond, err error) {
	cluster, err := launch.StartCluster(side, firstMembers, s.basePort, s.dataDir(side))
	if err != nil {
		return f, err
	}
	cluster.Keep = s.keep
	defer cluster.Stop()
	// Asking the members who leads would warm them, so the profile is that of the first member.
	b := &Bench{Cluster: cluster, Endpoints: []string{cluster.Members[0].Endpoint()}}
	err = profiled(b, s.profileFile("first", firstMembers), func() error { return f.play(cluster) })
	return f, err
}

func (f *firstSecond) play(cluster *Cluster) error {
	ready, err := usageOf(cluster)
	if err != nil {
		return err
	}
	f.ready, f.readyCPU = cluster.Startup, ready.CPU
	began := time.Now()
	watching, cancel := context.WithCancel(context.Background())
	defer cancel()
	var clients connections
	defer func() { clients.close() }()
	for i := range firstClients {
		client, err := clientv3.New(clientv3.Config{Endpoints: []string{cluster.Members[i%firstMembers].ClientURL}, Logger: zap.NewNop()})
		if err != nil {
			return err
		}
		clients = append(clients, client)
		if i < firstMembers {
			go func() {
				for range client.Watch(watching, firstPrefix, clientv3.WithPrefix(), clientv3.WithRev(1), clientv3.WithPrevKV(), clientv3.WithProgressNotify()) {
				}
			}()
		}
	}
	var responses, served atomic.Int64
	var usageErr error
	goesOn := func(n int, _ time.Duration) bool { return n <= firstRequests || time.Since(began) < time.Second }
	f.failures = clients.sendWhile(goesOn, firstClients, func(ctx context.Context, client *clientv3.Client, n int) error {
		err := mixedRequest(ctx, client, n)
		if err == nil && time.Since(began) < time.Second {
			served.Add(1)
		}
		if responses.Add(1) == firstRequests {
			f.requestsAfter = cluster.Startup + time.Since(began)
			var used Usage
			used, usageErr = usageOf(cluster)
			f.loadCPU = used.CPU - ready.CPU
		}
		return err
	}).failures
	f.served = int(served.Load())
	return usageErr
}

// mixedRequest is like the traffic of etcd's robustness tests: every other request reads.
func mixedRequest(ctx context.Context, client *clientv3.Client, n int) error {
	random := seeded(n)
	key := func() string { return fmt.Sprint(firstPrefix, random.IntN(firstKeys)) }
	value := fmt.Sprint(n)
	if n%2 == 0 {
		if random.IntN(2) == 0 {
			return failure(client.Get(ctx, key()))
		}
		return failure(client.Get(ctx, firstPrefix, clientv3.WithPrefix(), clientv3.WithLimit(int64(random.IntN(firstKeys)))))
	}
	switch percent := random.IntN(100); {
	case percent < 40:
		return failure(client.Put(ctx, key(), value))
	case percent < 45:
		return failure(client.Put(ctx, key(), strings.Repeat(value, 32<<10/len(value))))
	case percent < 60:
		return failure(client.Delete(ctx, key()))
	case percent < 75:
		k := key()
		return failure(client.Txn(ctx).If(clientv3.Compare(clientv3.ModRevision(k), "=", 0)).
			Then(clientv3.OpPut(k, value)).Else(clientv3.OpGet(k)).Commit())
	case percent < 90:
		k := key()
		return failure(client.Txn(ctx).Then(clientv3.OpGet(key()), clientv3.OpPut(k+"/a", value), clientv3.OpDelete(k)).Commit())
	default:
		return useLease(ctx, client, key())
	}
}

// useLease counts as one request.
func useLease(ctx context.Context, client *clientv3.Client, key string) error {
	lease, err := client.Grant(ctx, 60)
	if err != nil {
		return err
	}
	return errors.Join(failure(client.Put(ctx, key, "leased", clientv3.WithLease(lease.ID))), failure(client.Revoke(ctx, lease.ID)))
}

func firstSummary(all bySide[firstSecond], sides []Side) *summary {
	s := newSummary("3 new members", sides)
	requests := grouped(firstRequests)
	all.addRate(s, "requests in the first second", func(f firstSecond) float64 { return float64(f.served) })
	all.addMedian(s, "start until all are healthy, s", func(f firstSecond) float64 { return f.ready.Seconds() })
	all.addMedian(s, "start until "+requests+" responses, s", func(f firstSecond) float64 { return f.requestsAfter.Seconds() })
	all.addMedian(s, "CPU until healthy, all members, s", func(f firstSecond) float64 { return f.readyCPU.Seconds() })
	all.addMedian(s, "CPU of the first "+requests+" requests, s", func(f firstSecond) float64 { return f.loadCPU.Seconds() })
	return s
}
