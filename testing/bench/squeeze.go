package main

import (
	"context"
	"errors"
	"sync/atomic"
	"time"

	"dev.etcdj/testing/kit/launch"
	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"golang.org/x/sync/errgroup"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

const (
	squeezeWriters = 100
	squeezeListers = 4
	squeezeFor     = 10 * time.Second
)

// squeeze asks for more than a small member has: 100 clients put a megabyte each while 4 list 100 MB and
// 10,000 watchers wait. Requests may be refused, and nothing else may go wrong. It is meant for a server
// with a limit, such as ETCD_MEMORY_LIMIT=256MiB.
func squeeze(b *Bench) (Sample, error) {
	watchers, err := StartWatchers(b.Endpoints, WatchShape{
		Watches: keySpace, Streams: 10, Conns: 10,
		Request: func(i int) *pb.WatchCreateRequest { return &pb.WatchCreateRequest{Key: key("watched", i)} },
	})
	if err != nil {
		return Sample{}, err
	}
	defer watchers.Close()
	peak := b.watchPeak()
	var served, refused atomic.Int64
	var clients errgroup.Group
	end := time.Now().Add(squeezeFor)
	for i := range squeezeWriters + squeezeListers {
		clients.Go(func() error {
			conn, err := launch.Dial(b.Endpoints[0])
			if err != nil {
				return err
			}
			defer conn.Close()
			put := &pb.PutRequest{Key: key("squeezed", i), Value: value(1_000_000, seeded(i))}
			from, to := folderRange("squeezed")
			for kv := pb.NewKVClient(conn); time.Now().Before(end); {
				if i < squeezeWriters {
					_, err = kv.Put(context.Background(), put)
				} else {
					_, err = kv.Range(context.Background(), &pb.RangeRequest{Key: from, RangeEnd: to})
				}
				switch answer := status.Convert(err); {
				case err == nil:
					served.Add(1)
				case answer.Code() == codes.ResourceExhausted, answer.Message() == "etcdserver: too many requests":
					refused.Add(1)
					time.Sleep(100 * time.Millisecond)
				default:
					return err
				}
			}
			return nil
		})
	}
	failure := clients.Wait()
	_, afterwards := b.PutEach("watched", keySpace, keySpace)
	time.Sleep(time.Second)
	return Sample{Failure: errors.Join(failure, afterwards, watchers.Failure()), Extras: []Extra{
		{"served", "requests", float64(served.Load())},
		{"refused", "requests", float64(refused.Load())},
		{"watchers served afterwards", "events", float64(watchers.events.Load())},
		{"RSS at peak", "MiB", float64(peak()) / mib},
	}}, nil
}
