package replay

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"dev.etcdj/testing/kit/verdict"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
	"google.golang.org/grpc"
	"google.golang.org/grpc/backoff"
)

// QuickReconnect makes a client use a member again soon after its restart. gRPC's own pauses grow to two minutes.
var QuickReconnect = grpc.WithConnectParams(grpc.ConnectParams{MinConnectTimeout: requestTimeout,
	Backoff: backoff.Config{BaseDelay: 200 * time.Millisecond, Multiplier: 1.5, MaxDelay: time.Second}})

// SmallSize has 40 writes a second on about 1 MB, for tests that judge no speed.
func SmallSize() Size {
	return Size{Nodes: 20, Pods: 100, Events: 50, APIServers: 2, LeaseRate: 12, NodeRate: 2, PodRate: 18, EventRate: 8}
}

// Ack is a write that the cluster has acknowledged.
type Ack struct {
	Key      string
	Revision int64
	Deleted  bool
	At       time.Time // when the response arrived

	checksum   uint32
	deleteSent bool // a delete of the key was sent, with any outcome
}

// Steady is the replay as a load without a fixed end, for a cluster whose members the caller stops,
// starts and replaces. A write may fail, and a watch that ends resumes after its last revision.
type Steady struct {
	run          *run
	client       *clientv3.Client
	ctx          context.Context
	cancel, stop context.CancelFunc
	tasks        sync.WaitGroup
}

// StartSteady fills an empty cluster and begins the load. Of the config it uses Size, Corpus, Endpoints,
// TLS, User, Password and CompactEvery, which must be longer than any outage. Call Finish or Abandon once.
func StartSteady(config Config) (*Steady, error) {
	config.Warmup, config.Duration, config.Drain, config.PageSize = 0, 24*time.Hour, time.Minute, 500
	r := &run{Config: config, began: time.Now(), steady: true, deletesSent: map[string]bool{}, writeErrors: map[string]int{}}
	ctx, cancel := context.WithCancel(context.Background())
	running, stop := context.WithCancel(ctx)
	s := &Steady{run: r, ctx: ctx, cancel: cancel, stop: stop}
	client, first, err := r.prepare(ctx)
	if err != nil {
		s.Abandon()
		return nil, err
	}
	s.client = client
	r.loadBegan.Store(int64(time.Since(r.began)))
	for _, server := range r.servers {
		for k := range watchedKinds {
			server.current[k].Store(r.watch(ctx, server.clients[k], history{owner: server.name, kind: k, after: first}))
		}
		s.tasks.Go(func() { r.consistentReads(running, server) })
	}
	if r.CompactEvery > 0 {
		s.tasks.Go(func() { r.compactions(running, client, first) })
	}
	s.tasks.Go(func() { r.load(ctx, running, newSchedule(r)) })
	return s, nil
}

func (r *run) noteDelete(key string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.deletesSent[key] = true
}

// recordOutcome needs r.mu.
func (r *run) recordOutcome(key string, c change, err error) {
	if err != nil {
		r.writeErrors[err.Error()]++
		if wrong, ok := errors.AsType[wrongOutcome](err); ok {
			r.wrongOutcomes.note(wrong)
		}
	} else if c.revision > 0 {
		r.acks = append(r.acks, Ack{Key: key, Revision: c.revision, Deleted: c.deleted, At: time.Now(), checksum: c.checksum})
	}
}

// Acknowledged returns the writes so far, in the order of their responses.
func (s *Steady) Acknowledged() []Ack {
	s.run.mu.Lock()
	defer s.run.mu.Unlock()
	acks := slices.Clone(s.run.acks)
	for i := range acks {
		acks[i].deleteSent = s.run.deletesSent[acks[i].Key]
	}
	return acks
}

// WriteErrors counts the failed writes so far by their error.
func (s *Steady) WriteErrors() map[string]int {
	s.run.mu.Lock()
	defer s.run.mu.Unlock()
	return maps.Clone(s.run.writeErrors)
}

// Abandon ends the load at once and checks nothing.
func (s *Steady) Abandon() {
	s.cancel()
	s.tasks.Wait()
	s.run.watching.Wait()
	s.run.closeClients()
}

// Finish ends the load, waits for the watches, and compares them and the store with the writes.
// The cluster must be serving.
func (s *Steady) Finish() []verdict.Check {
	r := s.run
	s.stop()
	s.tasks.Wait()
	last := r.drain(s.ctx, s.client)
	var reads Calls
	for k := range watchedKinds {
		l, err := r.list(s.ctx, s.client, prefixes[k], last)
		if reads.note(err); err == nil {
			l.kind = k
			r.lists = append(r.lists, l)
		}
	}
	acks := s.Acknowledged()
	lost, err := Lost(s.ctx, s.client, acks)
	reads.note(err)
	s.Abandon()
	r.evaluate(last)

	return append([]verdict.Check{
		check("the load produces events", len(acks) == 0 || r.result.ExpectedEvents == 0, "no write succeeded", ""),
		reads.check("the store can be read at the end", "failed reads"),
		check("no acknowledged write is lost", len(lost) > 0, fmt.Sprintf("lost writes: %d of %d", len(lost), len(acks)),
			fmt.Sprintf("%+v", lost[:min(1, len(lost))])),
		r.wrongOutcomes.check("transactions compare correctly", "wrong outcomes"),
	}, r.result.Faults.checks()...)
}

// Lost returns the writes that the cluster does not have. Each is read at its revision. If that is
// compacted, the key's present version must be the write or a later one.
func Lost(ctx context.Context, client *clientv3.Client, acks []Ack) (lost []Ack, err error) {
	for _, ack := range acks {
		kept, err := ack.isKept(ctx, client)
		if err != nil {
			return lost, fmt.Errorf("cannot read %s: %w", ack.Key, err)
		}
		if !kept {
			lost = append(lost, ack)
		}
	}
	slices.SortFunc(lost, func(a, b Ack) int { return cmp.Compare(a.Revision, b.Revision) })
	return lost, nil
}

func (a Ack) isKept(ctx context.Context, client *clientv3.Client) (bool, error) {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	response, err := client.Get(ctx, a.Key, clientv3.WithRev(a.Revision))
	compacted := errors.Is(err, rpctypes.ErrCompacted)
	if compacted {
		response, err = client.Get(ctx, a.Key)
	}
	if errors.Is(err, rpctypes.ErrFutureRev) {
		return false, nil
	} else if err != nil {
		return false, err
	}
	var found version
	if len(response.Kvs) > 0 {
		found = versionOf(response.Kvs[0])
	}
	return a.agreesWith(found, compacted), nil
}

// agreesWith judges the version that a key had at the write's revision, or else has at a later one.
// The load never creates a deleted key again.
func (a Ack) agreesWith(found version, later bool) bool {
	switch {
	case a.Deleted:
		return found == version{}
	case found == version{}:
		return later && a.deleteSent
	default:
		return found == version{a.Revision, a.checksum} || later && found.revision > a.Revision
	}
}
