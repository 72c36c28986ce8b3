// Package swap replaces the program of each member of a running cluster, in place and with the same
// flags: from real etcd to etcd-j and back, as docs/operating/migration.md describes it.
//
// The cluster has three voters and a learner, with mutual TLS, users and leases. The replay writes
// and watches throughout, and so does a real kube-apiserver.
//
// Read in this order: swap (the procedure), cluster, state, kubernetes.
package swap

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	"dev.etcdj/testing/kit/launch"
	"dev.etcdj/testing/kit/replay"
	"dev.etcdj/testing/kit/replay/corpus"
	"dev.etcdj/testing/kit/verdict"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"golang.org/x/sync/errgroup"
)

// Config describes the run for one version of etcd.
type Config struct {
	Version      string   // 3.5, 3.6 or 3.7
	EtcdDir      string   // has etcd and etcdctl of that version
	Server, Tool []string // the commands of etcd-j and etcdutl-j
	APIServer    string   // the kube-apiserver program; empty for none
	Dir          string   // an empty folder for data and logs
	BasePort     int      // the first of nine

	// Members and clients share one certificate.
	*launch.Certificate

	// Short runs each mixed state under one leader instead of both kinds, and leaves out repeated stages.
	Short bool
	// Writes is how many writes of the load each leader of each state must acknowledge.
	Writes int
	// Report gets each check as it ends. Notes gets figures that are not judged.
	Report func(verdict.Check)
	Notes  io.Writer
}

// ownVersion is the version of etcd that etcd-j reports.
const ownVersion = "3.7"

type run struct {
	*cluster
	load      *replay.Steady
	leases    leases
	apiServer *apiServer
	revisions []int64 // one for each checked state
	failed    bool
}

// Run reports its checks, and skips the stages after one that has failed.
func Run(config Config) {
	ctx, cancel := context.WithCancel(context.Background())
	r := &run{}
	var err error
	r.cluster, err = newCluster(config)
	defer r.close()
	defer cancel()
	r.stage("a cluster starts, with users, leases and a learner", func() error {
		if err != nil {
			return err
		}
		return r.setUp(ctx)
	})
	if r.apiServer != nil {
		defer r.apiServer.close()
	}
	if r.Version == "3.5" {
		r.swapAtOnce()
	} else {
		r.swapOneByOne()
	}
	r.stage("the learner is promoted", r.promote)
	r.stage("leases that nobody renews have expired", r.awaitExpiry)
	if r.load == nil {
		return
	}
	if r.failed {
		r.load.Abandon()
		return
	}
	for _, check := range r.load.Finish() {
		r.Report(check)
	}
	fmt.Fprintf(r.Notes, "%d writes were acknowledged; failed writes: %v\n", len(r.load.Acknowledged()), r.load.WriteErrors())
}

func (r *run) stage(name string, steps ...func() error) {
	if r.failed {
		return
	}
	began := time.Now()
	var problem string
	if err := inOrder(steps...); err != nil {
		r.failed, problem = true, err.Error()
	}
	r.Report(verdict.Check{Name: fmt.Sprintf("%s (%.1f s)", name, time.Since(began).Seconds()), Problem: problem})
}

// inOrder stops at the first step that fails.
func inOrder(steps ...func() error) error {
	for _, step := range steps {
		if err := step(); err != nil {
			return err
		}
	}
	return nil
}

func (r *run) setUp(ctx context.Context) error {
	voters, learner := r.members[:3], r.members[3]
	if err := r.startAll(voters, false); err != nil {
		return err
	}
	if err := r.enableAuth(); err != nil {
		return err
	}
	values, err := corpus.Load()
	if err != nil {
		return err
	}
	if r.APIServer != "" {
		if r.apiServer, err = r.startAPIServer(ctx); err != nil {
			return err
		}
	}
	if r.leases, err = r.grantLeases(ctx); err != nil {
		return err
	}
	// etcd refuses until its members have been connected for five seconds.
	err = r.eventually(func(ctx context.Context) error {
		_, err := r.admin.MemberAddAsLearner(ctx, []string{learner.PeerURL})
		if errors.Is(err, rpctypes.ErrPeerURLExist) {
			return nil
		}
		return err
	})
	if err != nil {
		return err
	}
	if err := r.startAll([]*member{learner}, false); err != nil {
		return err
	}
	size := replay.SmallSize()
	size.LeaseRate, size.NodeRate, size.PodRate, size.EventRate = 10, 1, 6, 3 // so that snapshots stay small
	r.load, err = replay.StartSteady(replay.Config{Size: size, Corpus: values, Endpoints: r.voterURLs(),
		TLS: r.Certificate.Client, User: loadUser, Password: password})
	if err != nil {
		return err
	}
	// A leader drops proposals while it transfers leadership, and an API server exits if it loses one during its start.
	if r.apiServer != nil {
		if err := r.apiServer.check(); err != nil {
			return err
		}
	}
	return r.checkState(voters[0])
}

