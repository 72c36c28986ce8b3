package main

import (
	"slices"
	"sync"
	"time"

	"dev.etcdj/testing/robustness/nemesis/service"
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
