package limits

import (
	"bytes"
	"context"
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"

	"google.golang.org/grpc"
	reflection "google.golang.org/grpc/reflection/grpc_reflection_v1"
	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protodesc"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/types/descriptorpb"
)

// The samples of all RPCs refer to the same key, prefix, user, role and lease.
const (
	sampleName  = "sample"
	sampleEnd   = "samplf"
	sampleLease = 7
)

// sampleValues gives the fields of a sample their values by name. Other fields stay empty.
var sampleValues = map[protoreflect.Name]any{
	"key": sampleName, "range_end": sampleEnd, "prefix": sampleName, "value": sampleName,
	"name": sampleName, "user": sampleName, "role": sampleName, "password": sampleName,
	"ID": sampleLease, "lease": sampleLease, "TTL": 1 << 20,
}

type rpc struct {
	protoreflect.MethodDescriptor
	variants   []*request // the sample, and then the sample with one option set
	dimensions []*dimension
	// repeatable says that the sample succeeds however often it is sent.
	repeatable bool
}

func (p *rpc) String() string { return fmt.Sprintf("%s/%s", p.Parent().Name(), p.Name()) }

// isComposed says that the member makes other requests out of this one, which repeat its fields.
func (p *rpc) isComposed() bool {
	return p.Parent().Name() == "Lock" || p.Parent().Name() == "Election"
}

// request is one call. On a stream, it is the first message.
type request struct {
	*rpc
	about   string
	body    []byte
	headers []string // names and values
	// proposes says that a variant adds an entry to the log.
	proposes bool
	// minor variants are left to the long form when much is stored.
	minor bool
}

type kind string

const (
	fieldBytes    kind = "the size of a field"
	elements      kind = "the length of a list"
	emptyElements kind = "the number of empty elements"
	recursion     kind = "the depth of messages"
	unknownBytes  kind = "the size of an unknown field"
	unknownCount  kind = "the number of unknown fields"
	unknownDepth  kind = "the depth of an unknown field"
	headerBytes   kind = "the size of a header"
	headerCount   kind = "the number of headers"
)

// isIgnored says that a member must respond as if the dimension were not there.
func (k kind) isIgnored() bool {
	return !slices.Contains([]kind{fieldBytes, elements, emptyElements, recursion}, k)
}

// dimension is one way in which a request grows. Sizes are those of the whole message, or of all added headers.
type dimension struct {
	*rpc
	kind kind
	at   path
	grow func(n int) *request
	edge int // 0 until it is found
}

func (d *dimension) String() string {
	return strings.TrimSpace(fmt.Sprintf("%s, %s %s", d.rpc, d.kind, d.at))
}

// path leads from a request to one of its fields.
type path []protoreflect.FieldDescriptor

func (p path) String() string {
	text := ""
	for _, field := range p {
		text += "." + string(field.Name())
	}
	return text
}

// listRPCs asks a member what it serves.
func listRPCs(conn *grpc.ClientConn) (all []*rpc, err error) {
	ctx, cancel := context.WithTimeout(context.Background(), patience)
	defer cancel()
	stream, err := reflection.NewServerReflectionClient(conn).ServerReflectionInfo(ctx)
	ask := func(question *reflection.ServerReflectionRequest) (response *reflection.ServerReflectionResponse) {
		if err == nil {
			_ = stream.Send(question) // Recv returns the error.
			response, err = stream.Recv()
		}
		return response
	}
	var services []string
	files := map[string]*descriptorpb.FileDescriptorProto{}
	list := &reflection.ServerReflectionRequest_ListServices{}
	for _, service := range ask(&reflection.ServerReflectionRequest{MessageRequest: list}).GetListServicesResponse().GetService() {
		services = append(services, service.Name)
		symbol := &reflection.ServerReflectionRequest_FileContainingSymbol{FileContainingSymbol: service.Name}
		for _, encoded := range ask(&reflection.ServerReflectionRequest{MessageRequest: symbol}).GetFileDescriptorResponse().GetFileDescriptorProto() {
			file := &descriptorpb.FileDescriptorProto{}
			if err := proto.Unmarshal(encoded, file); err != nil {
				return nil, err
			}
			files[file.GetName()] = file
		}
	}
	if err != nil {
		return nil, err
	}
	registry, err := protodesc.NewFiles(&descriptorpb.FileDescriptorSet{File: slices.Collect(maps.Values(files))})
	if err != nil {
		return nil, err
	}
	// The keys come first, so that their RPCs stand for their classes in the short form.
	slices.Sort(services)
	first := max(0, slices.Index(services, "etcdserverpb.KV"))
	for _, name := range slices.Concat(services[first:], services[:first]) {
		service, err := registry.FindDescriptorByName(protoreflect.FullName(name))
		if err != nil {
			return nil, fmt.Errorf("%s: %w", name, err)
		}
		methods := service.(protoreflect.ServiceDescriptor).Methods()
		for i := range methods.Len() {
			all = append(all, newRPC(methods.Get(i)))
		}
	}
	return all, nil
}

func newRPC(method protoreflect.MethodDescriptor) *rpc {
	p := &rpc{MethodDescriptor: method}
	p.variants = []*request{p.with(nil, nil)}
	p.walk(p.Input(), nil)
	p.addDimension(unknownBytes, nil, p.sized(nil, unknownField))
	p.addDimension(unknownCount, nil, func(n int) *request { return p.with(nil, bytes.Repeat(numberField(unknownField, 0), n)) })
	p.addDimension(headerBytes, nil, func(n int) *request { return p.withHeaders(1, n) })
	// HTTP/2 counts 32 bytes for each header, besides its name and value.
	p.addDimension(headerCount, nil, func(n int) *request { return p.withHeaders(n/(32+len(headerName)+1), 1) })
	return p
}

