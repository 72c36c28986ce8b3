package main

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"strings"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/connectivity"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"
)

// answer is the client in Go. Those in other languages take the same commands:
//
//	open ADDRESS                   leaves the connection it has and opens another, with three streams:
//	                               watch, leader-watch (which requires a leader), keepalive; says
//	                               "ready" when each has had an answer
//	put COUNT BYTES MILLISECONDS   begins so many puts, with a deadline unless that is 0
//
// For each call that ends it prints the call and gRPC's code, but not for those that it has left.
func answer(commands io.Reader) {
	var connection *grpc.ClientConn
	for scanner := bufio.NewScanner(commands); scanner.Scan(); {
		words := strings.Fields(scanner.Text())
		switch words[0] {
		case "open":
			if connection != nil {
				must(connection.Close())
			}
			var err error
			connection, err = grpc.NewClient("passthrough:///"+words[1],
				grpc.WithTransportCredentials(insecure.NewCredentials()))
			must(err)
			go open(connection)
		case "put":
			var count, size, millis int
			_, err := fmt.Sscan(strings.Join(words[1:], " "), &count, &size, &millis)
			must(err)
			from := connection
			request := &pb.PutRequest{Key: []byte("x"), Value: make([]byte, size)}
			for range count {
				go func() {
					ctx := context.Background()
					if millis > 0 {
						limited, cancel := context.WithTimeout(ctx, time.Duration(millis)*time.Millisecond)
						defer cancel()
						ctx = limited
					}
					_, err := pb.NewKVClient(from).Put(ctx, request)
					tell(from, "put", err)
				}()
			}
		}
	}
}

func open(connection *grpc.ClientConn) {
	ctx := context.Background()
	watch := func(ctx context.Context) func() error {
		stream, err := pb.NewWatchClient(connection).Watch(ctx)
		must(err)
		must(stream.Send(&pb.WatchRequest{RequestUnion: &pb.WatchRequest_CreateRequest{
			CreateRequest: &pb.WatchCreateRequest{Key: []byte("y")}}}))
		return func() error { _, err := stream.Recv(); return err }
	}
	renewals, err := pb.NewLeaseClient(connection).LeaseKeepAlive(ctx)
	must(err)
	must(renewals.Send(&pb.LeaseKeepAliveRequest{ID: 1}))
	streams := map[string]func() error{
		"watch":        watch(ctx),
		"leader-watch": watch(metadata.AppendToOutgoingContext(ctx, "hasleader", "true")),
		"keepalive":    func() error { _, err := renewals.Recv(); return err },
	}
	for _, receive := range streams {
		must(receive())
	}
	fmt.Println("ready")
	for name, receive := range streams {
		go func() {
			for {
				if err := receive(); err != nil {
					tell(connection, name, err)
					return
				}
			}
		}()
	}
}

// names of the codes that are expected somewhere, as the other languages write them.
var names = map[codes.Code]string{
	codes.Canceled: "CANCELLED", codes.Unavailable: "UNAVAILABLE",
	codes.Unknown: "UNKNOWN", codes.ResourceExhausted: "RESOURCE_EXHAUSTED", codes.DeadlineExceeded: "DEADLINE_EXCEEDED"}

func tell(from *grpc.ClientConn, call string, err error) {
	if from.GetState() == connectivity.Shutdown {
		return
	}
	code := status.Code(err)
	name, known := names[code]
	if !known {
		name = code.String()
	}
	fmt.Println(call, name)
}
