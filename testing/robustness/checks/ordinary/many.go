package ordinary

import (
	"context"
	"errors"
	"fmt"
	"time"

	"dev.etcdj/testing/kit/link"
	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/protobuf/proto"
)

func manyWatchers(d *dice) func(*run) {
	count := d.size("watchers", d.byTransport(10_000, 300, 5000), d.byTransport(100_000, 3000, 50_000))
	keys := d.number("keys", 1, count)
	clientCount := d.number("clients", 1, 100)
	valueBytes := d.number("B values", 16, 1000)
	ranges := d.option("ranges")
	return func(r *run) {
		c := r.clients(clientCount, link.Unlimited)
		from := func(revision int64) func(int) *watcher {
			return func(n int) *watcher {
				w := keyWatcher(items.key(n%keys), 1)
				w.request.StartRevision = revision
				if ranges {
					w.request.RangeEnd = items.key(n%keys + 1)
				}
				return w
			}
		}
		events := r.watch("the watchers", c, count, from(0))
		next := r.watchItems("the next client's watcher", keys, &pb.WatchCreateRequest{})
		r.fill(keys, valueBytes, 0)
		r.step("events", func() error { return errors.Join(events(), next()) })
		r.step("past events", r.watch("watchers of the past", c, count/20, from(r.firstRevision)))
	}
}

const (
	// longTTL outlasts a run.
	longTTL = 3600
	// shortTTL leaves time for a keepalive on a busy machine.
	shortTTL = 4
)

func (r *run) grant(c clients, count, inFlight int, ttl int64) {
	r.requests("grants", count, inFlight, func(n int) (proto.Message, error) {
		return c.of(n).LeaseGrant(r.ctx, &pb.LeaseGrantRequest{ID: leaseID(n), TTL: ttl})
	})
}

// keepAlive renews every stride-th lease from first on, on one stream.
func (r *run) keepAlive(c *client, first, stride, count int, take func(*pb.LeaseKeepAliveResponse)) error {
	ctx, cancel := context.WithCancel(r.ctx)
	defer cancel()
	stream, err := c.LeaseKeepAlive(ctx)
	if err != nil {
		return err
	}
	go func() {
		for n := first; n < count; n += stride {
			if stream.Send(&pb.LeaseKeepAliveRequest{ID: leaseID(n)}) != nil {
				return // Recv reports the cause.
			}
		}
	}()
	for n := first; n < count; n += stride {
		response, err := stream.Recv()
		if err != nil {
			return err
		}
		if response.TTL <= 0 {
			return fmt.Errorf("lease %d has expired", response.ID)
		}
		take(response)
	}
	return nil
}

func manyLeases(d *dice) func(*run) {
	count := d.size("leases", 1000, d.byTransport(50_000, 5000, 5000))
	inFlight := d.size("in flight", 100, d.byTransport(4000, 1000, 1000))
	clientCount := d.number("clients", 1, 50)
	return func(r *run) {
		c := r.clients(clientCount, link.Unlimited)
		r.grant(c, count, inFlight, longTTL)
		r.fill(count, 100, count)
		events := r.watchItems("a watcher", count, &pb.WatchCreateRequest{PrevKv: true})
		r.step("keepalives", func() error {
			streams := r.streamsFor(count, c)
			return each(streams, inFlight, func(i int) error {
				return r.keepAlive(c.of(i), i, streams, count, func(response *pb.LeaseKeepAliveResponse) {
					r.note(fmt.Sprint("lease ", response.ID), response)
				})
			})
		})
		r.burst("times to live", inFlight, func(n int) (proto.Message, error) {
			return c.of(n).LeaseTimeToLive(r.ctx, &pb.LeaseTimeToLiveRequest{ID: leaseID(n), Keys: true})
		})
		r.burst("lists of leases", 10, func(n int) (proto.Message, error) { return c.of(n).LeaseLeases(r.ctx, &pb.LeaseLeasesRequest{}) })
		r.unordered()
		r.requests("revocations", count, inFlight, func(n int) (proto.Message, error) {
			return c.of(n).LeaseRevoke(r.ctx, &pb.LeaseRevokeRequest{ID: leaseID(n)})
		})
		r.step("events", events)
	}
}

