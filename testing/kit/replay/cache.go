package replay

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
)

// These are kube-apiserver's values, except for the rate of consistent reads, which is assumed.
const (
	progressEvery       = 100 * time.Millisecond
	cacheWaitLimit      = 3 * time.Second
	consistentReadEvery = time.Second
)

// cache stands for an API server's watch cache of one kind. It holds no objects, only the revision
// that its watch has reached.
type cache struct {
	prefix          string
	client          *clientv3.Client
	requestProgress func(context.Context) error
	ended           chan struct{} // closed when the watch has ended

	mu          sync.Mutex // guards the fields below
	seen        int64      // the revision of the last event or progress notification
	waiters     map[chan struct{}]int64
	nextRequest time.Time // of progress
}

func newCache(client *clientv3.Client, prefix string, seen int64) *cache {
	return &cache{prefix: prefix, client: client, ended: make(chan struct{}), seen: seen, waiters: map[chan struct{}]int64{},
		// The request goes to the stream of the context's metadata, which must be the watch's.
		requestProgress: func(ctx context.Context) error { return client.RequestProgress(clientv3.WithRequireLeader(ctx)) }}
}

func (c *cache) advance(revision int64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.seen = max(c.seen, revision)
	for reached, wanted := range c.waiters {
		if wanted <= c.seen {
			close(reached)
			delete(c.waiters, reached)
		}
	}
}

// await returns when the watch has reached the revision. All waiters together request progress at
// most once in progressEvery.
func (c *cache) await(ctx context.Context, revision int64) error {
	reached := make(chan struct{})
	defer func() {
		c.mu.Lock()
		defer c.mu.Unlock()
		delete(c.waiters, reached)
	}()
	for {
		c.mu.Lock()
		behind, mayRequest := revision-c.seen, !time.Now().Before(c.nextRequest)
		if behind > 0 && mayRequest {
			c.nextRequest = time.Now().Add(progressEvery)
		}
		c.waiters[reached] = revision
		nextRequest := c.nextRequest
		c.mu.Unlock()
		if behind <= 0 {
			return nil
		}
		if mayRequest {
			if err := c.requestProgress(ctx); err != nil {
				return err
			}
		}
		select {
		case <-reached:
			return nil
		case <-c.ended:
			return errors.New("the watch has ended")
		case <-ctx.Done():
			return fmt.Errorf("the watch on %s is %d revisions behind", c.prefix, behind)
		case <-time.After(time.Until(nextRequest)):
		}
	}
}

// awaitBriefly waits as long as a request to the API server does.
func (c *cache) awaitBriefly(ctx context.Context, revision int64) error {
	ctx, cancel := context.WithTimeout(ctx, cacheWaitLimit)
	defer cancel()
	return c.await(ctx, revision)
}

// get reads the current revision and waits for it, as a consistent GET from the cache does.
func (c *cache) get(ctx context.Context) error {
	response, err := c.client.Get(ctx, c.prefix)
	if err != nil {
		return err
	}
	return c.awaitBriefly(ctx, response.Header.Revision)
}

// cacheOf returns the cache that serves GETs of a kind, or nil if they go to the store.
func (r *run) cacheOf(s *apiServer, k kind) *cache {
	if !r.Form.cachedGets() || k >= watchedKinds {
		return nil
	}
	if w := s.current[k].Load(); w != nil {
		return w.cache
	}
	return nil
}

// get serves a GET. An API server that is still listing the kind reads from the store.
func (r *run) get(ctx context.Context, q request) {
	s := q.server
	client, key := s.idleClient(q.idleKind), idlePrefix(q.idleKind)+"default/object"
	current := func() *cache { return s.idleCaches[q.idleKind].Load() }
	if o := q.object; o != nil {
		client, key = s.clients[o.kind], o.key
		current = func() *cache { return r.cacheOf(s, o.kind) }
	}
	var err error
	if c := current(); c != nil && r.Form.cachedGets() {
		if err = c.get(ctx); current() != c {
			return // the API server was stopped meanwhile
		}
	} else {
		_, err = client.Get(ctx, key)
	}

	ended := r.now()
	r.mu.Lock()
	defer r.mu.Unlock()
	switch {
	case r.Form == PrevKV || ended < r.Warmup:
		r.result.Reads.note(err)
	default:
		r.result.Gets.note(err)
		// A GET that gave up counts too, or a slower server would show a better latency.
		r.getLatencies = append(r.getLatencies, ended-q.due)
	}
}

// consistentReads waits for one kind's watch after the other, as a list from the API server's cache does.
func (r *run) consistentReads(ctx context.Context, s *apiServer) {
	for n, due := 0, r.Warmup; due < r.Warmup+r.Duration && r.sleepUntil(ctx, due); n++ {
		if w := s.current[n%int(watchedKinds)].Load(); w != nil {
			reading, cancel := context.WithTimeout(ctx, cacheWaitLimit)
			revision, err := currentRevision(reading, w.client)
			if err == nil {
				err = w.await(reading, revision)
			}
			cancel()
			if s.current[w.kind].Load() == w { // else the API server was stopped meanwhile
				r.note(&r.result.ConsistentReads, err)
			}
		}
		due = max(due+consistentReadEvery, r.now())
	}
}
