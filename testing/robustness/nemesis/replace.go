package main

import (
	"context"
	"errors"
	"os"
	"slices"
	"syscall"
	"time"

	"go.etcd.io/etcd/api/v3/etcdserverpb"
	clientv3 "go.etcd.io/etcd/client/v3"
)

// replace removes the member, wipes its disk, and adds it as a learner. It promotes a member that was a voter.
func (n *nemesis) replace(f fault, members []*member) (bool, error) {
	n.replacing.Lock()
	defer n.replacing.Unlock()
	defer lockAll(members, processLock)()
	m := members[0]

	// In half of the cases the member runs until it learns of its removal.
	m.update(func() { m.leaving, m.wanted = true, false })
	if f.random().IntN(2) == 0 {
		if err := m.stop(syscall.SIGKILL); err != nil {
			return false, err
		}
	}
	if err := m.change("remove", func(entry *etcdserverpb.Member) bool { return entry == nil },
		func(ctx context.Context, client *clientv3.Client, entry *etcdserverpb.Member) error {
			_, err := client.MemberRemove(ctx, entry.ID)
			return err
		}); err != nil {
		return false, err
	}
	select {
	case <-m.current().exited:
	case <-time.After(5 * time.Second):
	}
	if err := errors.Join(m.stop(syscall.SIGKILL), os.RemoveAll(m.dataDir())); err != nil {
		return false, err
	}
	if err := m.join(); err != nil || m.isLearner() {
		return true, err
	}
	return true, m.promote()
}

// change repeats the request on the other voters in turn, until the member's entry is as wanted. Other faults
// go on, so any request may fail or have an unknown outcome. Each attempt therefore reads the members first.
func (m *member) change(what string, done func(*etcdserverpb.Member) bool,
	request func(context.Context, *clientv3.Client, *etcdserverpb.Member) error) error {
	others, turn := without(m.cluster.voters(), m), 0
	defer m.cluster.logf("the step to %s %s has ended", what, m.name)
	return eventually(what+" the member", func(ctx context.Context) error {
		turn++
		client := others[turn%len(others)].client
		entry, err := m.entry(ctx, client)
		if err != nil || done(entry) {
			return err
		}
		return request(ctx, client, entry)
	})
}

// join adds the member, which has no data, as a learner. It returns when the member responds.
func (m *member) join() error {
	m.update(func() { m.leaving, m.joining, m.joined = false, true, true })
	defer m.update(func() { m.joining = false })
	if err := m.change("add", func(entry *etcdserverpb.Member) bool { return entry != nil },
		func(ctx context.Context, client *clientv3.Client, _ *etcdserverpb.Member) error {
			_, err := client.MemberAddAsLearner(ctx, []string{m.peerURL()})
			return err
		}); err != nil {
		return err
	}
	// The new member takes its ID from any of the others, so each must have applied the change.
	if err := m.cluster.awaitService(without(m.cluster.members, m)); err != nil {
		return err
	}
	if err := m.start(); err != nil {
		return err
	}
	return eventually("reach the new member", func(ctx context.Context) error {
		_, err := m.status(ctx)
		return err
	})
}

func (m *member) promote() error {
	return m.change("promote", func(entry *etcdserverpb.Member) bool { return entry != nil && !entry.IsLearner },
		func(ctx context.Context, client *clientv3.Client, entry *etcdserverpb.Member) error {
			if entry == nil {
				return errors.New("the learner is not among the members")
			}
			_, err := client.MemberPromote(ctx, entry.ID)
			return err
		})
}

// entry returns the member's entry in a linearizable list of the members, or nil.
func (m *member) entry(ctx context.Context, client *clientv3.Client) (*etcdserverpb.Member, error) {
	list, err := client.MemberList(ctx)
	if err != nil {
		return nil, err
	}
	for _, entry := range list.Members {
		if slices.Contains(entry.PeerURLs, m.peerURL()) {
			return entry, nil
		}
	}
	return nil, nil
}
