package ordinary

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"dev.etcdj/testing/kit/link"
	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	clientv3 "go.etcd.io/etcd/client/v3"
	"google.golang.org/protobuf/proto"
)

const others prefix = "/app/others/"

// putInOrder is a step in which each put is a revision of its own.
func (r *run) putInOrder(name string, p prefix, count, valueBytes int) {
	r.requests(name, count, 1, func(n int) (proto.Message, error) {
		return r.control.Put(r.ctx, &pb.PutRequest{Key: p.key(n), Value: value(n, valueBytes)})
	})
}

// pausable returns clients that share a gate of their own.
func (r *run) pausable(over transport, count int) (all clients, g *link.Gate) {
	l := r.link
	l.Gate = &link.Gate{}
	for range count {
		all = append(all, r.connectBy(l, over, r.Endpoints[0]))
	}
	return all, l.Gate
}

// pausedWatchers are due fewer than the 128 responses that etcd queues for a stream, so no compaction may cancel them.
func pausedWatchers(d *dice) func(*run) {
	count := d.size("watchers", 1, 5)
	events := d.size("events", 30, 100)
	valueBytes := 1000 * d.number("KB values", 10, 30)
	otherPuts := 10 * d.size("MB of other keys", 4, 10)
	pause := time.Duration(d.size("s pause", 1, 10)) * time.Second
	return func(r *run) {
		c, gate := r.pausable(r.transport, count)
		await := r.watch("the watchers", c, count, func(int) *watcher { return items.watcher(events+1, &pb.WatchCreateRequest{}) })
		resume, began := gate.Pause(), time.Now()
		r.putInOrder("their keys", items, events, valueBytes)
		r.putInOrder("other keys", others, otherPuts, 100_000)
		time.Sleep(pause - time.Since(began))
		r.step("a compaction", func() error { return r.compact(r.revision) })
		resume()
		r.putInOrder("a put after the pause", items, 1, valueBytes)
		r.step("events", await)
	}
}

// frozenWatchers resume only when a healthy client has been served.
func frozenWatchers(d *dice) func(*run) {
	count := d.size("watchers", 50, d.byTransport(400, 200, 200))
	valueBytes := 1000 * d.size("KB value", 100, 400)
	return func(r *run) {
		const healthyEvents = 3
		c, gate := r.pausable(r.transport, count)
		frozen := r.watch("the watchers", c, count, func(int) *watcher { return keyWatcher(others.key(0), 1) })
		healthy := r.watchItems("a healthy watcher", healthyEvents, &pb.WatchCreateRequest{})
		resume := gate.Pause()
		r.putInOrder("the frozen watchers' key", others, 1, valueBytes)
		time.Sleep(headStart)
		r.putInOrder("other keys", items, healthyEvents, 20_000)
		r.step("the healthy watcher's events", healthy)
		r.burst("a list", 1, func(int) (proto.Message, error) { return r.control.Range(r.ctx, others.list()) })
		resume()
		r.step("the frozen watchers' events", frozen)
	}
}

// distantRoundTrip is long enough to be told from the time that a member works on a request.
const distantRoundTrip = 200 * time.Millisecond

// distantClient repeats each request until the windows of HTTP/2 have grown, and keeps the fastest.
func distantClient(d *dice) func(*run) {
	valueBytes := 1000 * d.number("KB values", 70, 300)
	d.drawn = append(d.drawn, fmt.Sprint(distantRoundTrip.Milliseconds(), " ms to clients"))
	return func(r *run) {
		c := r.connectBy(link.Link{RoundTrip: distantRoundTrip}, r.transport, r.Endpoints[0])
		repeat := func(name string, send request) {
			var times []time.Duration
			r.requests(name, 8, 1, func(n int) (proto.Message, error) {
				began := time.Now()
				response, err := send(n)
				times = append(times, time.Since(began))
				r.current.fastest = slices.Min(times)
				return response, err
			})
		}
		repeat("puts", func(n int) (proto.Message, error) {
			return c.Put(r.ctx, &pb.PutRequest{Key: items.key(n), Value: value(n, valueBytes)})
		})
		repeat("gets", func(n int) (proto.Message, error) { return c.Range(r.ctx, &pb.RangeRequest{Key: items.key(n)}) })
	}
}

// slowUploads never pause. Their link becomes fast after a while, which keeps the run short.
func slowUploads(d *dice) func(*run) {
	count := d.size("puts of 1 MB", 5, 30)
	mbits := d.number("Mbit/s", 1, 2)
	slowFor := time.Duration(d.size("s", 3, 40)) * time.Second
	return func(r *run) {
		l := r.link
		l.UpMbits, l.SlowUntil = mbits, time.Now().Add(slowFor)
		c := r.connectBy(l, r.transport, r.Endpoints[0])
		r.unordered()
		r.burst("the uploads", count, func(n int) (proto.Message, error) {
			// Puts that start together would take turns on the link. These wait behind each other's bytes.
			time.Sleep(time.Duration(n) * 100 * time.Millisecond)
			return c.Put(r.ctx, &pb.PutRequest{Key: items.key(n), Value: value(n, 1_000_000)})
		})
		// A list would raise etcd's peak, and with it the limit under which etcd-j takes the uploads.
		r.requests("gets", count, 1, func(n int) (proto.Message, error) { return r.control.Range(r.ctx, &pb.RangeRequest{Key: items.key(n)}) })
	}
}

// renewals has clients that register keys under leases, on members that have just started. etcd's Go
// client renews the leases for longer than their TTL, so the keepalives use gRPC.
func renewals(d *dice) func(*run) {
	const leasesEach, ttl = 20, 10
	count := d.size("clients", 20, 100)
	renewFor := time.Duration(d.size("s", ttl+2, 30)) * time.Second
	return func(r *run) {
		var lost atomic.Int64
		register := func(i int) error {
			endpoint := r.Endpoints[i%len(r.Endpoints)]
			c := r.connect(r.transport, endpoint, link.Unlimited)
			renewer := c
			if r.transport != overGRPC {
				renewer = r.connect(overGRPC, endpoint, link.Unlimited)
			}
			lessor := clientv3.NewLeaseFromLeaseClient(renewer, clientv3.NewCtxClient(r.ctx), ttl*time.Second)
			context.AfterFunc(r.ctx, func() { lessor.Close() })
			for n := i * leasesEach; n < (i+1)*leasesEach; n++ {
				if _, err := c.LeaseGrant(r.ctx, &pb.LeaseGrantRequest{ID: leaseID(n), TTL: ttl}); err != nil {
					return err
				}
				responses, err := lessor.KeepAlive(r.ctx, clientv3.LeaseID(leaseID(n)))
				if err != nil {
					return err
				}
				go func() {
					for range responses {
					}
					lost.Add(1)
				}()
				if _, err := c.Put(r.ctx, &pb.PutRequest{Key: items.key(n), Lease: leaseID(n)}); err != nil {
					return err
				}
			}
			return nil
		}
		r.unordered()
		r.step("registrations and renewals", func() error {
			began := time.Now()
			err := each(count, count, register)
			time.Sleep(renewFor - time.Since(began))
			if n := lost.Load(); n > 0 {
				return errors.Join(fmt.Errorf("%d renewed leases were lost", n), err)
			}
			return err
		})
		r.burst("a list", 1, func(int) (proto.Message, error) { return r.control.Range(r.ctx, items.list()) })
	}
}
