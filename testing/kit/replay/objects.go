package replay

import (
	"hash/crc32"
	"hash/maphash"

	"dev.etcdj/testing/kit/replay/corpus"
	"go.etcd.io/etcd/api/v3/mvccpb"
)

type kind int

const (
	pods kind = iota
	nodes
	leases
	events
	kindCount
	watchedKinds = events // API servers do not cache events, so they neither list nor watch them
)

var prefixes = [kindCount]string{"/registry/pods/", "/registry/minions/", "/registry/leases/", "/registry/events/"}

// runningPod is the version of a corpus pod after its last status update.
const runningPod = 4

// object is one key, and what its writers know about it.
type object struct {
	kind   kind
	number uint64
	source *corpus.Object
	key    string
	stored version       // belongs to the write that is in progress
	idle   chan struct{} // closed when the last scheduled write has ended; belongs to the scheduler
}

func newObject(c *corpus.Corpus, k kind, number uint64) *object {
	sources := [kindCount][]*corpus.Object{c.Pods, c.Nodes, c.Leases, c.Events}[k]
	// Neighbours differ, and the encrypted tenth is spread over all sources.
	o := &object{kind: k, number: number, source: sources[(number+number/uint64(len(sources)))%uint64(len(sources))]}
	switch name := o.source.Name(number); k {
	case nodes:
		o.key = prefixes[k] + name
	case leases:
		o.key = prefixes[k] + "kube-node-lease/" + name
	default:
		o.key = prefixes[k] + corpus.Namespace(number/podsPerNamespace) + "/" + name
	}
	return o
}

// appendValue appends a version of the object. Every tenth object stands for an encrypted secret.
func (o *object) appendValue(buffer []byte, version int, write uint64) []byte {
	template := o.source.Versions[version]
	c := corpus.Copy{Number: o.number, Namespace: o.number / podsPerNamespace, Write: write}
	if o.number%10 == 9 {
		return template.AppendEncrypted(buffer, c)
	}
	return template.Append(buffer, c)
}

var (
	keySeed    = maphash.MakeSeed()
	castagnoli = crc32.MakeTable(crc32.Castagnoli)
)

func (o *object) keyHash() uint64  { return maphash.String(keySeed, o.key) }
func hashKey(key []byte) uint64    { return maphash.Bytes(keySeed, key) }
func checksum(value []byte) uint32 { return crc32.Checksum(value, castagnoli) }

func versionOf(kv *mvccpb.KeyValue) version {
	if kv == nil {
		return version{}
	}
	return version{kv.ModRevision, checksum(kv.Value)}
}
