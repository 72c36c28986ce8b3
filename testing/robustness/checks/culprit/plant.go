package culprit

import (
	"context"
	"errors"
	"fmt"
	"math"
	"net"
	"os/exec"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"dev.etcdj/testing/kit/replay/corpus"
	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	clientv3 "go.etcd.io/etcd/client/v3"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/credentials/insecure"
)

const (
	hotKeyRate = 100 // writes per second
	// growthFactor is how many objects of 10 KB the growing prefix gains for each write of a pod.
	growthFactor = 3
	// writers is how many writes may be in flight.
	writers     = 16
	listedPods  = 500
	fsyncDelay  = 100 * time.Millisecond
	smallWindow = 64 << 10
)

func (s Scene) dial(host string, options ...grpc.DialOption) (*grpc.ClientConn, error) {
	security := insecure.NewCredentials()
	if s.TLS != nil {
		security = credentials.NewTLS(s.TLS)
	}
	dialer := net.Dialer{LocalAddr: &net.TCPAddr{IP: net.ParseIP(host)}}
	return grpc.NewClient("passthrough:///"+s.Address, append(options, grpc.WithTransportCredentials(security),
		grpc.WithDefaultCallOptions(grpc.MaxCallRecvMsgSize(math.MaxInt32)),
		grpc.WithContextDialer(func(ctx context.Context, address string) (net.Conn, error) {
			return dialer.DialContext(ctx, "tcp", address)
		}))...)
}

// repeat sends requests from this host, at most `parallel` at a time and `rate` a second.
func (s Scene) repeat(host string, parallel int, rate float64, send func(ctx context.Context, kv pb.KVClient, n uint64) error) (func() error, error) {
	conn, err := s.dial(host)
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithCancel(context.Background())
	began := time.Now()
	var sent, succeeded atomic.Uint64
	var running sync.WaitGroup
	failures := make([]error, parallel)
	for i := range parallel {
		running.Go(func() {
			for {
				n := sent.Add(1)
				select {
				case <-ctx.Done():
					return
				case <-time.After(time.Until(began.Add(time.Duration(float64(n) / rate * float64(time.Second))))):
				}
				if failures[i] = send(ctx, pb.NewKVClient(conn), n); failures[i] == nil {
					succeeded.Add(1)
				}
			}
		})
	}
	return func() error {
		cancel()
		running.Wait()
		conn.Close()
		if succeeded.Load() == 0 {
			return errors.Join(errors.New("none of its requests succeeded"), failures[0])
		}
		return nil
	}, nil
}

func plantHotKey(s Scene) (func() error, error) {
	return s.repeat(writerHost, writers, hotKeyRate, func(ctx context.Context, kv pb.KVClient, n uint64) error {
		_, err := kv.Put(ctx, &pb.PutRequest{Key: []byte(hotKey), Value: fmt.Appendf(nil, "%0256d", n)})
		return err
	})
}

func plantGrowth(s Scene) (func() error, error) {
	return s.repeat(writerHost, writers, growthFactor*s.PodRate, func(ctx context.Context, kv pb.KVClient, n uint64) error {
		versions := s.Corpus.Pods[n%uint64(len(s.Corpus.Pods))].Versions
		_, err := kv.Put(ctx, &pb.PutRequest{Key: fmt.Appendf(nil, "%s%s/report-%d", growingPrefix, corpus.Namespace(0), n),
			Value: versions[len(versions)-1].Append(nil, corpus.Copy{Number: n})})
		return err
	})
}

func plantLister(s Scene) (func() error, error) {
	const rate = 10
	return s.repeat(listerHost, 1, rate, func(ctx context.Context, kv pb.KVClient, _ uint64) error {
		_, err := kv.Range(ctx, &pb.RangeRequest{Key: []byte(podsPrefix), RangeEnd: []byte(clientv3.GetPrefixRangeEnd(podsPrefix)), Limit: listedPods})
		return err
	})
}

// plantWatcher watches the pods, and reads nothing after the watch is created.
func plantWatcher(s Scene) (func() error, error) {
	conn, err := s.dial(watcherHost, grpc.WithStaticStreamWindowSize(smallWindow))
	if err != nil {
		return nil, err
	}
	defer time.AfterFunc(time.Minute, func() { conn.Close() }).Stop()
	stream, err := pb.NewWatchClient(conn).Watch(context.Background())
	if err == nil {
		err = stream.Send(&pb.WatchRequest{RequestUnion: &pb.WatchRequest_CreateRequest{CreateRequest: &pb.WatchCreateRequest{
			Key: []byte(podsPrefix), RangeEnd: []byte(clientv3.GetPrefixRangeEnd(podsPrefix))}}})
	}
	if err == nil {
		_, err = stream.Recv()
	}
	if err != nil {
		conn.Close()
		return nil, err
	}
	return conn.Close, nil
}

// plantSlowDisk makes strace delay each of the member's syncs.
func plantSlowDisk(s Scene) (func() error, error) {
	strace := exec.Command("strace", "-f", "-p", strconv.Itoa(s.PID), "-e", "trace=fsync,fdatasync", "-e", "signal=none",
		"-e", fmt.Sprintf("inject=fsync,fdatasync:delay_enter=%d", fsyncDelay.Microseconds()))
	var output strings.Builder
	strace.Stderr = &output
	if err := strace.Start(); err != nil {
		return nil, err
	}
	return func() error {
		strace.Process.Signal(syscall.SIGTERM)
		strace.Wait()
		if !strings.Contains(output.String(), "sync(") {
			return fmt.Errorf("strace delayed no sync: %s", &output)
		}
		return nil
	}, nil
}
