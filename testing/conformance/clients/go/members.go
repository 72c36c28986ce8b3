package main

import (
	"context"
	"fmt"
	"io"
	"os"
	"sort"
	"strings"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
)

// members asks them one by one: what they are, whether they follow one leader and hold the same.
type members struct {
	client    *clientv3.Client
	endpoints []string
}

func (m *members) describe(ctx context.Context) {
	var names []string
	for _, member := range got(m.client.MemberList(ctx)).Members {
		names = append(names, member.Name)
	}
	sort.Strings(names)
	check("members", "[m1 m2 m3]", names)
	check("members, serializable", 3, len(got(m.client.MemberList(ctx, clientv3.WithSerializable())).Members))
	must(m.client.Sync(ctx))
	check("synchronised endpoints", 3, len(m.client.Endpoints()))
	check("no alarm", 0, len(got(m.client.AlarmList(ctx)).Alarms))
	got(m.client.AlarmDisarm(ctx, &clientv3.AlarmMember{}))
	m.agree(ctx)
}

// statuses are those of the members that answer.
func (m *members) statuses() (all []*clientv3.StatusResponse) {
	for _, endpoint := range m.endpoints {
		ctx, cancel := context.WithTimeout(context.Background(), 5*time.Second)
		if answer, err := m.client.Status(ctx, endpoint); err == nil && len(answer.Errors) == 0 {
			all = append(all, answer)
		}
		cancel()
	}
	return all
}

// term is the newest that a member knows of.
func (m *members) term() (newest uint64) {
	for _, s := range m.statuses() {
		newest = max(newest, s.RaftTerm)
	}
	return newest
}

func (m *members) elected(before uint64) {
	check("another leader was elected", true, reaches(func() bool {
		for _, s := range m.statuses() {
			if s.RaftTerm > before && s.Leader != 0 {
				return true
			}
		}
		return false
	}))
}

// agree checks that all of them serve, in one term, under one leader, and have the same history.
func (m *members) agree(ctx context.Context) {
	check("all members follow one leader", true, reaches(func() bool {
		all := m.statuses()
		for _, s := range all {
			if s.Leader == 0 || s.Leader != all[0].Leader || s.RaftTerm != all[0].RaftTerm {
				return false
			}
		}
		return len(all) == len(m.endpoints)
	}))
	hashes := map[string]bool{}
	revision := got(m.client.Get(ctx, "x")).Header.Revision
	for _, endpoint := range m.endpoints {
		// A member that lags does not know the revision yet.
		eventually("hash", func(ctx context.Context) error {
			answer, err := m.client.HashKV(ctx, endpoint, revision)
			if err == nil {
				hashes[fmt.Sprint(answer.Hash, answer.CompactRevision)] = true
			}
			return err
		})
	}
	check("hashes agree", 1, len(hashes))
}

// operated are calls that an operator makes.
func operated(ctx context.Context, c *clientv3.Client) {
	backup, err := c.SnapshotWithVersion(ctx)
	must(err)
	bytes, err := io.Copy(io.Discard, backup.Snapshot)
	must(err)
	check("a backup ends with its digest", int64(32), bytes%512)
	users, err := c.AuthStatus(ctx)
	must(err)
	check("users are on, if there are any", os.Getenv("CLIENTS_TLS") != "", users.Enabled)
	must(failure(c.Defragment(ctx, c.Endpoints()[0])))
	check("a downgrade by two", rpctypes.ErrInvalidDowngradeTargetVersion, failure(c.Downgrade(ctx, clientv3.DowngradeValidate, "3.5.0")))
	_, err = c.MoveLeader(ctx, 1)
	check("leadership goes to nobody unknown", true, err != nil && (strings.HasSuffix(err.Error(), "bad leader transferee") || strings.HasSuffix(err.Error(), "not leader")))
}

// changed adds a learner that never starts, which costs no quorum, and takes it away again.
func changed(ctx context.Context, c *clientv3.Client) {
	var added *clientv3.MemberAddResponse
	// A member refuses changes until it has been connected to the others for five seconds.
	eventually("member add", func(ctx context.Context) (err error) {
		added, err = c.MemberAddAsLearner(ctx, []string{"http://127.0.0.1:1"})
		return err
	})
	id := added.Member.ID
	check("the new member is a learner", true, added.Member.IsLearner)
	check("it has not started", rpctypes.ErrMemberLearnerNotReady, failure(c.MemberPromote(ctx, id)))
	updated, err := c.MemberUpdate(ctx, id, []string{"http://127.0.0.1:2"})
	must(err)
	check("an update keeps their number", len(added.Members), len(updated.Members))
	left, err := c.MemberRemove(ctx, id)
	must(err)
	check("it is gone", len(added.Members)-1, len(left.Members))
	check("once and for all", rpctypes.ErrMemberNotFound, failure(c.MemberRemove(ctx, id)))
}
