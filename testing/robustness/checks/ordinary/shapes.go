package ordinary

import (
	"errors"
	"fmt"

	"dev.etcdj/testing/kit/link"
	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	clientv3 "go.etcd.io/etcd/client/v3"
	"google.golang.org/protobuf/proto"
)

// Shapes compare what a client sees before it decodes a response. They draw nothing, and use all transports at once.
var Shapes = []Work{
	{Kind: Kind{Name: "the shape of streams"}, Hosts: Hosts{Members: 1, TLS: true}, untimed: true, steps: streamShapes},
	{Kind: Kind{Name: "the end of streams"}, Hosts: Hosts{Members: 2, TLS: true}, untimed: true, steps: streamEnds},
}

// byteThresholds are the sizes at which a server changes how it reads, batches or writes a response.
var byteThresholds = []int{
	2 << 10,   // the buffer of etcd's HTTP/1 server
	4000,      // AnswerBody
	4 << 10,   // SmallWrites, WireStream
	8 << 10,   // WatchHandler's queue
	16 << 10,  // a DATA frame
	32 << 10,  // JsonSender, SmallWrites, PackedMessages
	64 << 10,  // PagedRange, and a WebSocket frame's short length
	128 << 10, // EventBatch, QueuedMessages
	192 << 10, // BigReads
	256 << 10, // LargeResponse, EventSelector
	512 << 10, // AnswerBody's pieces
	1 << 20,   // WireStream, WatchHandler's turn
}

// valueSizes puts a response below and above each threshold, as protobuf and as JSON. Together the values
// exceed the thresholds for whole ranges and catch-ups, of which the largest is 4 MiB.
func valueSizes() []int {
	const envelopeBytes, largestJSONThreshold = 300, 64 << 10
	sizes := []int{0, 1}
	for _, threshold := range byteThresholds {
		if threshold <= largestJSONThreshold {
			sizes = append(sizes, threshold*3/4-envelopeBytes)
		}
		sizes = append(sizes, threshold-envelopeBytes, threshold)
	}
	return sizes
}

// countThresholds has both sides of the 256 revisions in a segment of recent events and the 256 events of
// a revision without an index, and of the 1,000 revisions in one of etcd's responses.
var countThresholds = []int{2, 255, 257, 999, 1000, 1001, 2500}

const (
	sized  prefix = "/shape/sized/"
	busy   prefix = "/shape/busy/"
	sparse prefix = "/shape/sparse/"
	bulk   prefix = "/shape/bulk/"
)

// shapeRun has a tapped client on each transport.
type shapeRun struct {
	*run
	clients clients
	gate    *link.Gate
	// catchUps repeat the watches of the past.
	catchUps []func(when string)
}

func newShapeRun(r *run) *shapeRun {
	s := &shapeRun{run: r, gate: &link.Gate{}}
	s.connectAll()
	return s
}

func (s *shapeRun) connectAll() {
	s.control, s.clients = s.connectBy(link.Link{}, overGRPC, s.Endpoints[0]), nil
	for _, over := range allTransports {
		s.clients = append(s.clients, s.open(link.Link{Gate: s.gate}, over, s.Endpoints[0], true))
	}
}

func streamShapes(r *run) {
	s := newShapeRun(r)
	s.otherStreams()
	s.largeValues()
	s.ranges()
	s.manyRevisions()
	s.largeRevisions()
	for _, catchUp := range s.catchUps {
		catchUp("of recent events")
	}
	if r.err == nil {
		r.err = r.TakeAway(r.Endpoints[0], true)()
	}
	s.connectAll()
	for _, catchUp := range s.catchUps {
		catchUp("after the restart")
	}
}

// onAll calls do for each transport at once.
func (s *shapeRun) onAll(do func(n int, over transport) error) error {
	return each(len(allTransports), len(allTransports), func(n int) error {
		if err := do(n, allTransports[n]); err != nil {
			return fmt.Errorf("over %s: %w", allTransports[n], err)
		}
		return nil
	})
}