func (r *run) startAll(members []*member, ours bool) error {
	for _, m := range members {
		if err := r.start(m, ours); err != nil {
			return err
		}
	}
	for _, m := range members {
		if err := r.awaitServing(m); err != nil {
			return err
		}
	}
	return nil
}

func (r *run) swapOneByOne() {
	first, learner := r.members[0], r.members[3]
	order := []*member{first, learner, r.members[1], r.members[2]}
	downgrade := r.Version != ownVersion
	for i, m := range order {
		r.swap(m, true, false)
		if i == 0 && !r.Short {
			// The cluster's version has not changed yet, so no downgrade is needed.
			r.swap(m, false, true)
			r.swap(m, true, false)
		}
		if i == 1 {
			r.snapshots()
		}
	}
	r.stage("the cluster's version is "+ownVersion, func() error { return r.awaitVersion(ownVersion, false) })
	if downgrade {
		r.stage("etcdctl downgrade enable "+r.Version,
			func() error { return r.etcdctl("downgrade", "validate", r.Version) },
			func() error { return r.etcdctl("downgrade", "enable", r.Version) },
			func() error { return r.awaitVersion(r.Version, true) })
	}
	for i, m := range order {
		r.swap(m, false, !downgrade)
		if i == 1 && !r.Short {
			r.snapshots()
		}
	}
	r.stage("the cluster's version is "+r.Version+", and no downgrade is left", func() error { return r.awaitVersion(r.Version, false) })
}

func (r *run) etcdctl(args ...string) error {
	return runCommand(append([]string{filepath.Join(r.EtcdDir, "etcdctl"), "--endpoints", strings.Join(r.voterURLs(), ","),
		"--cacert", r.CAFile, "--cert", r.CertFile, "--key", r.KeyFile, "--command-timeout", "30s"}, args...)...)
}

// swap stops the member and starts the other program on its directory.
func (r *run) swap(m *member, ours, migrate bool) {
	name := fmt.Sprintf("%s is swapped to %s", m.Name, programName(ours))
	signal := syscall.SIGTERM
	// A killed member's WAL is ahead of its store. After SIGTERM, etcd waits seven seconds for its watches.
	if ours && (m == r.members[1] || r.Short && m == r.members[2]) {
		name, signal = name+" after SIGKILL", syscall.SIGKILL
	}
	if migrate {
		name += " by etcdutl-j migrate"
	}
	r.stage(name,
		func() error {
			if r.Short || m != r.members[2] {
				return nil
			}
			return r.lead(m) // the others are swapped as followers
		},
		func() error { return m.stop(signal) },
		func() error {
			if !migrate {
				return nil
			}
			return runCommand(slices.Concat(r.Tool, []string{"migrate", "--data-dir", m.DataDir, "--target-version", r.Version})...)
		},
		func() error { return r.startAll([]*member{m}, ours) },
		func() error { return r.checkState(m) })
}

// voter returns the first voter other than `not` that runs the program, or nil.
func (r *run) voter(ours bool, not *member) *member {
	for _, m := range r.members {
		if !m.learner && m.ours == ours && m != not {
			return m
		}
	}
	return nil
}

// checkState runs the load with a leader of each kind, and then checks what the cluster must have kept.
func (r *run) checkState(changed *member) error {
	at := changed
	if at.learner {
		at = r.voter(changed.ours, nil)
	}
	leaders := []*member{at}
	if other := r.voter(!at.ours, nil); other != nil && !r.Short {
		leaders = []*member{other, at}
	}
	if _, err := r.putWithLease(fmt.Sprint(expiringPrefix, len(r.revisions)), 2); err != nil {
		return err
	}
	for _, leader := range leaders {
		if err := r.lead(leader); err != nil {
			return err
		}
		if err := r.awaitWrites(); err != nil {
			return err
		}
	}
	revision, err := r.compact()
	if err != nil {
		return err
	}
	if err := errors.Join(r.compareHashes(revision), r.checkMembers(at), r.checkUser(at), r.checkLeases(at, r.leases)); err != nil {
		return err
	}
	if r.apiServer != nil {
		return r.apiServer.check()
	}
	return nil
}

func (r *run) awaitWrites() error {
	wanted := len(r.load.Acknowledged()) + r.Writes
	return r.eventually(func(context.Context) error {
		if len(r.load.Acknowledged()) < wanted {
			return fmt.Errorf("the load's writes do not succeed: %v", r.load.WriteErrors())
		}
		return nil
	})
}

