package main

import (
	"cmp"
	"context"
	"fmt"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
)

// These cases send the requests of put100 and get through etcd's own Go client. It is slower than the
// bench's generator, so a server finds fewer requests to batch and each costs more.

func goClientPuts(b *Bench) (Sample, error) {
	text := string(value(valueBytes, seeded(0)))
	return b.measureGoClients(func(ctx context.Context, kv clientv3.KV, random *rand.Rand) error {
		return failure(kv.Put(ctx, string(key("put", random.IntN(keySpace))), text))
	})
}

func goClientGets(b *Bench) (Sample, error) {
	if err := b.Fill("get", keySpace, valueBytes); err != nil {
		return Sample{}, err
	}
	return b.measureGoClients(func(ctx context.Context, kv clientv3.KV, random *rand.Rand) error {
		response, err := kv.Get(ctx, string(key("get", random.IntN(keySpace))))
		if err == nil && len(response.Kvs) != 1 {
			return fmt.Errorf("a get returned %d keys", len(response.Kvs))
		}
		return err
	})
}

const goClients = 100

// measureGoClients is MeasureLoad for a closed loop of Go clients.
func (b *Bench) measureGoClients(call func(context.Context, clientv3.KV, *rand.Rand) error) (Sample, error) {
	var running sync.WaitGroup
	defer running.Wait()
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	var completed atomic.Uint64
	var counting atomic.Bool
	samples := make([]Sample, goClients)
	var client *clientv3.Client
	for i := range samples {
		if i%clientsPerConn == 0 {
			endpoint := b.Endpoints[i/clientsPerConn%len(b.Endpoints)]
			var err error
			if client, err = clientv3.New(clientv3.Config{Endpoints: []string{endpoint}, Logger: zap.NewNop()}); err != nil {
				return Sample{}, err
			}
			defer client.Close()
		}
		kv, random, s := client.KV, seeded(i), &samples[i]
		running.Go(func() {
			for ctx.Err() == nil {
				since := time.Now()
				err := call(ctx, kv, random)
				completed.Add(1)
				if err != nil && ctx.Err() == nil {
					s.Errors, s.Failure = s.Errors+1, cmp.Or(s.Failure, err)
				} else if err == nil && counting.Load() {
					s.Latency.Record(time.Since(since))
				}
			}
		})
	}
	if err := b.settle(completed.Load, b.Warmup); err != nil {
		return Sample{}, err
	}
	meter, err := b.StartMeter()
	if err != nil {
		return Sample{}, err
	}
	counting.Store(true)
	time.Sleep(b.Seconds)
	counting.Store(false)
	cancel()
	sum, err := meter.Stop()
	if err != nil {
		return sum, err
	}
	running.Wait()
	for i := range samples {
		sum.Latency.Merge(&samples[i].Latency)
		sum.Errors, sum.Failure = sum.Errors+samples[i].Errors, cmp.Or(sum.Failure, samples[i].Failure)
	}
	sum.Ops = sum.Latency.total
	return sum, nil
}
