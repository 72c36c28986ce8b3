package replay

import (
	"context"
	"fmt"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"golang.org/x/sync/errgroup"
)

// A transaction of the fill stays below etcd's default limits of 128 operations and 1.5 MiB.
const (
	fillOps      = 125
	fillBytes    = 1_000_000
	fillParallel = 8
	fillAttempts = 50
)

// One lease serves events for a minute or for 1,000 keys, as in kube-apiserver.
const (
	keysPerLease = 1000
	leaseReuse   = time.Minute
)

// fill stores what the cluster holds when the load begins.
func (r *run) fill(ctx context.Context) error {
	filling, ctx := errgroup.WithContext(ctx)
	filling.SetLimit(fillParallel)
	client := r.servers[0].clients[pods]
	store := func(objects []*object, version int, lease clientv3.LeaseID) {
		for len(objects) > 0 && ctx.Err() == nil {
			count, size := 0, 0
			for count < min(fillOps, len(objects)) && size < fillBytes {
				size += objects[count].source.Versions[version].Size()
				count++
			}
			batch := objects[:count]
			objects = objects[count:]
			filling.Go(func() error { return r.putAll(ctx, client, batch, version, size, lease) })
		}
	}
	for k, count := range [watchedKinds]int{r.Size.Pods, r.Size.Nodes, r.Size.Nodes} {
		r.objects[k] = r.newObjects(kind(k), 0, count)
	}
	if r.Form != PrevKV {
		r.objects[leases] = append(r.objects[leases], r.newLeaderLeases()...)
	}
	store(r.objects[pods], runningPod, clientv3.NoLease)
	store(r.objects[nodes], 0, clientv3.NoLease)
	store(r.objects[leases], 0, clientv3.NoLease)

	// Events that expire soonest are stored last. During the load they expire as fast as new ones come.
	var err error
	for left := r.Size.Events; left > 0 && err == nil; left -= keysPerLease {
		var lease *clientv3.LeaseGrantResponse
		if lease, err = client.Grant(ctx, 10+int64(float64(left)/r.Size.EventRate)); err == nil {
			store(r.newObjects(events, r.Size.Events-left, min(left, keysPerLease)), 0, lease.ID)
		}
	}
	if failed := filling.Wait(); failed != nil {
		err = failed
	}
	if err != nil {
		return fmt.Errorf("cannot fill the store: %w", err)
	}
	for k, objects := range r.objects {
		for _, o := range objects {
			r.ledgers[k].initial.add(o.keyHash(), o.stored)
		}
	}
	return nil
}

func (r *run) newObjects(k kind, first, count int) []*object {
	objects := make([]*object, count)
	for i := range objects {
		objects[i] = newObject(r.Corpus, k, uint64(first+i))
	}
	return objects
}

// putAll puts the objects in one transaction, and sends it again after a temporary error. An
// attempt that has timed out may be applied later, so a compare lets only one attempt write.
func (r *run) putAll(ctx context.Context, client *clientv3.Client, objects []*object, version, size int, lease clientv3.LeaseID) error {
	values := make([]byte, 0, size+8)
	puts := make([]clientv3.Op, len(objects))
	for i, o := range objects {
		from := len(values)
		values = o.appendValue(values, version, 0)
		o.stored.checksum = checksum(values[from:])
		puts[i] = clientv3.OpPut(o.key, "", clientv3.WithLease(lease))
		puts[i].WithValueBytes(values[from:])
	}
	first := objects[0]
	unchanged := clientv3.Compare(clientv3.ModRevision(first.key), "=", first.stored.revision)
	for attempt := 1; ; attempt++ {
		response, err := client.Txn(ctx).If(unchanged).Then(puts...).Else(clientv3.OpGet(first.key)).Commit()
		if err == nil {
			revision := response.Header.Revision
			if !response.Succeeded {
				found := response.Responses[0].GetResponseRange().GetKvs()
				if attempt == 1 || len(found) == 0 {
					return fmt.Errorf("somebody else has written %s", first.key)
				}
				revision = found[0].ModRevision
			}
			for _, o := range objects {
				o.stored.revision = revision
			}
			return nil
		}
		if !isTemporary(err) || attempt == fillAttempts || !sleep(ctx, 200*time.Millisecond) {
			return err
		}
		r.fillRetries.Add(1)
	}
}
