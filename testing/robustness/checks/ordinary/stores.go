package ordinary

import (
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"dev.etcdj/testing/kit/link"
	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/protobuf/proto"
)

// manyVersions repeats one transaction, so each revision is the same in every run although the writes are concurrent.
func manyVersions(d *dice) func(*run) {
	versions := d.size("versions", 4000, d.byTransport(100_000, 10_000, 10_000))
	keys := d.number("keys", 1, 4)
	valueBytes := d.number("B values", 16, 500)
	return func(r *run) {
		const inFlight, reads, watched = 500, 500, 1000
		c, txn := r.clients(10, link.Unlimited), items.putAll(keys, valueBytes)
		write := func(count int) error {
			return each(count, inFlight, func(n int) error {
				_, err := c.of(n).Txn(r.ctx, txn)
				return err
			})
		}
		readFrom := func(name string, oldest int64) {
			r.burst(name, reads, func(n int) (proto.Message, error) {
				request := items.list()
				request.Revision = oldest + (r.revision-oldest)*int64(n)/reads
				return c.of(n).Range(r.ctx, request)
			})
		}
		r.step("writes", func() error { return write(versions) })
		readFrom("reads of the past", 1)
		r.step("past events", r.watchItems("a watcher of the past", watched*keys, &pb.WatchCreateRequest{StartRevision: r.revision - watched + 1, PrevKv: true}))
		middle := r.revision / 2
		r.step("writes beside a compaction", func() error {
			compacted := inBackground(func() error { return r.compact(middle) })
			return errors.Join(write(versions/10), compacted())
		})
		readFrom("reads after the compaction", middle)
		r.burst("HashKV", 1, func(n int) (proto.Message, error) { return c.of(n).HashKV(r.ctx, &pb.HashKVRequest{}) })
	}
}

func largeStore(d *dice) func(*run) {
	const valueBytes, listKeys = 500, 20_000
	keys := d.size("keys of 500 B", 50_000, d.byTransport(2_000_000, 200_000, 200_000))
	listers := d.size("paused listers", 5, 8)
	return func(r *run) {
		r.fill(keys, valueBytes, 0)
		part := func(n, parts, length int) *pb.RangeRequest {
			first := n * (keys - length) / parts
			return &pb.RangeRequest{Key: items.key(first), RangeEnd: items.key(first + length)}
		}
		paused, gate := r.pausable(overGRPC, listers)
		r.burst("the listers connect", listers, func(n int) (proto.Message, error) { return paused.of(n).Range(r.ctx, part(n, listers, 1)) })
		resume := gate.Pause()
		lists := make([]proto.Message, listers)
		listed := inBackground(func() error {
			return each(listers, listers, func(n int) (err error) {
				if n%2 == 0 {
					lists[n], err = r.rangeStream(paused.of(n), part(n, listers, listKeys))
				} else {
					lists[n], err = paused.of(n).Range(r.ctx, part(n, listers, listKeys))
				}
				return err
			})
		})
		time.Sleep(headStart)
		const smallRanges = 200
		c := r.clients(4, link.Unlimited)
		r.requests("small ranges beside paused lists", smallRanges, 20, func(n int) (proto.Message, error) {
			return c.of(n).Range(r.ctx, part(n, smallRanges, 20))
		})
		resume()
		r.step("the lists", func() error {
			if err := listed(); err != nil {
				return err
			}
			for n, list := range lists {
				r.note(fmt.Sprint("list ", n), list)
			}
			return nil
		})
		r.burst("a delete of a twentieth", 1, func(n int) (proto.Message, error) {
			return c.of(n).DeleteRange(r.ctx, &pb.DeleteRangeRequest{Key: items.key(0), RangeEnd: items.key(keys / 20)})
		})
		// On etcd, writes beside the hash of the largest store time out.
		r.burst("HashKV", 1, func(int) (proto.Message, error) { return r.control.HashKV(r.ctx, &pb.HashKVRequest{}) })
		r.besideWriters("a backup", func() (proto.Message, error) { return r.backup(r.control) })
		// etcd sleeps after each thousand revisions that it scans, so this compacts only the oldest tenth.
		r.besideWriters("a compaction", func() (proto.Message, error) { return &pb.CompactionResponse{}, r.compact(r.revision / 10) })
	}
}

// besideWriters is a step with one request, during which two clients write in a row. They delete a key that
// does not exist, which goes through the log and makes no revision.
func (r *run) besideWriters(name string, send func() (proto.Message, error)) {
	r.burst(name+" beside two writers", 1, func(int) (proto.Message, error) {
		var done atomic.Bool
		c := r.clients(2, link.Unlimited)
		written := inBackground(func() error {
			return each(len(c), len(c), func(n int) (err error) {
				for err == nil && !done.Load() {
					_, err = c.of(n).DeleteRange(r.ctx, &pb.DeleteRangeRequest{Key: others.key(n)})
				}
				return err
			})
		})
		response, err := send()
		done.Store(true)
		return response, errors.Join(err, written())
	})
}
