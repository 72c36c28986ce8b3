package main

import (
	"context"
	"time"

	"dev.etcdj/testing/robustness/nemesis/service"
)

// passingStall is the start of a stall that the service check does not count. A member keeps its watches
// through 16 s of a stall, and the check allows 12 s of silence.
const passingStall = 8 * time.Second

// impair tells the service check that the fault hits the member. The caller calls healed after the fault.
func (n *nemesis) impair(m *member, k *kind, what string) (healed func()) {
	prober, harm := n.prober, k.harm
	if prober == nil || harm == service.None || m.isLearner() {
		return func() {}
	}
	// A member of etcd does not react to its disk's latency: it keeps its clients, and may keep leading.
	if m.realEtcd && (k.name == slowDisk || k.name == stalledDisk) {
		harm = service.BlocksCluster
	}
	end := prober.Impair(m.name, what, harm)
	if k.name == stalledDisk {
		time.AfterFunc(passingStall, prober.Impair(m.name, "start of "+what, service.BlocksWatches))
	}
	return func() {
		recovered := prober.Impair(m.name, "recovery from "+what, max(harm, service.BlocksWatches))
		end()
		go func() {
			m.awaitRecovery(prober.Clock)
			recovered()
		}()
	}
}

// catchUpLimit is how long a running member may need to serve again before it counts as healthy anyway.
// Without it, a cluster that never elects a leader would never have a healthy quorum.
const catchUpLimit = 20 * time.Second

// awaitRecovery returns when the member serves a read, or has been running for catchUpLimit.
func (m *member) awaitRecovery(clock *service.Clock) {
	lastDown := clock.Now()
	// The quiet point reports a member that does not come back.
	_ = eventually("recover", func(ctx context.Context) error {
		ctx, cancel := context.WithTimeout(ctx, 2*time.Second)
		defer cancel()
		if _, err := m.status(ctx); err != nil {
			lastDown = clock.Now()
			return err
		}
		if _, err := m.client.Get(ctx, probeKey); clock.Now()-lastDown < catchUpLimit {
			return err
		}
		return nil
	})
}
