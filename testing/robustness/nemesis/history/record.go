// Package history runs clients against a cluster under faults, records what they send and
// receive, and checks the record.
//
// Recorder (recorder.go) owns the clients: writers.go, watchers.go, leases.go and locks.go. They
// fill a record (record.go). The checks are functions of that record alone. They compare it with
// the changelog (changelog.go), which is the sequence of revisions that the watchers received.
// The write-once keys (writeonce.go) have a ledger and a check of their own.
package history

import (
	"fmt"
	"strings"
	"time"

	"go.etcd.io/etcd/api/v3/mvccpb"
)

const (
	prefix = "/nemesis/"
	// Keys under registerPrefix are overwritten and deleted. They form groups, and no request
	// touches two groups, so Porcupine checks each group alone.
	registerPrefix = prefix + "register/"
	groups         = 16
	keysPerGroup   = 4
	// Keys under ledgerPrefix are written once, so a lost write stays visible until the end.
	ledgerPrefix = prefix + "ledger/"
	leasePrefix  = prefix + "lease/"
	lockPrefix   = prefix + "lock/"
	// Only the holder of the lock writes guardedKey. The value is its lock key, "#" and a number.
	guardedKey = prefix + "guarded"
)

func groupPrefix(group int) string { return fmt.Sprintf("%s%02d/", registerPrefix, group) }

func registerKey(group, index int) string { return fmt.Sprintf("%s%d", groupPrefix(group), index) }

// groupOf returns the prefix of the group that a register belongs to.
func groupOf(key string) string { return key[:strings.LastIndexByte(key, '/')+1] }

// instant is a time in Unix nanoseconds. It advances with the monotonic clock.
type instant int64

var processStart = time.Now()

func now() instant { return instant(processStart.UnixNano()).add(time.Since(processStart)) }

func (t instant) add(d time.Duration) instant { return t + instant(d) }

func (t instant) String() string { return time.Unix(0, int64(t)).UTC().Format("15:04:05.000") }

// keyValue is one version of a key. Version is 0 if the key does not exist.
type keyValue struct {
	Key, Value                  string
	Create, Mod, Version, Lease int64
}

func toKeyValue(kv *mvccpb.KeyValue) keyValue {
	return keyValue{string(kv.Key), string(kv.Value), kv.CreateRevision, kv.ModRevision, kv.Version, kv.Lease}
}

func toKeyValues(kvs []*mvccpb.KeyValue) []keyValue {
	var all []keyValue
	for _, kv := range kvs {
		all = append(all, toKeyValue(kv))
	}
	return all
}

func (kv keyValue) exists() bool { return kv.Version != 0 }

// overwritten returns the version that follows kv when the key is put.
func (kv keyValue) overwritten(key, value string, revision, lease int64) keyValue {
	if !kv.exists() {
		kv.Create = revision
	}
	return keyValue{key, value, kv.Create, revision, kv.Version + 1, lease}
}

// listing is every key under prefix at one revision.
type listing struct {
	Revision int64
	Keys     []keyValue
}

func (l listing) byKey() map[string]keyValue {
	keys := make(map[string]keyValue, len(l.Keys))
	for _, kv := range l.Keys {
		keys[kv.Key] = kv
	}
	return keys
}

type kind string

const (
	kindGet    kind = "get"
	kindRange  kind = "range"
	kindPut    kind = "put"
	kindDelete kind = "delete"
	// kindSwap writes if Key has the mod revision Expected, and reads its group otherwise.
	kindSwap kind = "compare-and-swap"
	// kindGuarded writes if the client holds the lock.
	kindGuarded kind = "guarded put"
)

type outcome string

const (
	acknowledged outcome = "acknowledged"
	// refused means an error that promises that nothing happened.
	refused outcome = "refused"
	unknown outcome = "unknown"
)

// operation is one request and its response.
type operation struct {
	Client string
	Kind   kind
	// Key is the key that is read, compared or written first. For a range it is the prefix.
	Key      string
	Expected int64 `json:",omitempty"`
	// All keys in Puts get Value, which no other operation writes. Delete is deleted after them.
	Puts   []string `json:",omitempty"`
	Value  string   `json:",omitempty"`
	Lease  int64    `json:",omitempty"`
	Delete string   `json:",omitempty"`

	Call, Return instant
	Outcome      outcome
	Error        string `json:",omitempty"`
	// Revision is that of the response's header.
	Revision int64 `json:",omitempty"`
	// Wrote is whether the operation made a revision.
	Wrote   bool       `json:",omitempty"`
	Deleted bool       `json:",omitempty"`
	Read    []keyValue `json:",omitempty"`
}

func (o operation) String() string {
	return fmt.Sprintf("%s %s %q by %s (%v to %v, %s, revision %d)",
		o.Kind, o.Key, o.Value, o.Client, o.Call, o.Return, strings.TrimSpace(string(o.Outcome)+" "+o.Error), o.Revision)
}

func (o operation) isRead() bool { return o.Kind == kindGet || o.Kind == kindRange }

// event is a put, or a deletion if KV does not exist.
type event struct {
	KV   keyValue
	Prev keyValue `json:",omitzero"`
	// PrevCompacted is whether Prev is missing and a read of its revision failed as compacted.
	PrevCompacted bool `json:",omitempty"`
}

// watchResponse is a progress notification if it has no events.
type watchResponse struct {
	At       instant
	Revision int64
	Term     uint64
	Events   []event `json:",omitempty"`
}

// watchSession is a list and all that one watcher received after it, over any number of watches.
// A compaction ends it.
type watchSession struct {
	Watcher   string
	PrevKV    bool
	List      listing
	Responses []watchResponse
	Watches   int
	Compacted bool
}

// position returns the revision up to which the server claims to have sent everything.
func (r watchResponse) position() int64 {
	if len(r.Events) == 0 {
		return r.Revision
	}
	return r.Events[len(r.Events)-1].KV.Mod
}

func (s *watchSession) position() int64 {
	if len(s.Responses) == 0 {
		return s.List.Revision
	}
	return s.Responses[len(s.Responses)-1].position()
}

// lease is the life of one lease as its owner saw it.
type lease struct {
	ID  int64
	TTL time.Duration
	// Term is the Raft term in the response to the grant.
	Term uint64
	// Renewed is when the last acknowledged keepalive was sent, or else the grant.
	Renewed  instant
	Renewals int
	// Kept is true if the owner renews the lease for the whole run, so that it must never expire.
	Kept bool `json:",omitempty"`
	// NotFound is when a keepalive reported that the lease was gone.
	NotFound instant `json:",omitempty"`
	// RevokeSent is 0 for an abandoned lease. Revoked is the revision of an acknowledged revoke.
	RevokeSent instant `json:",omitempty"`
	Revoked    int64   `json:",omitempty"`
}

// record is all that the clients saw.
type record struct {
	Operations []operation
	Sessions   []*watchSession
	Leases     []lease
	// Final is read after the writers have stopped. Its revision is 0 if that read failed.
	Final    listing
	Duration time.Duration
	Rate     float64
	// Etcd is Config.Etcd.
	Etcd bool
}