// watchDuring is a step that opens a watcher on each transport, writes, and waits for the events.
func (s *shapeRun) watchDuring(name string, template *watcher, write func() error) {
	s.step(name, func() error {
		streams := make([]watchStream, len(allTransports))
		err := s.onAll(func(n int, _ transport) error {
			w := *template
			streams[n] = watchStream{watchers: []*watcher{&w}, created: make(chan struct{}), done: make(chan error, 1)}
			return streams[n].open(s.run, s.clients[n])
		})
		if err == nil && write != nil {
			err = write()
		}
		if err != nil {
			return err
		}
		return s.onAll(func(n int, over transport) error {
			err, w := <-streams[n].done, streams[n].watchers[0]
			s.noteText(string(over), fmt.Sprintf("%d events with hash %x %s", w.received, w.hash, w.responses))
			return err
		})
	})
}

// live is for a watcher that has no reason to fall behind, so each of its responses must be etcd's.
func (s *shapeRun) live(name string, w *watcher, write func() error) {
	w.listsResponses = true
	s.watchDuring("a live watcher of "+name, w, write)
}

// paused is for a watcher whose client reads nothing until the writes are done.
func (s *shapeRun) paused(name string, w *watcher, write func() error) {
	s.watchDuring("a paused watcher of "+name, w, func() error {
		defer s.gate.Pause()()
		return write()
	})
}

// catchUpLater is for a watcher that starts at a past revision, when all writes are done.
func (s *shapeRun) catchUpLater(name string, w *watcher) {
	s.catchUps = append(s.catchUps, func(when string) { s.watchDuring(fmt.Sprintf("a catch-up %s, %s", when, name), w, nil) })
}

func (s *shapeRun) put(key, value []byte) error {
	_, err := s.control.Put(s.ctx, &pb.PutRequest{Key: key, Value: value})
	return err
}

func (s *shapeRun) largeValues() {
	sizes, first := valueSizes(), s.revision+1
	for n, size := range sizes {
		s.live(fmt.Sprint("a value of ", size, " B"), keyWatcher(sized.key(n), 1), func() error { return s.put(sized.key(n), value(n, size)) })
	}
	// A later step deletes them.
	s.catchUpLater("values of all sizes", sized.watcher(2*len(sizes), &pb.WatchCreateRequest{StartRevision: first}))
	const routes, routeBytes = 900, 2000
	s.paused("900 values of 2 kB", items.watcher(routes, &pb.WatchCreateRequest{}), func() error {
		return each(routes, 50, func(int) error { return s.put(items.key(0), value(0, routeBytes)) })
	})
}

func (s *shapeRun) ranges() {
	var requests []*pb.RangeRequest
	for n := range valueSizes() {
		requests = append(requests, &pb.RangeRequest{Key: sized.key(n)})
	}
	for _, limit := range []int64{9, 10, 11, 0} {
		requests = append(requests, &pb.RangeRequest{Key: []byte(sized), RangeEnd: sized.end(), Limit: limit})
	}
	requests = append(requests, &pb.RangeRequest{Key: []byte(sized), RangeEnd: sized.key(10), SortTarget: pb.RangeRequest_VALUE})
	s.read("ranges and range streams", requests...)
}

// read is a step. The chunks of a range stream are compared one by one.
func (s *shapeRun) read(name string, requests ...*pb.RangeRequest) {
	s.step(name, func() error {
		return s.onAll(func(n int, over transport) error {
			if over == overWebSocket {
				return nil // It posts a range, as JSON does.
			}
			for _, request := range requests {
				name := fmt.Sprintf("{%v} over %s", request, over)
				response, err := s.clients[n].Range(s.ctx, request)
				if err != nil {
					return err
				}
				s.note("the range "+name, response)
				if !over.isGRPC() {
					continue
				}
				stream, err := s.clients[n].RangeStream(s.ctx, request)
				if err != nil {
					return err
				}
				chunks := ""
				err = drain(stream, func(chunk *pb.RangeStreamResponse) {
					s.normalize(chunk)
					chunks += fmt.Sprintf("[%d keys with hash %x]", len(chunk.RangeResponse.Kvs), s.hash(chunk))
				})
				if err != nil {
					return err
				}
				s.noteText("the range stream "+name, chunks)
			}
			return nil
		})
	})
}

