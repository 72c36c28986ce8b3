package replay

import (
	"context"
	"crypto/tls"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"dev.etcdj/testing/kit/replay/corpus"
	clientv3 "go.etcd.io/etcd/client/v3"
)

// Config describes one run.
type Config struct {
	Size      Size
	Form      Form
	Corpus    *corpus.Corpus
	Endpoints []string
	TLS       *tls.Config // nil for plain connections
	// IdleClients is how many clients the idle kinds of an API server share; 0 for as many as the Form has.
	IdleClients int
	// User and Password are empty for a cluster without authentication.
	User, Password string

	// The load runs for Warmup and then for Duration. Delivery is checked in both, speed in the second.
	Warmup, Duration time.Duration
	// Drain is how long after the load a list may go on, and then how long watches may take to catch up.
	Drain time.Duration
	// CompactEvery is the interval of compactions, one of which is at the end of the warm-up; 0 for none.
	CompactEvery time.Duration
	// Restart stops one API server shortly after the warm-up and starts it again.
	Restart  bool
	PageSize int64
	// Behind is how far in the past one more watch of pods begins; 0 for no such watch.
	Behind time.Duration

	// Measure is called at the end of the warm-up, and the function that it returns when the last write has ended.
	Measure func() (stop func())
}

const fillLimit = 15 * time.Minute

type run struct {
	Config
	began        time.Time
	loadBegan    atomic.Int64 // nanoseconds after began; watches that are already open read it
	servers      []*apiServer
	objects      [watchedKinds][]*object
	watching     sync.WaitGroup
	fillRetries  atomic.Int64
	stop         <-chan struct{} // ends the load early; may be nil
	eventsStored int             // before the load, and after the drain
	steady       bool            // members stop and start: watches resume, and acknowledged writes are recorded

	mu            sync.Mutex // guards the fields below
	clients       []*clientv3.Client
	ledgers       [watchedKinds]ledger
	watches       []*watch
	lists         []listing
	latencies     []time.Duration
	getLatencies  []time.Duration
	eventsCreated int
	acks          []Ack
	deletesSent   map[string]bool
	writeErrors   map[string]int
	wrongOutcomes Calls
	result        Result
}

// prepare connects and fills the store. It returns a client that belongs to no API server, and the store's revision.
func (r *run) prepare(ctx context.Context) (*clientv3.Client, int64, error) {
	if err := r.connectAPIServers(); err != nil {
		return nil, 0, err
	}
	other, err := r.connect()
	if err != nil {
		return nil, 0, err
	}
	filling, filled := context.WithTimeout(ctx, fillLimit)
	defer filled()
	if err := r.fill(filling); err != nil {
		return nil, 0, err
	}
	r.eventsStored = r.Size.Events
	first, err := currentRevision(ctx, other)
	return other, first, err
}

func (r *run) closeClients() {
	for _, client := range r.clients {
		client.Close()
	}
	r.clients = nil
}

// play runs the load, and returns the revision that every watch should have reached.
func (r *run) play(ctx context.Context, requests *schedule, other *clientv3.Client, first int64) int64 {
	untilRestart, stopFirst := context.WithCancel(ctx)
	defer stopFirst()
	r.watchAll(untilRestart, r.servers[0], first, r.Restart)
	for _, s := range r.servers[1:] {
		r.watchAll(ctx, s, first, false)
	}
	r.loadBegan.Store(int64(time.Since(r.began)))
	for _, w := range r.watches {
		w.opened = 0
	}

	var tasks sync.WaitGroup
	for _, s := range r.servers {
		tasks.Go(func() { r.consistentReads(ctx, s) })
	}
	if r.Form != PrevKV {
		for leader := range leaders {
			tasks.Go(func() { r.renewals(ctx, leader) })
		}
	}
	if r.CompactEvery > 0 {
		tasks.Go(func() { r.compactions(ctx, other, first) })
	}
	if r.Restart {
		tasks.Go(func() { r.restart(ctx, r.servers[0], stopFirst) })
	}
	if r.Behind > 0 {
		tasks.Go(func() { r.lateWatch(ctx, other) })
	}
	stopMeasuring := make(chan func(), 1)
	time.AfterFunc(r.Warmup, func() { stopMeasuring <- r.Measure() })
	r.load(ctx, ctx, requests)
	r.result.Measured = r.now() - r.Warmup
	(<-stopMeasuring)()
	tasks.Wait()
	return r.drain(ctx, other)
}