// manyConnections has clients that each register under a lease, and watch another one's key.
func manyConnections(d *dice) func(*run) {
	count := d.size("clients", 300, d.byTransport(4000, 2000, 2000))
	valueBytes := d.number("B values", 100, 10_000)
	return func(r *run) {
		var c clients
		r.step("connect", func() error {
			c = r.clients(count, link.Unlimited)
			return nil
		})
		r.grant(c, count, count, longTTL)
		events := r.watch("the watchers", c, count, func(n int) *watcher { return keyWatcher(items.key((n+1)%count), 1) })
		r.unordered()
		r.burst("puts", count, func(n int) (proto.Message, error) {
			return c.of(n).Put(r.ctx, &pb.PutRequest{Key: items.key(n), Value: value(n, valueBytes), Lease: leaseID(n)})
		})
		r.burst("gets", count, func(n int) (proto.Message, error) { return c.of(n).Range(r.ctx, &pb.RangeRequest{Key: items.key(n)}) })
		r.step("events", events)
	}
}

// deletion has the keys that are deleted at once, and their watchers.
type deletion struct {
	keys, valueBytes, keyWatchers, clients int
	prevKV, fragment                       bool
}

func drawDeletion(d *dice) deletion {
	return deletion{
		keys:        d.size("keys", 25_000, d.byTransport(1_000_000, 170_000, 170_000)),
		valueBytes:  d.number("B values", 1, 100),
		keyWatchers: d.size("key watchers", 500, d.byTransport(3000, 2000, 3000)),
		clients:     d.number("clients", 1, 20),
		prevKV:      d.option("prev_kv"),
		fragment:    d.option("fragment"),
	}
}

// partKeys bounds the range of a watcher that may ask for fragments. etcd's time for them is quadratic in their events.
const partKeys = 5000

func (d deletion) watch(r *run) (await func() error) {
	c := r.clients(d.clients, link.Unlimited)
	single := r.watch("the key watchers", c, d.keyWatchers, func(n int) *watcher {
		w := keyWatcher(items.key(n*(d.keys/d.keyWatchers)), 1)
		w.request.PrevKv = d.prevKV
		return w
	})
	parts := r.watch("the range watchers", c, 4, func(n int) *watcher {
		return &watcher{expected: partKeys, request: &pb.WatchCreateRequest{
			Key: items.key(n * partKeys), RangeEnd: items.key((n + 1) * partKeys), PrevKv: d.prevKV, Fragment: d.fragment}}
	})
	whole := r.watchItems("the prefix watcher", d.keys, &pb.WatchCreateRequest{})
	return func() error { return errors.Join(single(), parts(), whole()) }
}

func prefixDelete(d *dice) func(*run) {
	deletion := drawDeletion(d)
	return func(r *run) {
		r.fill(deletion.keys, deletion.valueBytes, 0)
		events := deletion.watch(r)
		r.step("the delete and its events", func() error {
			response, err := r.connect(r.transport, r.Endpoints[0], link.Unlimited).DeleteRange(r.ctx, &pb.DeleteRangeRequest{Key: []byte(items), RangeEnd: items.end()})
			if err := r.noteLongWrite(response, err); err != nil {
				return err
			}
			return events()
		})
	}
}

func expiry(d *dice) func(*run) {
	deletion := drawDeletion(d)
	leases := 1
	if !d.largest {
		leases = d.number("leases", 1, 1000)
	}
	return func(r *run) {
		r.grant(clients{r.control}, leases, leases, shortTTL)
		holding, release := context.WithCancel(r.ctx)
		go func() {
			holder := r.connectBy(link.Link{}, overGRPC, r.Endpoints[0])
			for ; holding.Err() == nil; time.Sleep(500 * time.Millisecond) {
				if err := r.keepAlive(holder, 0, 1, leases, func(*pb.LeaseKeepAliveResponse) {}); err != nil {
					r.fail(fmt.Errorf("keepalive: %w", err))
				}
			}
		}()
		r.fill(deletion.keys, deletion.valueBytes, leases)
		events := deletion.watch(r)
		r.unordered()
		release()
		r.step("the expiry and its events", events)
	}
}
