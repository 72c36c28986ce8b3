package main

import (
	"slices"
	"sync"
	"time"

	"dev.etcdj/testing/robustness/nemesis/service"
)

const (
	// streamReadTimeout is how long the reader of a stream may need to notice that only the writer was reset.
	streamReadTimeout = 5 * time.Second
	// stepDownTime is longer than a leader needs to step down when its heartbeats are lost.
	stepDownTime = 4 * time.Second
)

// badLinks has the times until which a member's peer links are reset, and have the longest delay.
type badLinks struct {
	mu                       sync.Mutex
	resetUntil, delayedUntil time.Time // guarded by mu
}

// add records a fault that begins now. It returns for how long the links have both faults.
func (b *badLinks) add(f fault, now time.Time) time.Duration {
	b.mu.Lock()
	defer b.mu.Unlock()
	switch end := now.Add(f.lasts); {
	case f.kind.name == peerReset:
		b.resetUntil = end
	case f.kind.name == delay && latencyOf(f) == longestLatency:
		b.delayedUntil = end
	default:
		return 0
	}
	return max(0, min(b.resetUntil.Sub(now), b.delayedUntil.Sub(now)))
}

// mayLackStream reports whether a reset may have left one of the member's links without a stream at or after that time.
func (b *badLinks) mayLackStream(at time.Time) bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	return at.Before(b.resetUntil.Add(streamReadTimeout))
}

// allowStalledLeader stops the service check while the leader's links have both faults. A new TLS
// connection then takes about as long as one lasts. The leader still hears enough for CheckQuorum, but
// commits almost nothing. On etcd 3.7.5, gets wait up to 18 s in this state, and puts 16 s.
func (n *nemesis) allowStalledLeader(m *member, f fault) {
	overlap, prober := m.badLinks.add(f, time.Now()), n.prober
	if overlap == 0 || prober == nil {
		return
	}
	go func() {
		end := time.Now().Add(overlap)
		if n.cluster.leader() == slices.Index(n.cluster.members, m) {
			time.AfterFunc(time.Until(end), prober.Impair(m.name, "resets and delay of the leader", service.BlocksCluster))
		}
	}()
}

// allowLeaderWithoutAppends is for a fault that keeps all peers from dialing the member. It stops the service check
// if the member goes on leading, and a reset may have broken its stream for heartbeats. The leader then sends
// heartbeats by POST and keeps its quorum, while its appends go into streams that are cut. On etcd 3.7.5, no put
// succeeds in this state until the fault of 24 s is over.
func (n *nemesis) allowLeaderWithoutAppends(m *member, f fault) {
	start, prober := time.Now(), n.prober
	if prober == nil || f.lasts <= stepDownTime {
		return
	}
	time.AfterFunc(stepDownTime, func() {
		members := n.cluster.members
		afterReset := slices.ContainsFunc(members, func(other *member) bool { return other.badLinks.mayLackStream(start) })
		if afterReset && n.cluster.leader() == slices.Index(members, m) {
			n.logf("%s still leads after a reset, and no peer can dial it; waits do not count", m.name)
			time.AfterFunc(f.lasts-time.Since(start), prober.Impair(m.name, "lost appends of the leader", service.BlocksCluster))
		}
	})
}
