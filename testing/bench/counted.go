package main

import (
	"cmp"
	"context"
	"fmt"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"time"

	"dev.etcdj/testing/kit/verdict"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
)

// countedLimit ends a counted load, or a step beside it, that hangs.
const countedLimit = 10 * time.Minute

// goClients is the number of clients that load a member with many keys.
const goClients = 100

// connections are instances of etcd's Go client.
type connections []*clientv3.Client

// connect spreads the connections over the endpoints, and returns when each has served a request. A single
// client gets all endpoints, and uses them in turns.
func connect(count int, endpoints ...string) (connections, error) {
	return connectAs(clientv3.Config{}, count, endpoints...)
}

// connectAs is connect with the TLS settings and the user of config.
func connectAs(config clientv3.Config, count int, endpoints ...string) (connections, error) {
	var all connections
	for i := range count {
		config.Endpoints, config.Logger = endpoints, zap.NewNop()
		if count > 1 {
			config.Endpoints = []string{endpoints[i%len(endpoints)]}
		}
		client, err := clientv3.New(config)
		if err != nil {
			all.close()
			return nil, err
		}
		all = append(all, client)
	}
	if err := all.send(count, count, func(ctx context.Context, _ *clientv3.Client, n int) error {
		return failure(all[n].Get(ctx, "none", clientv3.WithSerializable()))
	}).firstError; err != nil {
		all.close()
		return nil, err
	}
	return all, nil
}

func (c connections) close() {
	for _, client := range c {
		client.Close()
	}
}

// failures counts failed requests.
type failures struct {
	failed     int
	firstError error
}

func (f *failures) note(err error) {
	if err != nil {
		f.merge(failures{1, err})
	}
}

func (f *failures) merge(other failures) {
	f.failed, f.firstError = f.failed+other.failed, cmp.Or(f.firstError, other.firstError)
}

func (f failures) check() verdict.Check {
	return verdict.Must("no request fails", f.failed == 0, "%d failed, the first with: %v", f.failed, f.firstError)
}

// counted is the outcome of a closed loop of requests.
type counted struct {
	failures
	requests  int
	took, p99 time.Duration
}

// numberedCall sends the request with the number n.
type numberedCall func(ctx context.Context, client *clientv3.Client, n int) error

// send is a closed loop of clients that share the connections.
func (c connections) send(requests, clients int, call numberedCall) counted {
	return c.sendWhile(func(n int, _ time.Duration) bool { return n <= requests }, clients, call)
}

// sendFor is send for a length of time. It waits for the requests that are in flight at its end.
func (c connections) sendFor(length time.Duration, clients int, call numberedCall) counted {
	return c.sendWhile(func(_ int, elapsed time.Duration) bool { return elapsed < length }, clients, call)
}

func (c connections) sendWhile(goesOn func(n int, elapsed time.Duration) bool, clients int, call numberedCall) counted {
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	// A deadline would be sent with each request, and cost the server a timer.
	defer time.AfterFunc(countedLimit, cancel).Stop()
	var next atomic.Int64
	var running sync.WaitGroup
	var lock sync.Mutex
	var latency Histogram
	result, began := counted{}, time.Now()
	for i := range clients {
		running.Go(func() {
			own, cancel := context.WithCancel(ctx)
			defer cancel()
			for n := int(next.Add(1)); goesOn(n, time.Since(began)); n = int(next.Add(1)) {
				sent := time.Now()
				err := call(own, c[i%len(c)], n-1)
				lock.Lock()
				latency.Record(time.Since(sent))
				result.requests++
				result.note(err)
				lock.Unlock()
			}
		})
	}
	running.Wait()
	result.took, result.p99 = time.Since(began), latency.Quantile(0.99)
	return result
}

// randomText is longer than the window in which a server's compression finds repetitions.
var randomText = sync.OnceValue(func() string {
	text := make([]byte, 32<<20)
	rand.NewChaCha8([32]byte{}).Read(text)
	return string(text)
})

// randomValue cannot be compressed, and costs the generator nothing.
func randomValue(n, size int) string { return randomText()[n*size%(len(randomText())-size):][:size] }

func putsBelow(prefix string, keys, size int) numberedCall {
	return func(ctx context.Context, client *clientv3.Client, n int) error {
		return failure(client.Put(ctx, fmt.Sprintf("%s%07d", prefix, n%keys), randomValue(n, size)))
	}
}

// scattered multiplies the numbers by a prime, so that consecutive requests are far apart in the key index.
func scattered(call numberedCall) numberedCall {
	return func(ctx context.Context, client *clientv3.Client, n int) error { return call(ctx, client, n*61_813) }
}

// dropHistory deletes the prefix, and waits for a compaction of all history.
func dropHistory(client *clientv3.Client, prefix string) error {
	ctx, cancel := context.WithTimeout(context.Background(), countedLimit)
	defer cancel()
	// The put makes a new revision, and a member compacts to each revision only once.
	response, err := client.Txn(ctx).Then(clientv3.OpPut("compact_rev_key", ""), clientv3.OpDelete(prefix, clientv3.WithPrefix())).Commit()
	if err != nil {
		return err
	}
	return failure(client.Compact(ctx, response.Header.Revision, clientv3.WithCompactPhysical()))
}

func failure(_ any, err error) error { return err }
