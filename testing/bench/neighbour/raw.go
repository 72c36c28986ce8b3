package neighbour

import (
	"context"
	"errors"
	"math"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	clientv3 "go.etcd.io/etcd/client/v3"
	"google.golang.org/grpc"
	"google.golang.org/grpc/encoding"
	"google.golang.org/grpc/encoding/proto"
	"google.golang.org/grpc/mem"
	"google.golang.org/protobuf/encoding/protowire"
)

// undecoded makes a call read its responses without decoding them. A neighbour stands for a client
// on another machine, so it should leave the cores to the member.
var undecoded = []grpc.CallOption{grpc.ForceCodecV2(rawCodec{encoding.GetCodecV2(proto.Name)}), grpc.MaxCallRecvMsgSize(math.MaxInt32)}

// rawCodec copies a response into a *[]byte, and drops it for any other target.
type rawCodec struct{ encoding.CodecV2 }

func (rawCodec) Unmarshal(data mem.BufferSlice, target any) error {
	if buffer, ok := target.(*[]byte); ok {
		*buffer = (*buffer)[:0]
		for _, part := range data {
			*buffer = append(*buffer, part.ReadOnlyData()...)
		}
	}
	return nil
}

// watchMany creates watchers of a key on one stream, and counts their events until the context ends.
// A watcher or a stream that ends counts as an error.
func (l *Load) watchMany(ctx context.Context, client *clientv3.Client, key string, watchers int) error {
	stream, err := pb.NewWatchClient(client.ActiveConnection()).Watch(ctx, undecoded...)
	if err != nil {
		return err
	}
	create := &pb.WatchRequest{RequestUnion: &pb.WatchRequest_CreateRequest{CreateRequest: &pb.WatchCreateRequest{Key: []byte(key)}}}
	l.running.Go(func() {
		// RecvMsg returns the reason when a send fails.
		for n := 0; n < watchers && stream.Send(create) == nil; n++ {
		}
	})
	var response []byte
	for range watchers {
		if err := stream.RecvMsg(&response); err != nil {
			return err
		}
		if _, canceled := scan(response); canceled {
			return errors.New("the member did not create a watcher")
		}
	}
	l.running.Go(func() {
		for {
			if err := stream.RecvMsg(&response); err != nil {
				l.fail(err)
				return
			}
			events, canceled := scan(response)
			if l.events.Add(events); canceled {
				l.fail(errors.New("the member cancelled a watcher"))
			}
		}
	})
	return nil
}

// scan reads an encoded WatchResponse.
func scan(response []byte) (events int64, canceled bool) {
	const canceledField, eventsField = 4, 11
	for len(response) > 0 {
		number, _, size := protowire.ConsumeField(response)
		if size < 0 {
			break
		}
		if number == eventsField {
			events++
		}
		canceled = canceled || number == canceledField
		response = response[size:]
	}
	return events, canceled
}