// manyRevisions repeats one put, so each revision is the same in every run although the writes are concurrent.
func (s *shapeRun) manyRevisions() {
	repeat := func(key []byte, count int) error {
		return each(count, 50, func(int) error { return s.put(key, value(0, 20)) })
	}
	// etcd queues 128 responses for a stream, so it does not count this watcher as behind.
	const burst = 100
	s.live("a burst", keyWatcher(others.key(0), burst), func() error { return repeat(others.key(0), burst) })
	const rounds, perRound = 3, 1100
	first := s.revision + 1
	s.watchDuring("a watcher of many revisions", busy.watcher(rounds*perRound, &pb.WatchCreateRequest{}), func() error {
		return each(rounds, 1, func(n int) error { return errors.Join(s.put(sparse.key(n), nil), repeat(busy.key(0), perRound)) })
	})
	s.catchUpLater("few changes among many", sparse.watcher(rounds, &pb.WatchCreateRequest{StartRevision: first}))
	for _, count := range countThresholds {
		s.catchUpLater(fmt.Sprint(count, " revisions"),
			busy.watcher(count, &pb.WatchCreateRequest{StartRevision: s.revision - int64(count+(count-1)/perRound) + 1}))
	}
}

func (s *shapeRun) largeRevisions() {
	const keys = 3000
	first := s.revision + 1
	s.fill(keys, 20, 0)
	s.read("many keys", items.list(), &pb.RangeRequest{Key: []byte(items), RangeEnd: items.end(), KeysOnly: true})
	s.catchUpLater("large revisions", items.watcher(2*keys, &pb.WatchCreateRequest{StartRevision: first}))
	deleteAll := func(p prefix) func() error {
		return func() error {
			_, err := s.control.DeleteRange(s.ctx, &pb.DeleteRangeRequest{Key: []byte(p), RangeEnd: p.end()})
			return err
		}
	}
	s.live("3,000 deletions", items.watcher(keys, &pb.WatchCreateRequest{PrevKv: true}), deleteAll(items))
	s.live("fragments", sized.watcher(len(valueSizes()), &pb.WatchCreateRequest{PrevKv: true, Fragment: true}), deleteAll(sized))
	for _, count := range countThresholds {
		if p := bulk + prefix(fmt.Sprint(count, "/")); count <= fillKeysPerTxn {
			s.live(fmt.Sprint(count, " puts in one revision"), p.watcher(count, &pb.WatchCreateRequest{}), func() error {
				_, err := s.control.Txn(s.ctx, p.putAll(count, 100))
				return err
			})
		}
	}
}

func (s *shapeRun) otherStreams() {
	const leases = 100
	s.putInOrder("a value for the backup", bulk, 1, 600_000)
	s.burst("grants", leases, func(n int) (proto.Message, error) {
		return s.control.LeaseGrant(s.ctx, &pb.LeaseGrantRequest{ID: leaseID(n), TTL: 3600})
	})
	s.step("keepalives and a backup", func() error {
		return s.onAll(func(n int, over transport) error {
			count := leases
			if over == overJSON || over == overJSONWithTLS {
				count = 1
			}
			err := s.keepAlive(s.clients[n], 0, 1, count, func(*pb.LeaseKeepAliveResponse) {})
			if err == nil && over != overWebSocket {
				_, err = s.backup(s.clients[n])
			}
			return err
		})
	})
}

// streamEnds lists all that a quiet watcher gets until its member has lost the leader. A WebSocket cannot require one.
func streamEnds(r *run) {
	s := newShapeRun(r)
	r.step("watchers that require a leader", func() error {
		streams := make([]pb.Watch_WatchClient, len(allTransports))
		err := s.onAll(func(n int, _ transport) (err error) {
			if streams[n], err = s.clients[n].Watch(clientv3.WithRequireLeader(r.ctx)); err != nil {
				return err
			}
			create := &pb.WatchRequest_CreateRequest{CreateRequest: &pb.WatchCreateRequest{Key: items.key(0)}}
			if err := streams[n].Send(&pb.WatchRequest{RequestUnion: create}); err != nil {
				return err
			}
			_, err = streams[n].Recv()
			return err
		})
		if err != nil {
			return err
		}
		// A write and a linearizable read on its connection give a server something to report.
		err = errors.Join(s.put(others.key(0), nil), s.onAll(func(n int, _ transport) error {
			_, err := s.clients[n].Range(r.ctx, others.list())
			return err
		}))
		if err != nil {
			return err
		}
		bringBack := r.TakeAway(r.Endpoints[1], false)
		err = s.onAll(func(n int, over transport) error {
			for over != overWebSocket {
				response, err := streams[n].Recv()
				if err != nil {
					return nil
				}
				r.traits.add(fmt.Sprintf("over %s, a watcher gets a response that it did not request", over), fmt.Sprint(response))
			}
			return nil
		})
		return errors.Join(err, bringBack())
	})
}
