package neighbour

import (
	"context"
	"errors"
	"fmt"
	"io"

	"dev.etcdj/testing/kit/replay/corpus"
	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	clientv3 "go.etcd.io/etcd/client/v3"
)

const (
	reportsPrefix = "/registry/example.org/reports/"
	largePrefix   = "/other/large/"
	listedPrefix  = "/other/listed/"
	fanOutPrefix  = "/other/fan-out/"
)

// Kinds are all neighbours.
var Kinds = []Kind{
	{Name: "runaway", About: "1,200 writers of 10 KB in one namespace", Prefix: reportsPrefix, Runaway: true,
		connections: 3, prepare: writers(reportsPrefix, 1200, 1, false)},
	{Name: "runaway-wide", About: "the same in 1,000 namespaces", Prefix: reportsPrefix, Runaway: true,
		connections: 3, prepare: writers(reportsPrefix, 1200, 1000, false)},
	{Name: "runaway-shared", About: "the same in one namespace, on the API servers' own connections", Prefix: reportsPrefix, Runaway: true,
		Shared: true, prepare: writers(reportsPrefix, 1200, 1, false)},
	{Name: "large-values", About: "64 writers of 50 KB", Prefix: largePrefix,
		connections: 4, prepare: writers(largePrefix, 64, 1, true)},
	{Name: "lister", About: "20 clients that list 100 MB in a loop", Bulk: true,
		connections: listers, prepare: lister},
	{Name: "fan-out", About: "10,000 watchers of one key, which one client writes as fast as it can", Prefix: fanOutPrefix,
		connections: 1 + fanOutStreams, prepare: fanOut},
	{Name: "backup", About: "snapshots in a loop", Bulk: true,
		connections: 1, prepare: backup},
}

// Named returns the neighbour with this name.
func Named(name string) (Kind, error) {
	for _, k := range Kinds {
		if k.Name == name {
			return k, nil
		}
	}
	return Kind{}, fmt.Errorf("there is no neighbour %q; --help lists them", name)
}

// appendPod appends a running pod, which stands for any object of its size.
func appendPod(buffer []byte, c *corpus.Corpus, number int, write uint64) []byte {
	const running = 4
	return c.Pods[number%len(c.Pods)].Versions[running].Append(buffer, corpus.Copy{Number: uint64(number), Write: write})
}

// writers each put a key of their own, so the history grows and the live data does not.
func writers(prefix string, count, namespaces int, fat bool) func(context.Context, *Load) ([]loop, error) {
	return func(_ context.Context, l *Load) (loops []loop, err error) {
		values, err := corpus.Load()
		if err != nil {
			return nil, err
		}
		if fat {
			values = values.Fat()
		}
		for n := range scaled(count, l.percent) {
			put := clientv3.OpPut(fmt.Sprintf("%s%s/report-%04d", prefix, corpus.Namespace(uint64(n%namespaces)), n), "")
			var value []byte
			var writes uint64
			loops = append(loops, func(ctx context.Context) error {
				writes++
				value = appendPod(value[:0], values, n, writes)
				put.WithValueBytes(value)
				_, err := l.client(n).Do(ctx, put)
				return err
			})
		}
		return loops, nil
	}
}

const (
	listers    = 20
	listedKeys = 10_000
	keysPerTxn = 100
)

// lister stores its keys if they are missing, and leaves them for the next round.
func lister(ctx context.Context, l *Load) (loops []loop, err error) {
	stored, err := l.client(0).Get(ctx, listedPrefix, clientv3.WithPrefix(), clientv3.WithCountOnly())
	if err != nil {
		return nil, err
	}
	values, err := corpus.Load()
	if err != nil {
		return nil, err
	}
	for n, keys := int(stored.Count), scaled(listedKeys, l.percent); n < keys; {
		var puts []clientv3.Op
		for ; n < keys && len(puts) < keysPerTxn; n++ {
			puts = append(puts, clientv3.OpPut(fmt.Sprintf("%s%05d", listedPrefix, n), string(appendPod(nil, values, n, 0))))
		}
		if _, err := l.client(0).Txn(ctx).Then(puts...).Commit(); err != nil {
			return nil, err
		}
	}
	list := &pb.RangeRequest{Key: []byte(listedPrefix), RangeEnd: []byte(clientv3.GetPrefixRangeEnd(listedPrefix))}
	for n := range scaled(listers, l.percent) {
		loops = append(loops, func(ctx context.Context) error {
			return l.client(n).ActiveConnection().Invoke(ctx, "/etcdserverpb.KV/Range", list, nil, undecoded...)
		})
	}
	return loops, nil
}

const (
	fanOutWatchers = 10_000
	fanOutStreams  = 10
)

func fanOut(ctx context.Context, l *Load) ([]loop, error) {
	const key = fanOutPrefix + "key"
	for n := range fanOutStreams {
		if err := l.watchMany(ctx, l.client(1+n), key, scaled(fanOutWatchers/fanOutStreams, l.percent)); err != nil {
			return nil, err
		}
	}
	writes := 0
	return []loop{func(ctx context.Context) error {
		writes++
		_, err := l.client(0).Put(ctx, key, fmt.Sprintf("%0256d", writes))
		return err
	}}, nil
}

func backup(_ context.Context, l *Load) ([]loop, error) {
	return []loop{func(ctx context.Context) error {
		stream, err := pb.NewMaintenanceClient(l.client(0).ActiveConnection()).Snapshot(ctx, &pb.SnapshotRequest{}, undecoded...)
		for err == nil {
			err = stream.RecvMsg(nil)
		}
		if errors.Is(err, io.EOF) {
			return nil
		}
		return err
	}}, nil
}
