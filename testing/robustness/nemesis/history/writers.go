package history

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
)

// refusals are the texts of the errors that promise that nothing happened. "database space
// exceeded" is not among them: a write that crosses the quota is applied and gets it (KV-122).
var refusals = []string{
	"etcdserver: too many requests",
	"etcdserver: no leader",
	"raft proposal dropped",
	"there is no connection available",
	"etcdserver: requested lease not found",
	"etcdserver: rpc not supported for learner",
}

// startWriters gives each client a reader and a writer, so a member whose writes hang is still
// asked to read.
func (r *Recorder) startWriters() {
	period := time.Duration(float64(2*len(r.clients)) / r.config.Rate * float64(time.Second))
	for _, client := range r.clients {
		for _, next := range []func(*worker, int) operation{(*worker).nextRead, (*worker).nextWrite} {
			w := &worker{recorder: r, client: client, random: r.newRandom(), known: map[string]int64{}}
			r.writers.Go(func() { w.run(period, next) })
		}
	}
}

type worker struct {
	recorder *Recorder
	client   namedClient
	random   *rand.Rand
	// known has the last mod revision that this worker saw of each register.
	known map[string]int64
}

// run sends one request a period. At a low rate, independent requests would hardly ever overlap.
// So all workers wake at nearly the same time, and they use the same group for eight periods.
func (w *worker) run(period time.Duration, next func(*worker, int) operation) {
	r := w.recorder
	for sleep(r.writing, period-time.Since(r.began)%period+between(w.random, 0, period/25)) {
		o := next(w, int(time.Since(r.began)/period/8%groups))
		o = r.send(w.client, o, w.timeout())
		w.learn(o)
	}
}

// timeout is sometimes so short that the client cancels a request in flight.
func (w *worker) timeout() time.Duration {
	switch n := w.random.IntN(20); {
	case n == 0:
		return between(w.random, time.Millisecond, 10*time.Millisecond)
	case n < 6:
		return requestTimeout
	default:
		return 2 * time.Second
	}
}

func (w *worker) nextRead(group int) operation {
	if w.random.IntN(2) == 0 {
		return operation{Kind: kindRange, Key: groupPrefix(group)}
	}
	return operation{Kind: kindGet, Key: registerKey(group, w.random.IntN(keysPerGroup))}
}

func (w *worker) nextWrite(group int) operation {
	order := w.random.Perm(keysPerGroup)
	key, second, third := registerKey(group, order[0]), registerKey(group, order[1]), registerKey(group, order[2])
	value := w.recorder.newValue()
	switch n := w.random.IntN(10); {
	case n == 0:
		key = ledgerPrefix + value
		return operation{Kind: kindPut, Key: key, Puts: []string{key}, Value: value}
	case n == 1:
		return operation{Kind: kindDelete, Key: key, Delete: key}
	case n < 4:
		return operation{Kind: kindPut, Key: key, Puts: []string{key}, Value: value}
	case n < 7:
		return operation{Kind: kindSwap, Key: key, Expected: w.known[key], Puts: []string{key, second}, Value: value}
	default:
		return operation{Kind: kindSwap, Key: key, Expected: w.known[key], Puts: []string{second, key}, Value: value, Delete: third}
	}
}

func (w *worker) learn(o operation) {
	if o.Kind != kindSwap || o.Outcome != acknowledged {
		return
	}
	if o.Wrote {
		for _, key := range o.Puts {
			w.known[key] = o.Revision
		}
		delete(w.known, o.Delete)
		return
	}
	delete(w.known, o.Key)
	for _, kv := range o.Read {
		w.known[kv.Key] = kv.Mod
	}
}

