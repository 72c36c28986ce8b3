package main

import (
	"context"
	"syscall"
	"time"
)

const (
	// deposeTimeout is how long a stopped leader's peers get to elect another one and to write.
	deposeTimeout = 8 * time.Second
	// deposedAlone is how long the continued leader hears nothing of its successor.
	deposedAlone = 700 * time.Millisecond
)

// depose stops the leader with SIGSTOP until its peers have acknowledged a write, sends it reads of that
// key, and continues it. Its peers are cut off meanwhile, so only its clock can tell it that it is deposed.
// The fault had an effect if the member was the leader and the reads were sent.
func (n *nemesis) depose(f fault, members []*member) (bool, error) {
	defer lockAll(members, processLock)()
	c, m := n.cluster, members[0]
	leader, p := c.leader(), m.current()
	if leader < 0 || c.members[leader] != m || p.Signal(syscall.SIGSTOP) != nil {
		return false, nil
	}
	defer p.Signal(syscall.SIGCONT)
	sent := false
	_, err := n.filterDuring(f, withAction(cutLinks(m.address, n.peersOf(m)), drop), func() {
		ctx, cancel := context.WithTimeout(context.Background(), deposeTimeout)
		defer cancel()
		sent = n.recorder.ReadAfterWriteElsewhere(ctx, leader)
		p.Signal(syscall.SIGCONT)
		time.Sleep(deposedAlone)
	})
	return sent, err
}

// leaseReads returns how many reads the running members have confirmed by a lease.
func (c *cluster) leaseReads() (total float64) {
	ctx, cancel := context.WithTimeout(context.Background(), attemptTimeout)
	defer cancel()
	for _, m := range c.members {
		// etcd and the release lack this metric.
		page, _ := m.get(ctx, "/metrics")
		count, _ := metric(page, `etcdj_server_linearizable_reads_total{confirmed_by="lease"}`)
		total += count
	}
	return total
}
