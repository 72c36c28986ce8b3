package ordinary

import (
	"errors"
	"fmt"
	"time"

	"dev.etcdj/testing/kit/link"
	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/protobuf/proto"
)

func largeValues(d *dice) func(*run) {
	count := d.size("clients", 16, d.byTransport(64, 24, 24))
	valueBytes := 1000 * d.size("KB values", 300, d.byTransport(1500, 1000, 1000))
	prevKV := d.option("prev_kv")
	fragment := d.option("fragment")
	return func(r *run) {
		c := r.clients(count, link.Unlimited)
		events := r.watchItems("a watcher", 3*count, &pb.WatchCreateRequest{PrevKv: prevKV, Fragment: fragment})
		r.unordered()
		for version, name := range []string{"puts", "overwrites"} {
			r.burst(name, count, func(n int) (proto.Message, error) {
				return c.of(n).Put(r.ctx, &pb.PutRequest{Key: items.key(n), Value: value(version*count+n, valueBytes), PrevKv: prevKV})
			})
		}
		r.burst("gets", count, func(n int) (proto.Message, error) { return c.of(n).Range(r.ctx, &pb.RangeRequest{Key: items.key(n)}) })
		r.burst("a list", 1, func(n int) (proto.Message, error) { return c.of(n).Range(r.ctx, items.list()) })
		r.burst("a prefix delete", 1, func(n int) (proto.Message, error) {
			return c.of(n).DeleteRange(r.ctx, &pb.DeleteRangeRequest{Key: []byte(items), RangeEnd: items.end(), PrevKv: prevKV})
		})
		r.step("events", events)
	}
}

const fastestLinkMbits = 50

// headStart lets slow or paused clients take hold of whatever they can.
const headStart = time.Second

func slowReaders(d *dice) func(*run) {
	const valueBytes = 10_000
	listers := d.size("listers", 2, 6)
	var mbits, kilobytes int
	switch {
	case !d.largest:
		// A list takes 3 to 8 s.
		mbits = d.number("Mbit/s", 1, fastestLinkMbits)
		kilobytes = d.number("KB", 375*mbits, 1000*mbits)
	case d.transport == overGRPC:
		mbits, kilobytes = d.number("Mbit/s", 12, 12), d.number("KB", 20_000, 20_000)
	default:
		mbits, kilobytes = d.number("Mbit/s", 1, 1), d.number("KB", 1000, 1000)
	}
	keys := kilobytes * 1000 / valueBytes
	return func(r *run) {
		watch := func(name string, revision int64) func() error {
			return r.watch(name, r.clients(1, mbits), 1, func(int) *watcher { return items.watcher(keys, &pb.WatchCreateRequest{StartRevision: revision}) })
		}
		live := watch("a slow watcher", 0)
		r.fill(keys, valueBytes, 0)
		past := watch("a slow watcher of the past", r.firstRevision)
		responses := make([]proto.Message, listers+2)
		read := inBackground(func() error {
			return each(len(responses), len(responses), func(n int) (err error) {
				switch n {
				case listers:
					responses[n], err = r.rangeStream(r.connect(overGRPC, r.Endpoints[0], mbits), items.list())
				case listers + 1:
					// The file is larger than its values.
					responses[n], err = r.backup(r.connect(r.transport, r.Endpoints[0], min(2*mbits, fastestLinkMbits)))
				default:
					responses[n], err = r.connect(r.transport, r.Endpoints[0], mbits).Range(r.ctx, items.list())
				}
				return err
			})
		})
		time.Sleep(headStart)
		r.burst("a fast client's list", 1, func(int) (proto.Message, error) { return r.control.Range(r.ctx, items.list()) })
		r.step("the slow reads", func() error {
			if err := read(); err != nil {
				return err
			}
			for n, response := range responses {
				r.note(fmt.Sprint("reader ", n), response)
			}
			return errors.Join(live(), past())
		})
	}
}

// followerAway writes fewer than the 5,000 entries that etcd keeps for a follower.
func followerAway(d *dice) func(*run) {
	megabytes := d.size("MB", 5, d.byTransport(40, 20, 20))
	count := d.number("puts", 100, 4000)
	kill := d.option("killed")
	return func(r *run) {
		const writers = 8
		c := r.clients(writers, link.Unlimited)
		follower := r.Endpoints[1]
		bringBack := r.TakeAway(follower, kill)
		r.unordered()
		r.requests("puts", count, writers, func(n int) (proto.Message, error) {
			return c.of(n).Put(r.ctx, &pb.PutRequest{Key: items.key(n), Value: value(n, megabytes*1_000_000/count)})
		})
		// After an election timeout, the leader counts the follower as inactive.
		time.Sleep(2 * time.Second)
		r.step("the follower catches up", func() error {
			if err := bringBack(); err != nil {
				return err
			}
			snapshots, err := r.SnapshotsReceived(follower)
			r.noteText("the number of snapshots", fmt.Sprint(snapshots))
			return err
		})
		reader := r.connect(r.transport, follower, link.Unlimited)
		const pageKeys = 20
		r.requests("pages from the follower", count/pageKeys+1, 1, func(n int) (proto.Message, error) {
			return reader.Range(r.ctx, &pb.RangeRequest{Key: items.key(n * pageKeys), RangeEnd: items.end(), Limit: pageKeys})
		})
		r.step("events from the follower", r.watch("a watcher", clients{reader}, 1, func(int) *watcher {
			return &watcher{expected: pageKeys, request: &pb.WatchCreateRequest{Key: items.key(0), RangeEnd: items.key(pageKeys), StartRevision: r.firstRevision}}
		}))
	}
}
