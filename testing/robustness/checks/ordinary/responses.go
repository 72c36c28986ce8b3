package ordinary

import (
	"cmp"
	"fmt"
	"hash/maphash"
	"maps"
	"slices"
	"sync"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
)

// responses has a short text for each response of a step.
type responses struct {
	lock  sync.Mutex
	texts map[string]string
}

func (r *responses) add(name, text string) {
	r.lock.Lock()
	defer r.lock.Unlock()
	if r.texts == nil {
		r.texts = map[string]string{}
	}
	r.texts[name] = text
}

func (r *responses) compare(reference *responses) error {
	if len(r.texts) != len(reference.texts) {
		return fmt.Errorf("%d responses, and %d on etcd", len(r.texts), len(reference.texts))
	}
	differing := slices.DeleteFunc(slices.Collect(maps.Keys(reference.texts)), func(name string) bool {
		return r.texts[name] == reference.texts[name]
	})
	if len(differing) == 0 {
		return nil
	}
	name := slices.Min(differing)
	return fmt.Errorf("%d of %d responses differ; %s is {%s}, and {%s} on etcd", len(differing), len(r.texts), name, r.texts[name], reference.texts[name])
}

// traits are the ways in which streams were cut, each with its first example. Where a cut falls depends on
// timing, so only the kinds of cuts are compared.
type traits struct {
	lock     sync.Mutex
	examples map[string]string
}

func (t *traits) add(trait, example string) {
	t.lock.Lock()
	defer t.lock.Unlock()
	if t.examples == nil {
		t.examples = map[string]string{}
	}
	t.examples[trait] = cmp.Or(t.examples[trait], example)
}

// take returns the traits since the last call.
func (t *traits) take() (examples map[string]string) {
	t.lock.Lock()
	defer t.lock.Unlock()
	examples, t.examples = t.examples, nil
	return examples
}

func (r *run) noteText(name, text string) { r.current.responses.add(name, text) }

// readableBytes is the size up to which a response is kept as text, and not as a hash.
const readableBytes = 100

var hashSeed = maphash.MakeSeed()

// note changes the response.
func (r *run) note(name string, response proto.Message) {
	r.normalize(response)
	if size := proto.Size(response); size > readableBytes {
		r.noteText(name, fmt.Sprintf("%d bytes with hash %x", size, r.hash(response)))
	} else {
		r.noteText(name, fmt.Sprint(response))
	}
}

func (r *run) hash(message proto.Message) uint64 {
	bytes, err := proto.Marshal(message)
	if err != nil {
		r.fail(err)
	}
	return maphash.Bytes(hashSeed, bytes)
}

// normalize removes what may also differ between two runs on etcd.
func (r *run) normalize(message proto.Message) {
	mask := func(revision *int64) {
		if *revision > r.lastOrdered.Load() {
			*revision = -1
		}
	}
	switch m := message.(type) {
	case *mvccpb.KeyValue:
		mask(&m.CreateRevision)
		mask(&m.ModRevision)
		return
	case *pb.ResponseHeader:
		m.MemberId, m.RaftTerm = 0, 0
		mask(&m.Revision)
		return
	case *pb.LeaseTimeToLiveResponse:
		m.TTL = min(m.TTL, 1)
		slices.SortFunc(m.Keys, slices.Compare)
	case *pb.LeaseLeasesResponse:
		slices.SortFunc(m.Leases, func(a, b *pb.LeaseStatus) int { return cmp.Compare(a.ID, b.ID) })
	}
	for field, value := range message.ProtoReflect().Range {
		switch {
		case field.Kind() != protoreflect.MessageKind:
		case field.IsList():
			for i := range value.List().Len() {
				r.normalize(value.List().Get(i).Message().Interface())
			}
		default:
			r.normalize(value.Message().Interface())
		}
	}
}
