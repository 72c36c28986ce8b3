package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"dev.etcdj/testing/kit/launch"
	"dev.etcdj/testing/kit/verdict"
	clientv3 "go.etcd.io/etcd/client/v3"
)

const rollingMembers = 3

type rollingOptions struct {
	setup
	cpus         float64
	cgroup       string
	holders, ttl int
}

// rolled is one rolling restart.
type rolled struct {
	expired, givenUp int
	longestStart     time.Duration
	cpu              time.Duration // of a member since its restart, on average
}

// rollingCommand restarts three members with mutual TLS one by one, while clients keep leases alive.
func rollingCommand(args []string) error {
	o := &rollingOptions{setup: setup{paired: true, rounds: startRounds, section: "rolling"}}
	flags, finish := o.someFlags("rolling", "only baseline release try-flags try-java-options rounds page section")
	flags.Float64Var(&o.cpus, "cpus", 0, "limit each member to this many `cores`, by a cgroup's quota")
	flags.StringVar(&o.cgroup, "cgroup", "", "a delegated cgroup `directory` with the cpu controller, below which --cpus makes its own (default: the bench's)")
	flags.IntVar(&o.holders, "leases", 200, "each has a client of its own, with a connection to each member")
	flags.IntVar(&o.ttl, "ttl", 5, "of the leases, in `seconds`")
	if err := errors.Join(flags.Parse(args), finish()); err != nil {
		return err
	}
	if o.cpus < 0 || o.holders < 1 || o.ttl < 1 {
		return errors.New("--leases and --ttl must be positive, and --cpus must not be negative")
	}
	certificate, remove, err := o.newRSACertificate()
	if err != nil {
		return err
	}
	defer remove()
	all, err := alternate(&o.setup, o.rounds, func(side Side, _ int) (rolled, error) {
		side.Secure, side.PKI = true, certificate
		r, err := o.play(side)
		if err == nil {
			side.Say("%d leases expired, %d given up, longest start %.1f s", r.expired, r.givenUp, r.longestStart.Seconds())
		}
		return r, err
	})
	if err != nil {
		return err
	}
	fmt.Print(rollingSummary(all, o.sides).text())
	if err := o.publish(rollingSummary(all, pageSides(o.sides)).markdown(), nil, nil); err != nil {
		return err
	}
	lost := total(all[us], func(r rolled) int { return max(r.expired, r.givenUp) })
	return verdict.Conclude(verdict.About(us, verdict.Must("no lease is lost", lost == 0, "%d were", lost)))
}

func (o *rollingOptions) play(side Side) (r rolled, err error) {
	cluster, err := launch.StartCluster(side, rollingMembers, o.basePort, o.dataDir(side))
	if err != nil {
		return r, err
	}
	cluster.Keep = o.keep
	defer func() {
		cluster.Stop()
		for _, m := range cluster.Members {
			if m.Cgroup != "" {
				err = errors.Join(err, os.Remove(m.Cgroup))
			}
		}
	}()
	holders, err := holdLeases(cluster, o.holders, o.ttl)
	defer holders.close()
	if err != nil {
		return r, err
	}
	if err := o.limit(cluster); err != nil {
		return r, err
	}
	// The leader goes last, as the manual advises.
	order, err := followersFirst(cluster)
	if err != nil {
		return r, err
	}
	for _, m := range order {
		took, err := restartUntilHealthy(cluster, m)
		if err != nil {
			return r, err
		}
		r.longestStart = max(r.longestStart, took)
	}
	// A new leader gives each lease its whole TTL, and an election timeout.
	time.Sleep(2 * time.Duration(o.ttl+1) * time.Second)
	used, err := usageOf(cluster)
	if err != nil {
		return r, err
	}
	r.cpu = used.CPU / rollingMembers
	r.givenUp = int(holders.givenUp.Load())
	left, err := holders.clients[0].Leases(context.Background())
	if err == nil {
		r.expired = o.holders - len(left.Leases)
	}
	return r, err
}

// limit moves each member into a cgroup of its own, in which it also starts from then on.
func (o *rollingOptions) limit(cluster *Cluster) (err error) {
	if o.cpus == 0 {
		return nil
	}
	for _, m := range cluster.Members {
		if m.Cgroup, err = newCPUQuota(o.cgroup, o.cpus); err != nil {
			return fmt.Errorf("--cpus cannot make its cgroup; name a delegated one with --cgroup: %w", err)
		}
		if err := moveToCgroup(m.Cgroup, m.PID()); err != nil {
			return err
		}
	}
	return nil
}

func followersFirst(cluster *Cluster) (order []*Member, err error) {
	endpoints, err := cluster.Endpoints()
	for i := len(endpoints) - 1; i >= 0; i-- {
		order = append(order, cluster.At(endpoints[i]))
	}
	return order, err
}

// restartUntilHealthy returns the time from the start.
func restartUntilHealthy(cluster *Cluster, m *Member) (time.Duration, error) {
	if err := m.Process.Stop(syscall.SIGTERM, serveAgainLimit); err != nil {
		return 0, err
	}
	began := time.Now()
	if err := m.Start(); err != nil {
		return 0, err
	}
	err := cluster.AwaitReady(serveAgainLimit)
	return time.Since(began), err
}

// leaseHolders are clients that each keep one lease alive.
type leaseHolders struct {
	clients connections
	// givenUp counts the clients that were told of an expiry, or had no response for a whole TTL.
	givenUp  atomic.Int64
	renewing sync.WaitGroup
}

// holdLeases connects one client after the other, because the first start is not what is measured.
func holdLeases(cluster *Cluster, count, ttl int) (*leaseHolders, error) {
	h := &leaseHolders{}
	for range count {
		one, err := connectAs(clientv3.Config{TLS: cluster.Side.PKI.Client}, 1, cluster.SecureEndpoints()...)
		if err != nil {
			return h, err
		}
		h.clients = append(h.clients, one...)
		lease, err := one[0].Grant(context.Background(), int64(ttl))
		if err != nil {
			return h, err
		}
		renewals, err := one[0].KeepAlive(context.Background(), lease.ID)
		if err != nil {
			return h, err
		}
		h.renewing.Go(func() {
			for range renewals {
			}
			h.givenUp.Add(1)
		})
	}
	return h, nil
}

func (h *leaseHolders) close() {
	h.clients.close()
	h.renewing.Wait()
}

func rollingSummary(all bySide[rolled], sides []Side) *summary {
	s := newSummary("a rolling restart", sides)
	all.addSum(s, "leases that expired, all rounds", func(r rolled) int { return r.expired })
	all.addSum(s, "leases that their client gave up, all rounds", func(r rolled) int { return r.givenUp })
	all.addMedian(s, "longest start until healthy, s", func(r rolled) float64 { return r.longestStart.Seconds() })
	all.addMedian(s, "CPU of a member since its restart, s", func(r rolled) float64 { return r.cpu.Seconds() })
	return s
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