const (
	unknownField = 1000
	headerName   = "x-pad"
)

// walk adds the dimensions and variants of a message within the request.
func (p *rpc) walk(message protoreflect.MessageDescriptor, at path) {
	p.addDimension(unknownDepth, at, func(n int) *request {
		return p.with(at, append(bytes.Repeat(protowire.AppendTag(nil, unknownField, protowire.StartGroupType), n),
			bytes.Repeat(protowire.AppendTag(nil, unknownField, protowire.EndGroupType), n)...))
	})
	for i := range message.Fields().Len() {
		field := message.Fields().Get(i)
		here := append(slices.Clone(at), field)
		if field.IsList() {
			p.addList(here)
		}
		vary := func(minor bool, values ...int64) {
			for _, value := range values {
				variant := p.with(at, numberField(field.Number(), value))
				variant.about, variant.minor = fmt.Sprintf(" with %s=%d", here, value), minor || len(at) > 0
				p.variants = append(p.variants, variant)
			}
		}
		switch field.Kind() {
		case protoreflect.MessageKind:
			if field.Message() == p.Input() {
				p.addDimension(recursion, here, func(n int) *request { return p.nested(here, n) })
			} else {
				p.walk(field.Message(), here)
			}
		case protoreflect.BytesKind, protoreflect.StringKind:
			p.addDimension(fieldBytes, here, p.sized(at, field.Number()))
		case protoreflect.BoolKind:
			vary(false, 1)
		case protoreflect.EnumKind:
			for value := range field.Enum().Values().Len() {
				vary(true, int64(value+1)) // The last one has no name.
			}
		default:
			vary(true, math.MinInt64, math.MinInt32, -1, 1, math.MaxInt32, math.MaxInt64)
		}
	}
}

func (p *rpc) addDimension(k kind, at path, grow func(n int) *request) {
	p.dimensions = append(p.dimensions, &dimension{rpc: p, kind: k, at: at, grow: grow})
}

func (p *rpc) addList(at path) {
	field := at[len(at)-1]
	repeat := func(element []byte) func(int) *request {
		return func(n int) *request { return p.with(at[:len(at)-1], bytes.Repeat(element, n)) }
	}
	switch field.Kind() {
	case protoreflect.MessageKind:
		p.addDimension(elements, at, repeat(bytesField(field.Number(), sample(field.Message(), nil, nil))))
		fallthrough
	case protoreflect.BytesKind, protoreflect.StringKind:
		p.addDimension(emptyElements, at, repeat(bytesField(field.Number(), nil)))
	default:
		p.addDimension(emptyElements, at, repeat(numberField(field.Number(), 0)))
	}
}

// with returns the sample with more fields in the message at the path.
func (p *rpc) with(at path, fields []byte) *request {
	return &request{rpc: p, body: sample(p.Input(), at, fields)}
}

// sized fills a field so that the request has n bytes.
func (p *rpc) sized(at path, number protowire.Number) func(n int) *request {
	return func(n int) *request {
		padded := func(padding int) *request {
			return p.with(at, bytesField(number, []byte(sampleName+strings.Repeat("a", max(0, padding)))))
		}
		// The lengths within the message take more bytes as it grows, so the padding needs corrections.
		padding, q := 0, padded(0)
		for i := 0; i < 3 && len(q.body) != n; i++ {
			padding += n - len(q.body)
			q = padded(padding)
		}
		return q
	}
}

// nested puts the sample into itself n times.
func (p *rpc) nested(cycle path, n int) *request {
	q := p.with(nil, nil)
	for range n {
		for _, field := range slices.Backward(cycle) {
			q.body = bytesField(field.Number(), q.body)
		}
	}
	return q
}

func (p *rpc) withHeaders(count, valueBytes int) *request {
	q := p.with(nil, nil)
	// HPACK's Huffman code would make this character longer, so no time goes into that.
	q.headers = slices.Repeat([]string{headerName, strings.Repeat("~", valueBytes)}, count)
	return q
}

// sample encodes a message with the sampleValues, and appends the fields to the message at the path.
// Of a oneof, it has the field on the path, or else the first.
func sample(message protoreflect.MessageDescriptor, at path, fields []byte) (encoded []byte) {
	for i := range message.Fields().Len() {
		field := message.Fields().Get(i)
		oneof := field.ContainingOneof()
		switch {
		case len(at) > 0 && at[0] == field:
			encoded = append(encoded, bytesField(field.Number(), sample(field.Message(), at[1:], fields))...)
		case oneof != nil && (oneof.Fields().Get(0) != field || len(at) > 0 && at[0].ContainingOneof() == oneof):
		case field.Message() != nil:
			encoded = append(encoded, bytesField(field.Number(), sample(field.Message(), nil, nil))...)
		default:
			switch value := sampleValues[field.Name()].(type) {
			case string:
				encoded = append(encoded, bytesField(field.Number(), []byte(value))...)
			case int:
				encoded = append(encoded, numberField(field.Number(), int64(value))...)
			}
		}
	}
	if len(at) == 0 {
		encoded = append(encoded, fields...)
	}
	return encoded
}

func bytesField(number protowire.Number, content []byte) []byte {
	return protowire.AppendBytes(protowire.AppendTag(nil, number, protowire.BytesType), content)
}

func numberField(number protowire.Number, value int64) []byte {
	return protowire.AppendVarint(protowire.AppendTag(nil, number, protowire.VarintType), uint64(value))
}
