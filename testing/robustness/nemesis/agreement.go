package main

import (
	"context"
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
)

// probeKey is the only key that the harness itself writes. It is outside the prefix of the history.
const probeKey = "/harness/probe"

// storeHash is the hash of the keys and their history between two revisions.
type storeHash struct {
	revision, compacted int64
	hash                uint32
}

func (h storeHash) String() string {
	return fmt.Sprintf("hash %08x of revisions %d to %d", h.hash, h.compacted, h.revision)
}

// awaitService waits until each voter and replica among the members has served a write, and a learner has applied one.
func (c *cluster) awaitService(members []*member) error {
	var revision atomic.Int64
	err := each(without(members, c.learner), func(m *member) error {
		return eventually("write", func(ctx context.Context) error {
			response, err := m.client.Put(ctx, probeKey, time.Now().String())
			if err == nil {
				revision.Store(response.Header.Revision)
			}
			return err
		})
	})
	if err != nil || !slices.Contains(members, c.learner) {
		return err
	}
	return eventually("read from the learner", func(ctx context.Context) error {
		response, err := c.learner.client.Get(ctx, probeKey, clientv3.WithSerializable())
		if err == nil && response.Header.Revision < revision.Load() {
			return fmt.Errorf("it is at revision %d of %d", response.Header.Revision, revision.Load())
		}
		return err
	})
}

// hashAt returns the member's hash, after the member has caught up.
func (m *member) hashAt(ctx context.Context, revision int64) (storeHash, error) {
	if _, err := m.client.Get(ctx, probeKey); err != nil {
		return storeHash{}, err
	}
	response, err := m.maintenance().HashKV(ctx, m.clientURL(), revision)
	if err != nil {
		return storeHash{}, err
	}
	return storeHash{revision, response.CompactRevision, response.Hash}, nil
}

// agreedHash writes once, and returns the hash that all voters and replicas have at that revision.
func (c *cluster) agreedHash() (storeHash, error) {
	members := without(c.members, c.learner)
	hashes := make([]storeHash, len(members))
	// A compaction between two requests makes the hashes incomparable.
	err := eventually("get hashes of the same revisions", func(ctx context.Context) error {
		put, err := c.members[0].client.Put(ctx, probeKey, time.Now().String())
		if err != nil {
			return err
		}
		for i, m := range members {
			if hashes[i], err = m.hashAt(ctx, put.Header.Revision); err != nil {
				return fmt.Errorf("%s: %w", m.name, err)
			}
			if hashes[i].compacted != hashes[0].compacted {
				return fmt.Errorf("the members are compacted differently: %v", hashes)
			}
		}
		return nil
	})
	if err == nil && slices.ContainsFunc(hashes, func(h storeHash) bool { return h != hashes[0] }) {
		err = fmt.Errorf("the members differ: %v", hashes)
	}
	return hashes[0], err
}

// checkAlarms fails for any alarm. None of the faults is a reason for one.
func (c *cluster) checkAlarms() error {
	var found error
	err := eventually("list the alarms", func(ctx context.Context) error {
		list, err := c.members[0].client.AlarmList(ctx)
		if err == nil && len(list.Alarms) > 0 {
			found = fmt.Errorf("alarms are raised: %v", list.Alarms)
		}
		return err
	})
	if err != nil {
		return err
	}
	return found
}
