package replay

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"go.etcd.io/etcd/api/v3/mvccpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
	"golang.org/x/sync/errgroup"
)

const (
	listAttempts = 5
	// connectParallel is how many connections or watches are being opened at a time.
	connectParallel = 8
)

// apiServer has a client per kind. In the form PrevKV, the idle kinds share one.
type apiServer struct {
	name    string
	clients [kindCount]*clientv3.Client
	idle    []*clientv3.Client
	// These are nil while the kind is being listed.
	current    [watchedKinds]atomic.Pointer[watch]
	idleCaches [idleKinds]atomic.Pointer[cache]

	leaseLock    sync.Mutex
	lease        clientv3.LeaseID
	leaseKeys    int
	leaseGranted time.Time
}

func (s *apiServer) idleClient(number int) *clientv3.Client { return s.idle[number%len(s.idle)] }

func (r *run) connectAPIServers() error {
	idleClients := idleKinds
	if r.Form == PrevKV {
		idleClients = 1
	}
	idleClients = cmp.Or(r.IdleClients, idleClients)
	var connecting errgroup.Group
	connecting.SetLimit(connectParallel)
	for i := range r.Size.APIServers {
		s := &apiServer{name: fmt.Sprint("API server ", i+1), idle: make([]*clientv3.Client, idleClients)}
		r.servers = append(r.servers, s)
		for _, clients := range [][]*clientv3.Client{s.clients[:], s.idle} {
			for n := range clients {
				connecting.Go(func() (err error) {
					clients[n], err = r.connect()
					return err
				})
			}
		}
	}
	return connecting.Wait()
}

// connect makes a client that is closed at the end of the run.
func (r *run) connect() (*clientv3.Client, error) {
	config := clientv3.Config{Endpoints: r.Endpoints, TLS: r.TLS, Username: r.User, Password: r.Password,
		DialTimeout: requestTimeout, Logger: zap.NewNop()}
	if r.steady {
		config.DialOptions = append(config.DialOptions, QuickReconnect)
	}
	client, err := clientv3.New(config)
	if err == nil {
		r.mu.Lock()
		defer r.mu.Unlock()
		r.clients = append(r.clients, client)
	}
	return client, err
}

func (s *apiServer) eventLease(ctx context.Context) (clientv3.LeaseID, error) {
	s.leaseLock.Lock()
	defer s.leaseLock.Unlock()
	if s.leaseKeys == keysPerLease || time.Since(s.leaseGranted) > leaseReuse {
		granted, err := s.clients[events].Grant(ctx, eventLifeSeconds+int64(leaseReuse.Seconds()))
		if err != nil {
			return clientv3.NoLease, err
		}
		s.lease, s.leaseKeys, s.leaseGranted = granted.ID, 0, time.Now()
	}
	s.leaseKeys++
	return s.lease, nil
}

// watch is a running watch. Its goroutine owns the history until `ended` is closed.
type watch struct {
	history
	*cache
}

func openWatch(ctx context.Context, client *clientv3.Client, prefix string, after int64, prevKV bool) clientv3.WatchChan {
	options := []clientv3.OpOption{clientv3.WithPrefix(), clientv3.WithRev(after + 1), clientv3.WithProgressNotify()}
	if prevKV {
		options = append(options, clientv3.WithPrevKV())
	}
	return client.Watch(clientv3.WithRequireLeader(ctx), prefix, options...)
}

// watch records the events after h.after until the context is cancelled.
func (r *run) watch(ctx context.Context, client *clientv3.Client, h history) *watch {
	// The late watcher asks for prev_kv in every form, so that a run with it checks both kinds of events.
	h.opened, h.withoutPrevKV = r.now(), r.Form != PrevKV && h.owner != lateWatcher
	w := &watch{h, newCache(client, prefixes[h.kind], h.after)}
	r.mu.Lock()
	r.watches = append(r.watches, w)
	r.mu.Unlock()
	responses := openWatch(ctx, client, prefixes[h.kind], h.after, !h.withoutPrevKV)
	r.watching.Go(func() {
		defer close(w.ended)
		for {
			err := r.follow(w, responses)
			if ctx.Err() != nil {
				return
			}
			if !r.steady || errors.Is(err, rpctypes.ErrCompacted) {
				w.failure = err
				return
			}
			sleep(ctx, progressEvery)
			// A request renews the client's token, which a restarted member has forgotten.
			_, _ = currentRevision(ctx, client)
			responses = openWatch(ctx, client, prefixes[h.kind], w.reached(), !h.withoutPrevKV)
		}
	})
	return w
}

// follow records responses until the watch ends, and returns why it did.
func (r *run) follow(w *watch, responses clientv3.WatchChan) error {
	for response := range responses {
		if err := response.Err(); err != nil {
			return err
		}
		w.advance(w.receive(&response, r.now()))
	}
	return errors.New("the watch was closed")
}