// compactions compacts to the revision of the round before, as kube-apiserver does.
func (r *run) compactions(ctx context.Context, client *clientv3.Client, previous int64) {
	for due := r.Warmup % r.CompactEvery; due < r.Warmup+r.Duration && r.sleepUntil(ctx, due); due = max(due+r.CompactEvery, r.now()) {
		revision, err := currentRevision(ctx, client)
		if err == nil {
			compacting, cancel := context.WithTimeout(ctx, requestTimeout)
			_, err = client.Compact(compacting, previous)
			cancel()
			// Without a warm-up the revision may not have moved, and etcd refuses to compact twice to one.
			previous = max(revision, previous+1)
		}
		r.note(&r.result.Compactions, err)
	}
}

// afterCompaction is when a restart or a late watch takes its revision, which then outlives the
// next compaction too.
func (r *run) afterCompaction() time.Duration { return r.Warmup + r.Duration/20 }

func (r *run) restart(ctx context.Context, s *apiServer, stop func()) {
	r.sleepUntil(ctx, r.afterCompaction())
	for k := range s.current {
		s.current[k].Store(nil)
	}
	for i := range s.idleCaches {
		s.idleCaches[i].Store(nil)
	}
	stop()
	r.note(&r.result.Starts, r.start(ctx, s))
}

func (r *run) lateWatch(ctx context.Context, client *clientv3.Client) {
	from := max(0, r.Warmup-r.Behind)
	if r.CompactEvery > 0 {
		from = r.afterCompaction()
	}
	r.sleepUntil(ctx, from)
	revision, err := currentRevision(ctx, client)
	if err == nil {
		r.sleepUntil(ctx, from+r.Behind)
		_, err = r.watchFromPast(ctx, client, history{owner: lateWatcher, kind: pods, after: revision})
	}
	if err != nil {
		r.fault(endedWatch, fmt.Sprintf("%s: %v", lateWatcher, err))
	}
}

const lateWatcher = "the late watcher"

func (r *run) drain(ctx context.Context, client *clientv3.Client) int64 {
	last, err := currentRevision(ctx, client)
	if err != nil {
		r.note(&r.result.Reads, err)
		for _, l := range r.ledgers {
			for _, w := range l.acknowledged {
				last = max(last, w.revision)
			}
		}
	}
	draining, cancel := context.WithTimeout(ctx, r.Drain)
	defer cancel()
	var waiting sync.WaitGroup
	for _, w := range r.watches {
		if !w.stopped {
			// The check of the histories reports a watch that does not get there.
			waiting.Go(func() { _ = w.await(draining, last) })
		}
	}
	waiting.Wait()

	counting, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	stored, err := client.Get(counting, prefixes[events], clientv3.WithPrefix(), clientv3.WithCountOnly())
	r.note(&r.result.Reads, err)
	if err == nil {
		r.result.ExpiredEvents = max(0, r.eventsStored+r.eventsCreated-int(stored.Count))
		r.eventsStored = int(stored.Count)
	}
	return last
}

// now is the time since the load began.
func (r *run) now() time.Duration { return time.Since(r.began) - time.Duration(r.loadBegan.Load()) }

// sleepUntil returns false when the context has ended or the load is stopped.
func (r *run) sleepUntil(ctx context.Context, due time.Duration) bool {
	select {
	case <-time.After(due - r.now()):
	case <-ctx.Done():
	case <-r.stop:
	}
	return ctx.Err() == nil && !r.stopped()
}

func (r *run) stopped() bool {
	select {
	case <-r.stop:
		return true
	default:
		return false
	}
}

// sleep returns false when the context has ended.
func sleep(ctx context.Context, d time.Duration) bool {
	select {
	case <-time.After(d):
	case <-ctx.Done():
	}
	return ctx.Err() == nil
}

func (r *run) note(calls *Calls, err error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	calls.note(err)
}

func (r *run) fault(f Fault, example string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.result.Faults.add(f, example)
}
