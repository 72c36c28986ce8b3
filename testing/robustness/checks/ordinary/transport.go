package ordinary

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"math"
	"net"
	"net/http"

	"dev.etcdj/testing/kit/link"
	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/server/v3/etcdserver/api/v3election/v3electionpb"
	"go.etcd.io/etcd/server/v3/etcdserver/api/v3lock/v3lockpb"
	"go.uber.org/zap"
	"google.golang.org/grpc"
)

type transport string

const (
	overGRPC transport = "gRPC"
	// overJSON sends one request in each call, because etcd's HTTP/1.1 server is not full duplex.
	overJSON transport = "JSON"
	// overWebSocket works like a browser: it opens a WebSocket for a bidirectional stream, and posts other calls.
	overWebSocket transport = "WebSocket"
	// With TLS, etcd serves gRPC with Go's HTTP/2 server, which cuts frames in its own way. JSON then uses HTTP/2 too.
	overGRPCWithTLS transport = "gRPC with TLS"
	overJSONWithTLS transport = "JSON with TLS"
)

var allTransports = []transport{overGRPC, overJSON, overWebSocket, overGRPCWithTLS, overJSONWithTLS}

func (t transport) isGRPC() bool  { return t == overGRPC || t == overGRPCWithTLS }
func (t transport) hasTLS() bool  { return t == overGRPCWithTLS || t == overJSONWithTLS }
func (t transport) isHTTP2() bool { return t.isGRPC() || t.hasTLS() }

// tappedWindowBytes is so large that flow control cuts no frame.
const tappedWindowBytes = 1 << 30

// client has all services on one transport. Its connections close when the run ends.
type client struct {
	pb.KVClient
	pb.WatchClient
	pb.LeaseClient
	pb.ClusterClient
	pb.MaintenanceClient
	pb.AuthClient
	v3lockpb.LockClient
	v3electionpb.ElectionClient
}

// clients share the requests of a step.
type clients []*client

func (c clients) of(n int) *client { return c[n%len(c)] }

// clients returns new clients of the leader, on the work's transport.
func (r *run) clients(count, mbits int) (all clients) {
	for range count {
		all = append(all, r.connect(r.transport, r.Endpoints[0], mbits))
	}
	return all
}

// connect returns a client on the work's link, which reads at this speed.
func (r *run) connect(over transport, endpoint string, mbits int) *client {
	l := r.link
	l.DownMbits = mbits
	return r.connectBy(l, over, endpoint)
}

func (r *run) connectBy(l link.Link, over transport, endpoint string) *client {
	return r.open(l, over, endpoint, false)
}

// open returns a client. With tap, it notes the traits of its frames and chunks.
func (r *run) open(l link.Link, over transport, endpoint string, tap bool) *client {
	if over.hasTLS() {
		endpoint = r.TLSEndpoints[endpoint]
	}
	dial := func(ctx context.Context, _ string) (net.Conn, error) {
		conn, err := new(net.Dialer).DialContext(ctx, "tcp", endpoint)
		if err != nil {
			return nil, err
		}
		tcp := conn.(*net.TCPConn)
		context.AfterFunc(r.ctx, func() {
			// Thousands of ports in TIME_WAIT would slow the connections of the next run.
			tcp.SetLinger(0)
			tcp.Close()
		})
		if conn, err = l.Wrap(r.ctx, tcp); err != nil {
			return nil, err
		}
		if over.hasTLS() {
			// The members sign their own certificates.
			conn = tls.Client(conn, &tls.Config{InsecureSkipVerify: true, NextProtos: []string{"h2"}})
		}
		if tap {
			conn = tapped(conn, over, func(trait, example string) { r.traits.add(fmt.Sprintf("over %s, %s", over, trait), example) })
		}
		return conn, nil
	}
	var conn grpc.ClientConnInterface
	if over.isGRPC() {
		options := []grpc.DialOption{grpc.WithContextDialer(dial), grpc.WithDefaultCallOptions(grpc.MaxCallRecvMsgSize(math.MaxInt32), grpc.WaitForReady(true))}
		if tap {
			options = append(options, grpc.WithInitialWindowSize(tappedWindowBytes), grpc.WithInitialConnWindowSize(tappedWindowBytes))
		}
		etcd, err := clientv3.New(clientv3.Config{Endpoints: []string{endpoint}, Logger: zap.NewNop(), DialOptions: options})
		if err != nil {
			panic(err) // New does not wait for a connection, so the configuration is wrong.
		}
		context.AfterFunc(r.ctx, func() { etcd.Close() })
		conn = etcd.ActiveConnection()
	} else {
		protocols := new(http.Protocols)
		protocols.SetHTTP1(!over.isHTTP2())
		// The dialer has done the encryption.
		protocols.SetUnencryptedHTTP2(over.isHTTP2())
		conn = &gateway{endpoint: endpoint, webSocket: over == overWebSocket, http: &http.Transport{MaxIdleConnsPerHost: math.MaxInt32,
			Protocols: protocols, HTTP2: &http.HTTP2Config{MaxReceiveBufferPerStream: tappedWindowBytes, MaxReceiveBufferPerConnection: tappedWindowBytes},
			DialContext: func(ctx context.Context, _, address string) (net.Conn, error) { return dial(ctx, address) }}}
	}
	return &client{pb.NewKVClient(conn), pb.NewWatchClient(conn), pb.NewLeaseClient(conn), pb.NewClusterClient(conn),
		pb.NewMaintenanceClient(conn), pb.NewAuthClient(conn), v3lockpb.NewLockClient(conn), v3electionpb.NewElectionClient(conn)}
}

// drain passes each message of a stream to take, until the stream ends.
func drain[T any](stream grpc.ServerStreamingClient[T], take func(*T)) error {
	for {
		message, err := stream.Recv()
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return err
		}
		take(message)
	}
}