// receive records a response and returns the revision up to which the watch is complete.
func (h *history) receive(response *clientv3.WatchResponse, now time.Duration) int64 {
	for _, e := range response.Events {
		c := change{key: hashKey(e.Kv.Key), revision: e.Kv.ModRevision, deleted: e.Type == mvccpb.DELETE,
			checksum: checksum(e.Kv.Value), prev: versionOf(e.PrevKv)}
		h.events = append(h.events, event{c, now, h.progress})
	}
	if response.IsProgressNotify() {
		h.progress = max(h.progress, response.Header.Revision)
	}
	return h.reached()
}

func idlePrefix(number int) string { return fmt.Sprintf("/registry/example.com/kind%03d/", number) }

func (r *run) watchIdle(ctx context.Context, s *apiServer, number int, after int64) {
	prefix := idlePrefix(number)
	c := newCache(s.idleClient(number), prefix, after)
	responses := openWatch(ctx, c.client, prefix, after, r.Form == PrevKV)
	s.idleCaches[number].Store(c)
	r.watching.Go(func() {
		defer close(c.ended)
		err := errors.New("the watch was closed")
		for response := range responses {
			if len(response.Events) > 0 {
				r.fault(foreignEvent, fmt.Sprintf("%s on %s got %s", s.name, prefix, response.Events[0].Kv.Key))
			}
			if response.IsProgressNotify() {
				c.advance(response.Header.Revision)
			}
			if response.Err() != nil {
				err = response.Err()
			}
		}
		if ctx.Err() == nil {
			r.fault(endedWatch, fmt.Sprintf("%s on %s: %v", s.name, prefix, err))
		}
	})
}

// watchAll opens the watches of an API server that is already running when the load begins.
func (r *run) watchAll(ctx context.Context, s *apiServer, after int64, restarts bool) {
	for k := range watchedKinds {
		s.current[k].Store(r.watch(ctx, s.clients[k], history{owner: s.name, kind: k, after: after, stopped: restarts}))
	}
	var opening errgroup.Group
	opening.SetLimit(connectParallel)
	for i := range idleKinds {
		opening.Go(func() error {
			r.watchIdle(ctx, s, i, after)
			return nil
		})
	}
	_ = opening.Wait()
}

// start lists every kind at one revision and watches it from there, as a starting API server does.
func (r *run) start(ctx context.Context, s *apiServer) error {
	began := r.now()
	revision, err := currentRevision(ctx, s.idle[0])
	if err != nil {
		return err
	}
	var starting errgroup.Group
	for k := range watchedKinds {
		starting.Go(func() error {
			l, err := r.list(ctx, s.clients[k], prefixes[k], revision)
			if err != nil {
				return err
			}
			l.kind = k
			r.mu.Lock()
			r.lists = append(r.lists, l)
			r.result.ListBytes += l.bytes
			r.result.ListTime = r.now() - began
			r.result.ListOutlastedLoad = r.now() > r.Warmup+r.Duration
			r.mu.Unlock()
			w, err := r.watchFromPast(ctx, s.clients[k], history{owner: s.name + " after its start", kind: k, after: revision})
			s.current[k].Store(w)
			return err
		})
	}
	for i := range idleKinds {
		starting.Go(func() error {
			l, err := r.list(ctx, s.idleClient(i), idlePrefix(i), revision)
			if err != nil {
				return err
			}
			if l.found.keys > 0 {
				r.fault(wrongList, idlePrefix(i)+" is not empty")
			}
			r.watchIdle(ctx, s, i, revision)
			return nil
		})
	}
	return starting.Wait()
}

func (r *run) watchFromPast(ctx context.Context, client *clientv3.Client, h history) (w *watch, err error) {
	if h.backlogEnd, err = currentRevision(ctx, client); err != nil {
		return nil, err
	}
	return r.watch(ctx, client, h), nil
}

func (r *run) list(ctx context.Context, client *clientv3.Client, prefix string, revision int64) (listing, error) {
	l := listing{revision: revision}
	ctx, cancel := context.WithTimeout(ctx, r.Warmup+r.Duration+r.Drain-r.now())
	defer cancel()
	for from, failures := prefix, 0; ; {
		page, err := client.Get(ctx, from, clientv3.WithRange(clientv3.GetPrefixRangeEnd(prefix)),
			clientv3.WithRev(revision), clientv3.WithLimit(r.PageSize))
		if err != nil {
			if failures++; !isTemporary(err) || failures == listAttempts || !sleep(ctx, time.Second) {
				return l, fmt.Errorf("list of %s: %w", prefix, err)
			}
			continue
		}
		for _, kv := range page.Kvs {
			l.found.add(hashKey(kv.Key), versionOf(kv))
			l.bytes += int64(len(kv.Value))
		}
		if !page.More || len(page.Kvs) == 0 {
			return l, nil
		}
		from = string(page.Kvs[len(page.Kvs)-1].Key) + "\x00"
	}
}

func currentRevision(ctx context.Context, client *clientv3.Client) (int64, error) {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	for {
		response, err := client.Get(ctx, "/registry/health")
		if err == nil {
			return response.Header.Revision, nil
		}
		if !isTemporary(err) || !sleep(ctx, progressEvery) {
			return 0, fmt.Errorf("cannot read the current revision: %w", err)
		}
	}
}
