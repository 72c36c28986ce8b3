package controlplane

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
)

// compareInterval is the time between two comparisons, which take the resources in turn.
const compareInterval = 4 * time.Second

// cache compares what the API server's watch cache serves with what etcd has at the same revision.
// The API server makes such a check itself, but only every five minutes or more.
type cache struct {
	api          *api
	etcd         *clientv3.Client
	differs      *violations
	onDeployment func(object)
	watches      []*watch

	events, relists, listsCompared, watchesCompared atomic.Int64
	// serverChecks counts the checks that the running API server has passed. finish sets it.
	serverChecks int
}

// state has the resourceVersion of each object of a resource, at one revision.
type state struct {
	revision int64
	versions map[string]int64
}

func stateOf(list object) state {
	s := state{list.Metadata.ResourceVersion, map[string]int64{}}
	for _, item := range list.Items {
		s.versions[item.Metadata.Name] = item.Metadata.ResourceVersion
	}
	return s
}

// watch has the state that follows from one list and the events after it, as an informer does.
type watch struct {
	resource resource
	mutex    sync.Mutex
	state    state
}

func (w *watch) snapshot() state {
	w.mutex.Lock()
	defer w.mutex.Unlock()
	return state{w.state.revision, maps.Clone(w.state.versions)}
}

// apply returns an error if the event is out of order.
func (w *watch) apply(eventType string, o object) (err error) {
	w.mutex.Lock()
	defer w.mutex.Unlock()
	name, version := o.Metadata.Name, o.Metadata.ResourceVersion
	// The API server changes one key in a transaction, so no two events have the same revision.
	if version < w.state.revision || version == w.state.revision && eventType != "BOOKMARK" {
		err = fmt.Errorf("the watch of %s sent %s %s with resourceVersion %d after %d",
			w.resource.name, eventType, name, version, w.state.revision)
	}
	w.state.revision = version
	switch eventType {
	case "ADDED", "MODIFIED":
		w.state.versions[name] = version
	case "DELETED":
		delete(w.state.versions, name)
	}
	return err
}

func (c *cache) start(ctx context.Context, group *sync.WaitGroup) {
	for _, r := range []resource{deployments, replicaSets, pods, configMaps} {
		w := &watch{resource: r}
		c.watches = append(c.watches, w)
		group.Go(func() { c.follow(ctx, w) })
	}
	group.Go(func() {
		for i := 0; sleep(ctx, compareInterval); i++ {
			// Reads fail during faults. finish insists on a last comparison.
			w := c.watches[i%len(c.watches)]
			_ = c.compareWatch(ctx, w)
			_, _ = c.compareList(ctx, w.resource)
		}
	})
}

func (c *cache) follow(ctx context.Context, w *watch) {
	for {
		var list object
		if retry(ctx, func() (err error) { list, err = c.api.list(ctx, w.resource); return err }) != nil {
			return
		}
		w.mutex.Lock()
		w.state = stateOf(list)
		w.mutex.Unlock()
		for !hasStatus(c.stream(ctx, w), http.StatusGone) {
			if !sleep(ctx, time.Second) {
				return
			}
		}
		c.relists.Add(1)
	}
}

// stream applies events until the watch ends.
func (c *cache) stream(ctx context.Context, w *watch) error {
	path := fmt.Sprintf("%s?watch=true&allowWatchBookmarks=true&resourceVersion=%d", w.resource.path(), w.snapshot().revision)
	body, err := c.api.open(ctx, "GET", path, nil)
	if err != nil {
		return err
	}
	defer body.Close()
	for decoder := json.NewDecoder(body); ; {
		var event struct {
			Type   string
			Object json.RawMessage
		}
		if err := decoder.Decode(&event); err != nil {
			return err
		}
		if event.Type == "ERROR" {
			var status statusError
			err := json.Unmarshal(event.Object, &status)
			return errors.Join(err, status)
		}
		var o object
		if err := json.Unmarshal(event.Object, &o); err != nil {
			return err
		}
		c.events.Add(1)
		c.api.saw(o)
		if err := w.apply(event.Type, o); err != nil {
			c.api.wentBack.add("%v", err)
		}
		if w.resource == deployments {
			c.onDeployment(o)
		}
	}
}

func (c *cache) compareWatch(ctx context.Context, w *watch) error {
	s := w.snapshot()
	if s.revision == 0 {
		return fmt.Errorf("the watch of %s has not begun", w.resource.name)
	}
	return c.compare(ctx, "watch", w.resource, s, &c.watchesCompared)
}

func (c *cache) compareList(ctx context.Context, r resource) (state, error) {
	list, err := c.api.list(ctx, r)
	if err != nil {
		return state{}, err
	}
	s := stateOf(list)
	return s, c.compare(ctx, "list", r, s, &c.listsCompared)
}

// compare returns an error only if it could not read etcd at the state's revision.
func (c *cache) compare(ctx context.Context, source string, r resource, s state, compared *atomic.Int64) error {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	response, err := c.etcd.Get(ctx, r.etcdPrefix(), clientv3.WithPrefix(), clientv3.WithKeysOnly(), clientv3.WithRev(s.revision))
	if errors.Is(err, rpctypes.ErrFutureRev) {
		c.differs.add("a %s of %s has revision %d, which a later linearizable read calls a future one", source, r.name, s.revision)
	}
	if err != nil {
		return fmt.Errorf("reading %s from etcd at revision %d: %w", r.name, s.revision, err)
	}
	stored := map[string]int64{}
	for _, kv := range response.Kvs {
		stored[strings.TrimPrefix(string(kv.Key), r.etcdPrefix())] = kv.ModRevision
	}
	if !maps.Equal(s.versions, stored) {
		c.differs.add("at revision %d, a %s of %s has %v, and member %x has %v",
			s.revision, source, r.name, s.versions, response.Header.MemberId, stored)
	}
	compared.Add(1)
	return nil
}

// finish compares every resource once more, waits for the watches to catch up, and reads the results of
// the API server's own checks.
func (c *cache) finish(ctx context.Context) error {
	for _, w := range c.watches {
		err := retry(ctx, func() error {
			listed, err := c.compareList(ctx, w.resource)
			if watched := w.snapshot(); err == nil && !maps.Equal(watched.versions, listed.versions) {
				return fmt.Errorf("the watch of %s stays at %v, and a list has %v", w.resource.name, watched, listed)
			}
			return err
		})
		if err != nil {
			return err
		}
	}
	return retry(ctx, func() error {
		metrics, err := c.api.send(ctx, "GET", "/metrics", nil)
		c.readServerMetrics(string(metrics))
		return err
	})
}

func (c *cache) readServerMetrics(metrics string) {
	c.serverChecks = 0
	for line := range strings.Lines(metrics) {
		if !strings.HasPrefix(line, "apiserver_storage_consistency_checks_total{") {
			continue
		}
		series, value, _ := strings.Cut(strings.TrimSpace(line), " ")
		count, _ := strconv.Atoi(value)
		if strings.Contains(series, `status="success"`) {
			c.serverChecks += count
		} else if strings.Contains(series, `status="failure"`) && count > 0 {
			c.differs.add("the API server reports %s %d", series, count)
		}
	}
}

// readServerLog also finds the failed checks of an API server that exits before its metrics are read.
func (c *cache) readServerLog(line string) {
	if strings.Contains(line, "Cache consistency check failed") {
		c.differs.add("the API server logs %s", strings.TrimSpace(line))
	}
}
