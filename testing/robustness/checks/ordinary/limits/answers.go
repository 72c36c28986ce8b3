package limits

import (
	"context"
	"errors"
	"fmt"
	"io"
	"regexp"
	"strings"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/mem"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"
)

// rawCodec sends bytes without copying them, and keeps only the size of a response.
type rawCodec struct{}

func (rawCodec) Name() string { return "proto" }

func (rawCodec) Marshal(body any) (mem.BufferSlice, error) {
	return mem.BufferSlice{mem.SliceBuffer(body.([]byte))}, nil
}

func (rawCodec) Unmarshal(data mem.BufferSlice, size any) error {
	*size.(*int) = data.Len()
	return nil
}

func (q *request) open(ctx context.Context, conn *grpc.ClientConn) (grpc.ClientStream, error) {
	stream, err := conn.NewStream(metadata.AppendToOutgoingContext(ctx, q.headers...),
		&grpc.StreamDesc{ClientStreams: q.IsStreamingClient(), ServerStreams: q.IsStreamingServer()},
		fmt.Sprintf("/%s/%s", q.Parent().FullName(), q.Name()), grpc.ForceCodecV2(rawCodec{}))
	if err == nil {
		_ = stream.SendMsg(q.body) // RecvMsg returns the error.
	}
	return stream, err
}

// send returns the size of the first response. A stream stays open until the context ends.
func (q *request) send(ctx context.Context, conn *grpc.ClientConn) (responseBytes int, err error) {
	stream, err := q.open(ctx, conn)
	if err != nil {
		return 0, err
	}
	if err = stream.RecvMsg(&responseBytes); errors.Is(err, io.EOF) {
		err = nil
	}
	return responseBytes, err
}

// refusal is the error of a limit.
type refusal struct {
	text string
	code codes.Code
	// least returns whether a request of this size or count must be served.
	least func(m *manual, q *request, n int) bool
}

const (
	maxTxnOps    = 1000
	maxNameBytes = 32_768
	// leastDepth is the number of transactions that fit into the levels of LIM-200.
	leastDepth = 498
	// leastLibraryDepth is for gRPC's own services, whose parser takes 100 levels in all.
	leastLibraryDepth = 90
)

// refusals have etcd's code where etcd has the same limit.
var refusals = []refusal{
	{"request is too large", codes.InvalidArgument, func(m *manual, q *request, _ int) bool {
		return len(q.body) <= m.proposalBytes-envelopeBytes && (!q.isComposed() || len(q.body) <= m.proposalBytes/8)
	}},
	{"larger than max", codes.ResourceExhausted, func(m *manual, q *request, _ int) bool { return len(q.body) <= m.messageBytes }},
	{"too many operations", codes.InvalidArgument, func(_ *manual, _ *request, n int) bool { return n < maxTxnOps }},
	{"cannot parse invalid wire-format data", codes.Internal, func(_ *manual, q *request, n int) bool {
		return n <= leastDepth && (q.ParentFile().Package().Parent().Parent() != "grpc" || n <= leastLibraryDepth)
	}},
	// The client gives this one itself, because the member has announced its limit.
	{"header list size", codes.Internal, func(m *manual, _ *request, n int) bool { return n <= m.headerBytes-ownHeaderBytes }},
	{`limit "request_fields"`, codes.ResourceExhausted, func(m *manual, _ *request, n int) bool { return n <= m.rows["request_fields"].least }},
	{`limit "name"`, codes.ResourceExhausted, func(_ *manual, _ *request, n int) bool { return n <= maxNameBytes }},
	// The others depend on what is stored.
	{`limit "write_result"`, codes.Internal, nil},
	{`the member's limit "`, codes.ResourceExhausted, nil},
}

// refusalOf returns nil unless the error is that of a limit.
func refusalOf(err error) *refusal {
	for i := range refusals {
		if err != nil && strings.Contains(err.Error(), refusals[i].text) {
			return &refusals[i]
		}
	}
	return nil
}

var (
	overloaded = regexp.MustCompile(`too many requests|timed out|proposal dropped|etcdserver: no leader|leader changed|not a primary lessor|context (canceled|deadline)`)
	unhandled  = regexp.MustCompile(`Exception|Error\b|java\.|^$`)
)

// isTransient says that the same request may succeed later. A busy host can cause each of these errors.
func isTransient(err error) bool {
	code := status.Code(err)
	return err != nil && (code == codes.Unavailable || code == codes.DeadlineExceeded || code == codes.Canceled || overloaded.MatchString(err.Error()))
}

// misanswered returns an error unless a member may answer so: with success, an overload, a limit with
// the right code, or an objection to the request's content.
func (p *rpc) misanswered(err error) error {
	answer := status.Convert(err)
	if limit := refusalOf(err); limit != nil {
		// etcd's locks and elections pass on its errors without their code (ERR-20).
		if answer.Code() != limit.code && (p == nil || !p.isComposed() || limit.code != codes.InvalidArgument) {
			return fmt.Errorf("the code must be %s: %w", limit.code, err)
		}
	} else if err != nil && !isTransient(err) &&
		(answer.Code() == codes.Internal || answer.Code() == codes.ResourceExhausted || unhandled.MatchString(answer.Message())) {
		return fmt.Errorf("the error names no limit: %w", err)
	}
	return nil
}