// compact keeps the history of the last states, from which a watch may have to resume. It returns the present revision.
func (r *run) compact() (revision int64, err error) {
	const kept = 4
	err = r.eventually(func(ctx context.Context) error {
		response, err := r.admin.Get(ctx, keptKey)
		if err != nil {
			return err
		}
		revision = response.Header.Revision
		if len(r.revisions) >= kept {
			if _, err := r.admin.Compact(ctx, r.revisions[len(r.revisions)-kept]); !errors.Is(err, rpctypes.ErrCompacted) {
				return err
			}
		}
		return nil
	})
	r.revisions = append(r.revisions, revision)
	return revision, err
}

// snapshots makes a leader of each kind send a snapshot to a follower of the other kind.
func (r *run) snapshots() {
	for _, ours := range []bool{false, true} {
		if r.failed {
			return
		}
		follower, leader := r.voter(ours, nil), r.voter(!ours, nil)
		r.stage(fmt.Sprintf("%v catches up by a snapshot from %v", follower, leader),
			func() error { return r.forceSnapshot(leader, follower) },
			// etcd 3.6 applies this change also to the v2 store that came with the snapshot.
			func() error {
				return r.eventually(func(ctx context.Context) error {
					_, err := leader.admin.MemberUpdate(ctx, follower.id, []string{follower.PeerURL})
					return err
				})
			},
			func() error { return r.checkState(follower) })
	}
}

// forceSnapshot may need several outages, because a leader keeps its whole log for 30 seconds after an earlier snapshot.
func (r *run) forceSnapshot(leader, follower *member) error {
	for began := time.Now(); time.Since(began) < patience; {
		var received float64
		err := inOrder(
			func() error { return r.lead(leader) },
			func() error { return follower.stop(syscall.SIGKILL) },
			func() error { return r.writeBurst(leader) },
			func() error { return r.startAll([]*member{follower}, follower.ours) },
			func() error {
				return r.eventually(func(ctx context.Context) (err error) {
					received, err = r.snapshotsReceived(ctx, follower)
					return err
				})
			})
		if err != nil || received > 0 {
			return err
		}
	}
	return errors.New("it has received no snapshot")
}

// writeBurst writes more entries than a leader keeps for its followers.
func (r *run) writeBurst(leader *member) error {
	var writers errgroup.Group
	writers.SetLimit(50)
	for range 2*snapshotEntries + catchUpEntries {
		writers.Go(func() error {
			return r.eventually(func(ctx context.Context) error {
				_, err := leader.admin.Put(ctx, "/swap/burst", "")
				return err
			})
		})
	}
	return writers.Wait()
}

// swapAtOnce is the way from 3.5, whose members cannot share a cluster with etcd-j.
func (r *run) swapAtOnce() {
	m := r.members[0]
	r.stage("etcd-j refuses one member of a running cluster, and etcd starts again",
		func() error { return m.stop(syscall.SIGTERM) },
		func() error { return r.expectRefusal(m) },
		func() error { return r.startAll([]*member{m}, false) },
		func() error { return r.checkState(m) })
	r.stage("all members are swapped at once",
		func() error {
			var stopping errgroup.Group
			for _, m := range r.members {
				stopping.Go(func() error { return m.stop(syscall.SIGTERM) })
			}
			return stopping.Wait()
		},
		func() error { return r.startAll(r.members, true) },
		func() error { return r.checkState(m) })
	r.stage("the cluster's version is "+ownVersion, func() error { return r.awaitVersion(ownVersion, false) })
}

func (r *run) expectRefusal(m *member) error {
	options := m.options
	options.Command, options.Log = r.Server, m.DataDir+"-refused.log"
	p, err := m.Start(options)
	if err != nil {
		return err
	}
	if err := p.AwaitExit(patience); err != nil {
		launch.Kill(p)
		return err
	}
	output, err := os.ReadFile(p.Log)
	if err == nil && (p.Wait().Success() || !strings.Contains(string(output), " 3.6")) {
		err = fmt.Errorf("expected a failure that names 3.6, found %v: %s", p.Wait(), p.LogTail())
	}
	return err
}

func (r *run) promote() error {
	learner := r.members[3]
	err := r.eventually(func(ctx context.Context) error {
		_, err := r.admin.MemberPromote(ctx, learner.id)
		if errors.Is(err, rpctypes.ErrMemberNotLearner) {
			return nil
		}
		return err
	})
	if err != nil {
		return err
	}
	learner.learner = false
	return r.checkState(learner)
}

// sleep returns false when the context has ended.
func sleep(ctx context.Context, d time.Duration) bool {
	select {
	case <-time.After(d):
	case <-ctx.Done():
	}
	return ctx.Err() == nil
}
