package history

import (
	"context"
	"errors"
	"math/rand/v2"
	"sync"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
)

// watcher lists, and then watches from the revision after the last one that it has received. It
// lists again after a compaction, as Kubernetes does.
type watcher struct {
	recorder *Recorder
	name     string
	client   namedClient
	random   *rand.Rand
	// cacher selects the options of Kubernetes' watch cache: a required leader and no prev_kv.
	cacher bool
	// A watch is cancelled after at most maxLife, and the next one begins at most maxPause later.
	maxLife, maxPause time.Duration
	// session is changed only under the recorder's mutex.
	session *watchSession
}

func (r *Recorder) startWatchers(ctx context.Context, first listing) {
	members := len(r.config.Endpoints)
	all := []*watcher{
		{name: "roaming", client: r.clients[members], cacher: true, maxLife: 6 * time.Second, maxPause: 3 * time.Second},
		// The longer pauses outlast a compaction every 60 s.
		{name: "late", client: r.anyMember(), maxLife: 10 * time.Second, maxPause: 180 * time.Second},
	}
	for _, client := range r.clients[:members] {
		all = append(all, &watcher{name: client.name, client: client, maxLife: 120 * time.Second})
	}
	for _, w := range all {
		w.recorder, w.random = r, r.newRandom()
		w.beginSession(first)
		r.watchers.Go(func() { w.run(ctx) })
	}
}

func (w *watcher) beginSession(list listing) {
	w.session = &watchSession{Watcher: w.name, PrevKV: !w.cacher, List: list}
	w.recorder.update(func(record *record) { record.Sessions = append(record.Sessions, w.session) })
}

func (w *watcher) run(ctx context.Context) {
	for sleep(ctx, retryInterval) {
		if compacted := w.watch(ctx); !compacted {
			sleep(w.recorder.writing, between(w.random, 0, w.maxPause))
			continue
		}
		w.recorder.update(func(*record) { w.session.Compacted = true })
		if list, err := listUntilAnswered(ctx, w.client.Client); err == nil {
			w.beginSession(list)
		}
	}
}

// watch records the responses of one watch. The client library resumes it after a lost connection.
func (w *watcher) watch(ctx context.Context) (compacted bool) {
	// A requested progress notification goes to all watches of a stream. With a stream of its own,
	// this watch cannot get one that was meant for the previous watch.
	stream := clientv3.NewWatcher(w.client.Client)
	defer stream.Close()
	var requester sync.WaitGroup
	defer requester.Wait()
	life, cancel := context.WithTimeout(ctx, between(w.random, w.maxLife/4, w.maxLife))
	defer cancel()

	options := []clientv3.OpOption{clientv3.WithPrefix(), clientv3.WithProgressNotify(), clientv3.WithRev(w.session.position() + 1)}
	if w.cacher {
		life = clientv3.WithRequireLeader(life)
	} else {
		options = append(options, clientv3.WithPrevKV())
	}
	w.recorder.update(func(*record) { w.session.Watches++ })
	responses := stream.Watch(life, prefix, options...)
	// The first request arrives while the watch is catching up.
	interval := between(w.random, 700*time.Millisecond, 2*time.Second)
	requester.Go(func() {
		for stream.RequestProgress(life) == nil && sleep(life, interval) {
		}
	})
	for response := range responses {
		if response.Err() != nil {
			return response.CompactRevision != 0
		}
		if !w.receive(ctx, response) {
			break
		}
	}
	return false
}

// receive returns false if ctx ended before the response could be recorded.
func (w *watcher) receive(ctx context.Context, response clientv3.WatchResponse) bool {
	received := watchResponse{At: now(), Revision: response.Header.Revision, Term: response.Header.RaftTerm}
	for _, e := range response.Events {
		next := event{KV: toKeyValue(e.Kv)}
		if e.Type == clientv3.EventTypeDelete {
			next.KV = keyValue{Key: next.KV.Key, Mod: next.KV.Mod}
		}
		if e.PrevKv != nil {
			next.Prev = toKeyValue(e.PrevKv)
		} else if !w.cacher && next.KV.Version != 1 {
			next.PrevCompacted = w.isCompacted(ctx, next.KV.Key, next.KV.Mod-1)
		}
		received.Events = append(received.Events, next)
	}
	if ctx.Err() != nil {
		return false
	}
	w.recorder.update(func(*record) { w.session.Responses = append(w.session.Responses, received) })
	return true
}

func (w *watcher) isCompacted(ctx context.Context, key string, revision int64) bool {
	for {
		attempt, cancel := context.WithTimeout(ctx, requestTimeout)
		_, err := w.client.Get(attempt, key, clientv3.WithRev(revision))
		cancel()
		if err == nil || errors.Is(err, rpctypes.ErrCompacted) || !sleep(ctx, retryInterval) {
			return err != nil
		}
	}
}
