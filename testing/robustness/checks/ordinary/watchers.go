package ordinary

import (
	"fmt"
	"hash/maphash"

	"dev.etcdj/testing/kit/link"
	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
)

// watcher sums up the events that it receives. How revisions are batched into responses counts only with listsResponses.
type watcher struct {
	request        *pb.WatchCreateRequest
	expected       int // events
	listsResponses bool

	received  int
	hash      uint64
	revision  int64  // of the last event
	position  uint64 // of the last event in its revision
	continues bool   // the last response was a fragment
	covered   int64  // the highest header revision that etcd's clients take for complete
	batched   int    // revisions in the current response and its fragments
	responses string
}

// etcdBatchRevisions is where etcd cuts a catch-up. Only the header of such a part runs ahead of its events.
const etcdBatchRevisions = 1000

func keyWatcher(key []byte, expected int) *watcher {
	return &watcher{request: &pb.WatchCreateRequest{Key: key}, expected: expected}
}

func (p prefix) watcher(expected int, options *pb.WatchCreateRequest) *watcher {
	options.Key, options.RangeEnd = []byte(p), p.end()
	return &watcher{request: options, expected: expected}
}

func (w *watcher) take(r *run, response *pb.WatchResponse) error {
	if response.Fragment && !w.request.Fragment {
		return fmt.Errorf("it got a fragment of %d events without asking", len(response.Events))
	}
	header := response.GetHeader().GetRevision()
	if w.listsResponses {
		w.responses += fmt.Sprintf("[%d events, header %d]", len(response.Events), header)
	}
	for i, event := range response.Events {
		if revision := event.Kv.ModRevision; revision <= w.covered {
			r.traits.add("an event follows a header that covers it", fmt.Sprintf("revision %d after header %d", revision, w.covered))
		} else if revision > header {
			r.traits.add("an event is newer than its header", fmt.Sprintf("revision %d under header %d", revision, header))
		}
		switch revision := event.Kv.ModRevision; {
		case revision < w.revision:
			return fmt.Errorf("revision %d came after %d", revision, w.revision)
		case revision > w.revision:
			w.revision, w.position = revision, 0
			w.batched++
		case i == 0 && !w.continues:
			return fmt.Errorf("revision %d came in several responses", revision)
		default:
			w.position++
		}
		r.normalize(event)
		// A sum does not depend on the order of concurrent writes.
		w.hash += maphash.Comparable(hashSeed, [2]uint64{r.hash(event), w.position})
	}
	if w.continues = response.Fragment; !w.continues {
		if w.batched != etcdBatchRevisions {
			w.covered = max(w.covered, header)
		}
		w.batched = 0
	}
	if w.received += len(response.Events); w.received > w.expected {
		return fmt.Errorf("it got %d events instead of %d", w.received, w.expected)
	}
	return nil
}

// watchStream is read until its watchers have all their events. It stays open until the run ends.
type watchStream struct {
	watchers []*watcher // by watch ID
	created  chan struct{}
	done     chan error
}

func (s *watchStream) open(r *run, c *client) error {
	stream, err := c.Watch(r.ctx)
	if err != nil {
		return err
	}
	go func() {
		for _, w := range s.watchers {
			if stream.Send(&pb.WatchRequest{RequestUnion: &pb.WatchRequest_CreateRequest{CreateRequest: w.request}}) != nil {
				return // Recv reports the cause.
			}
		}
	}()
	go func() { s.done <- s.read(r, stream) }()
	select {
	case <-s.created:
	case err = <-s.done:
		s.done <- err
	}
	return err
}

func (s *watchStream) read(r *run, stream pb.Watch_WatchClient) error {
	created, missing := 0, 0
	for _, w := range s.watchers {
		missing += w.expected
	}
	for created < len(s.watchers) || missing > 0 {
		response, err := stream.Recv()
		switch {
		case err != nil:
		case response.Canceled:
			err = fmt.Errorf("a watcher was cancelled with the reason %q and the compacted revision %d", response.CancelReason, response.CompactRevision)
		case response.Created:
			if created++; created == len(s.watchers) {
				close(s.created)
			}
		case len(response.Events) == 0 || response.WatchId < 0 || response.WatchId >= int64(created):
			err = fmt.Errorf("no watcher asked for {%.200v}", response)
		default:
			missing -= len(response.Events)
			err = s.watchers[response.WatchId].take(r, response)
		}
		if err != nil {
			return fmt.Errorf("a stream has %d of its %d watchers and lacks %d events: %w", created, len(s.watchers), missing, err)
		}
	}
	return nil
}

// watch is a step that creates watchers, on one stream for each client. The function that it returns
// waits for their events, and belongs in a later step.
func (r *run) watch(name string, c clients, count int, create func(n int) *watcher) (await func() error) {
	streams := make([]watchStream, r.streamsFor(count, c))
	r.step("create "+name, func() error {
		return each(len(streams), len(streams), func(i int) error {
			s := &streams[i]
			s.created, s.done = make(chan struct{}), make(chan error, 1)
			for n := i; n < count; n += len(streams) {
				s.watchers = append(s.watchers, create(n))
			}
			return s.open(r, c.of(i))
		})
	})
	return func() error {
		return each(len(streams), 1, func(i int) error {
			err := <-streams[i].done
			for id, w := range streams[i].watchers {
				r.noteText(fmt.Sprintf("number %d of %s", i+id*len(streams), name), fmt.Sprintf("%d events with hash %x", w.received, w.hash))
			}
			return err
		})
	}
}

// watchItems is watch for one watcher of all items, on a client of its own.
func (r *run) watchItems(name string, expected int, options *pb.WatchCreateRequest) (await func() error) {
	return r.watch(name, r.clients(1, link.Unlimited), 1, func(int) *watcher { return items.watcher(expected, options) })
}

// streamsFor is the number of streams on which the clients send so many requests.
func (r *run) streamsFor(requests int, c clients) int {
	if r.transport == overJSON {
		return requests
	}
	return min(requests, len(c))
}
