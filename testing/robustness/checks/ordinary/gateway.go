package ordinary

import (
	"bufio"
	"bytes"
	"context"
	"fmt"
	"io"
	"net/http"
	"strings"

	"github.com/gorilla/websocket"
	"google.golang.org/genproto/googleapis/api/annotations"
	"google.golang.org/grpc"
	"google.golang.org/grpc/metadata"
	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"
)

// gateway lets the generated gRPC clients call the JSON gateway.
type gateway struct {
	endpoint  string
	webSocket bool
	http      *http.Transport
}

// url takes the path from the method's annotation in etcd's proto files.
func (g *gateway) url(scheme, method string) (string, error) {
	descriptor, err := protoregistry.GlobalFiles.FindDescriptorByName(protoreflect.FullName(strings.ReplaceAll(method[1:], "/", ".")))
	if err != nil {
		return "", err
	}
	return scheme + "://" + g.endpoint + proto.GetExtension(descriptor.Options(), annotations.E_Http).(*annotations.HttpRule).GetPost(), nil
}

func (g *gateway) post(ctx context.Context, method string, message any) (io.ReadCloser, error) {
	url, err := g.url("http", method)
	if err != nil {
		return nil, err
	}
	body, err := protojson.Marshal(message.(proto.Message))
	if err != nil {
		return nil, err
	}
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, url, bytes.NewReader(body))
	if err != nil {
		return nil, err
	}
	headers, _ := metadata.FromOutgoingContext(ctx)
	request.Header["Authorization"] = headers["token"]
	request.Header["Grpc-Metadata-Hasleader"] = headers["hasleader"]
	response, err := g.http.RoundTrip(request)
	if err != nil {
		return nil, err
	}
	if response.StatusCode != http.StatusOK {
		defer response.Body.Close()
		text, _ := io.ReadAll(response.Body)
		return nil, fmt.Errorf("%s: %.200s", response.Status, bytes.TrimSpace(text))
	}
	return response.Body, nil
}

func (g *gateway) Invoke(ctx context.Context, method string, request, response any, _ ...grpc.CallOption) error {
	body, err := g.post(ctx, method, request)
	if err != nil {
		return err
	}
	defer body.Close()
	text, err := io.ReadAll(body)
	if err != nil {
		return err
	}
	return protojson.Unmarshal(text, response.(proto.Message))
}

func (g *gateway) NewStream(ctx context.Context, stream *grpc.StreamDesc, method string, _ ...grpc.CallOption) (grpc.ClientStream, error) {
	if !g.webSocket || !stream.ClientStreams {
		return &postStream{post: func(message any) (io.ReadCloser, error) { return g.post(ctx, method, message) }, sent: make(chan struct{})}, nil
	}
	url, err := g.url("ws", method)
	if err != nil {
		return nil, err
	}
	dialer := websocket.Dialer{NetDialContext: g.http.DialContext}
	socket, _, err := dialer.DialContext(ctx, url, nil)
	if err != nil {
		return nil, err
	}
	context.AfterFunc(ctx, func() { socket.Close() })
	return socketStream{socket: socket}, nil
}

// postStream has one request, and a line for each response. It ends with its context.
type postStream struct {
	grpc.ClientStream // nil: the generated clients call no other method
	post              func(any) (io.ReadCloser, error)
	sent              chan struct{}
	lines             *bufio.Reader
	err               error
}

func (s *postStream) SendMsg(message any) error {
	defer close(s.sent)
	body, err := s.post(message)
	s.lines, s.err = bufio.NewReader(body), err
	return err
}

func (s *postStream) CloseSend() error { return nil }

func (s *postStream) RecvMsg(message any) error {
	if <-s.sent; s.err != nil {
		return s.err
	}
	line, err := s.lines.ReadBytes('\n')
	if err != nil {
		return err
	}
	return decodeResult(line, message)
}

// socketStream has a WebSocket message for each request and response.
type socketStream struct {
	grpc.ClientStream // nil, as in postStream
	socket            *websocket.Conn
}

func (s socketStream) SendMsg(message any) error {
	text, err := protojson.Marshal(message.(proto.Message))
	if err != nil {
		return err
	}
	return s.socket.WriteMessage(websocket.TextMessage, text)
}

func (s socketStream) RecvMsg(message any) error {
	_, text, err := s.socket.ReadMessage()
	if err != nil {
		return err
	}
	return decodeResult(text, message)
}

func decodeResult(text []byte, message any) error {
	text = bytes.TrimSpace(text)
	result, ok := bytes.CutPrefix(text, []byte(`{"result":`))
	if !ok {
		return fmt.Errorf("the stream sent %.200s", text)
	}
	return protojson.Unmarshal(bytes.TrimSuffix(result, []byte("}")), message.(proto.Message))
}