// ReadAfterWriteElsewhere writes a register through the other members, and then sends reads of it to the
// member at the position. It does not wait for their responses. It returns false if no write succeeded.
func (r *Recorder) ReadAfterWriteElsewhere(ctx context.Context, position int) bool {
	key, members := registerKey(0, 0), len(r.config.Endpoints)
	for turn := 0; sleep(ctx, retryInterval); turn++ {
		other := r.clients[(position+1+turn%(members-1))%members]
		if !r.send(other, operation{Kind: kindPut, Key: key, Puts: []string{key}, Value: r.newValue()}, time.Second).Wrote {
			continue
		}
		for _, read := range slices.Repeat([]operation{{Kind: kindGet, Key: key}, {Kind: kindRange, Key: groupOf(key)}}, 4) {
			r.writers.Go(func() { r.send(r.clients[position%members], read, requestTimeout) })
		}
		// The reads reach the member's socket meanwhile.
		time.Sleep(retryInterval)
		return true
	}
	return false
}

func (r *Recorder) newValue() string { return fmt.Sprintf("v%d", r.values.Add(1)) }

// send performs and records o. A kindGuarded operation needs its guard.
func (r *Recorder) send(client namedClient, o operation, timeout time.Duration, guard ...clientv3.Cmp) operation {
	r.sending.RLock()
	defer r.sending.RUnlock()
	o = r.perform(client, o, timeout, guard...)
	r.update(func(record *record) { record.Operations = append(record.Operations, o) })
	return o
}

// perform returns o with its outcome.
func (r *Recorder) perform(client namedClient, o operation, timeout time.Duration, guard ...clientv3.Cmp) operation {
	ctx, cancel := context.WithTimeout(r.writing, timeout)
	defer cancel()
	o.Client, o.Call = client.name, now()
	response, err := client.Do(ctx, o.request(guard))
	o.Return = now()
	if err == nil {
		o.takeResponse(response)
	} else {
		o.Outcome, o.Error = unknown, rpctypes.ErrorDesc(err)
		if slices.Contains(refusals, o.Error) {
			o.Outcome = refused
		}
	}
	return o
}

func (o *operation) request(guard []clientv3.Cmp) clientv3.Op {
	var writes []clientv3.Op
	for _, key := range o.Puts {
		writes = append(writes, clientv3.OpPut(key, o.Value, clientv3.WithLease(clientv3.LeaseID(o.Lease))))
	}
	if o.Delete != "" {
		writes = append(writes, clientv3.OpDelete(o.Delete))
	}
	switch {
	case o.Kind == kindGet:
		return clientv3.OpGet(o.Key)
	case o.Kind == kindRange:
		return clientv3.OpGet(o.Key, clientv3.WithPrefix())
	case o.Kind == kindSwap:
		return clientv3.OpTxn(
			[]clientv3.Cmp{clientv3.Compare(clientv3.ModRevision(o.Key), "=", o.Expected)},
			writes,
			[]clientv3.Op{clientv3.OpGet(groupOf(o.Key), clientv3.WithPrefix())})
	case o.Kind == kindGuarded || len(writes) > 1:
		return clientv3.OpTxn(guard, writes, nil)
	default:
		return writes[0]
	}
}

func (o *operation) takeResponse(response clientv3.OpResponse) {
	o.Outcome = acknowledged
	switch {
	case response.Get() != nil:
		o.Revision, o.Read = response.Get().Header.Revision, toKeyValues(response.Get().Kvs)
	case response.Put() != nil:
		o.Revision, o.Wrote = response.Put().Header.Revision, true
	case response.Del() != nil:
		o.Revision, o.Deleted = response.Del().Header.Revision, response.Del().Deleted > 0
		o.Wrote = o.Deleted
	default:
		o.Revision, o.Wrote = response.Txn().Header.Revision, response.Txn().Succeeded
		for _, part := range response.Txn().Responses {
			o.Read = append(o.Read, toKeyValues(part.GetResponseRange().GetKvs())...)
			o.Deleted = o.Deleted || part.GetResponseDeleteRange().GetDeleted() > 0
		}
	}
}
