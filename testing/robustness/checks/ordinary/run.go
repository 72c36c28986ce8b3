package ordinary

import (
	"cmp"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"maps"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"dev.etcdj/testing/kit/link"
	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
	"google.golang.org/protobuf/proto"
)

// Cluster is a running cluster without data.
type Cluster struct {
	// Endpoints has host:port of each member, the leader's first.
	Endpoints []string
	// TLSEndpoints maps each of them to the member's port with TLS, if the work wants one.
	TLSEndpoints map[string]string
	// TakeAway kills or pauses a member. The function that it returns waits until the member is healthy again.
	TakeAway func(endpoint string, kill bool) (bringBack func() error)
	// SnapshotsReceived is the number of Raft snapshots that a member has received.
	SnapshotsReceived func(endpoint string) (uint64, error)
}

// Step is a part of a work that is timed and compared by itself.
type Step struct {
	Name      string
	Took      time.Duration
	responses responses
	traits    map[string]string
	timedOut  bool
	untimed   bool
	fastest   time.Duration // of the requests, in a step that counts round trips
}

// Result has the steps of a run, up to the first that failed.
type Result []*Step

// Took is the time of all steps.
func (r Result) Took() (sum time.Duration) {
	for _, s := range r {
		sum += s.Took
	}
	return sum
}

// referenceLimit ends a step that hangs on etcd.
const referenceLimit = 3 * time.Minute

func allowed(reference time.Duration) time.Duration { return 3*reference + 5*time.Second }

// Compare returns an error if a response differs from the reference, if a stream has a trait that it has in no step
// of the reference, or if a step or the whole run took too long.
func (r Result) Compare(reference Result) error {
	var problems []error
	checkTime := func(name string, took, reference time.Duration) {
		if took > allowed(reference) && !r[0].untimed {
			problems = append(problems, fmt.Errorf("%s: %.1f s, and %.1f s on etcd", name, took.Seconds(), reference.Seconds()))
		}
	}
	known := map[string]string{}
	for _, s := range reference {
		maps.Copy(known, s.traits)
	}
	for i, s := range r {
		for _, trait := range slices.Sorted(maps.Keys(s.traits)) {
			if _, ok := known[trait]; !ok {
				known[trait] = s.traits[trait]
				problems = append(problems, fmt.Errorf("%s: %s (%s), which never happens on etcd", s.Name, trait, s.traits[trait]))
			}
		}
		if err := s.responses.compare(&reference[i].responses); err != nil {
			problems = append(problems, fmt.Errorf("%s: %w", s.Name, err))
		}
		checkTime(s.Name, s.Took, reference[i].Took)
		if s.fastest > reference[i].fastest+distantRoundTrip*3/4 {
			problems = append(problems, fmt.Errorf("%s: a round trip more than on etcd, at best %d ms against %d ms", s.Name, s.fastest.Milliseconds(), reference[i].fastest.Milliseconds()))
		}
	}
	checkTime("all steps", r.Took(), reference.Took())
	return errors.Join(problems...)
}

// run is one run of a work. After a step has failed, the later ones do nothing.
type run struct {
	Cluster
	ctx       context.Context
	fail      context.CancelCauseFunc
	transport transport
	hosts     Hosts
	link      link.Link // of the clients
	// control uses gRPC on a plain link, for the fills and for reading the revision.
	control           *client
	reference, result Result
	current           *Step
	traits            traits
	err               error
	// lastOrdered is the last revision that stands for the same write in every run.
	lastOrdered atomic.Int64
	revision    int64 // at the end of the last step
	// firstRevision is the oldest revision that the work may ask for.
	firstRevision int64
	untimed       bool
}

// Run runs the work. With a reference, it gives up a step after twice the time that is allowed.
func (w Work) Run(cluster Cluster, reference Result) (Result, error) {
	r := &run{Cluster: cluster, transport: w.dice.transport, reference: reference,
		hosts: w.Hosts, link: link.Link{RoundTrip: w.clientRoundTrip}, firstRevision: 1, untimed: w.untimed}
	r.ctx, r.fail = context.WithCancelCause(context.Background())
	defer r.fail(nil)
	r.lastOrdered.Store(math.MaxInt64)
	r.control = r.connectBy(link.Link{}, overGRPC, r.Endpoints[0])
	if w.pause > 0 {
		r.link.Gate = &link.Gate{}
	}
	if w.compactions {
		r.writeHistory()
	}
	w.steps(r)
	return r.result, r.err
}

func (r *run) step(name string, do func() error) {
	if r.err != nil {
		return
	}
	limit := referenceLimit
	if r.reference != nil && !r.untimed {
		limit = 2 * allowed(r.reference[len(r.result)].Took)
	}
	defer time.AfterFunc(limit, func() { r.fail(fmt.Errorf("given up after %.0f s", limit.Seconds())) }).Stop()
	r.current = &Step{Name: name, untimed: r.untimed}
	began := time.Now()
	finish := r.disturb()
	err := errors.Join(do(), finish())
	if err == nil {
		err = r.noteRevision()
	}
	if err = errors.Join(context.Cause(r.ctx), err); err != nil {
		r.err = fmt.Errorf("%s: %w", name, err)
		return
	}
	r.current.Took, r.current.traits = time.Since(began), r.traits.take()
	r.result = append(r.result, r.current)
}

func (r *run) noteRevision() error {
	response, err := r.control.Range(r.ctx, &pb.RangeRequest{Key: []byte("none")})
	r.revision = response.GetHeader().GetRevision()
	r.noteText("the revision", fmt.Sprint(r.revision))
	return err
}

// noteLongWrite is note for a write that may outlast the server's request timeout on a slow machine, and is
// applied all the same. If it timed out on etcd, there is no response to compare, and it may time out here too.
func (r *run) noteLongWrite(response proto.Message, err error) error {
	r.current.timedOut = err != nil && strings.Contains(err.Error(), rpctypes.ErrTimeout.Error())
	onEtcd := r.current
	if r.reference != nil {
		onEtcd = r.reference[len(r.result)]
	}
	if onEtcd.timedOut && r.current.timedOut {
		return nil
	}
	if err == nil && !onEtcd.timedOut {
		r.note("the response", response)
	}
	return err
}

// unordered must precede concurrent writes. Of later revisions, only the one after each step is compared.
func (r *run) unordered() { r.lastOrdered.CompareAndSwap(math.MaxInt64, r.revision) }

// request sends the request with this number.
type request func(n int) (proto.Message, error)

// burst is a step that sends all requests at once.
func (r *run) burst(name string, count int, send request) { r.requests(name, count, count, send) }

// requests is a step that keeps a number of requests in flight.
func (r *run) requests(name string, count, inFlight int, send request) {
	r.step(name, func() error {
		return each(count, inFlight, func(n int) error {
			response, err := send(n)
			if err == nil {
				r.note(fmt.Sprint("response ", n), response)
			}
			return err
		})
	})
}

// each calls do with all numbers below count, and counts the errors.
func each(count, goroutines int, do func(n int) error) error {
	errs := make([]error, count)
	var running sync.WaitGroup
	start := make(chan struct{})
	for first := range min(count, goroutines) {
		running.Go(func() {
			<-start
			for n := first; n < count; n += goroutines {
				errs[n] = do(n)
			}
		})
	}
	close(start)
	running.Wait()
	failed := 0
	for _, err := range errs {
		if err != nil {
			failed++
		}
	}
	if failed > 0 {
		return fmt.Errorf("%d of %d failed: %w", failed, count, cmp.Or(errs...))
	}
	return nil
}

// prefix has numbered keys.
type prefix string

const items prefix = "/app/items/"

func (p prefix) key(n int) []byte { return fmt.Appendf(nil, "%s%07d", p, n) }
func (p prefix) end() []byte      { return []byte(clientv3.GetPrefixRangeEnd(string(p))) }

func (p prefix) list() *pb.RangeRequest { return &pb.RangeRequest{Key: []byte(p), RangeEnd: p.end()} }

func (p prefix) putAll(keys, valueBytes int) *pb.TxnRequest {
	txn := &pb.TxnRequest{}
	for n := range keys {
		txn.Success = append(txn.Success, putOp(&pb.PutRequest{Key: p.key(n), Value: value(n, valueBytes)}))
	}
	return txn
}

// value is the same in every run, and cannot be compressed.
func value(n, size int) []byte {
	random := rand.NewPCG(uint64(n), uint64(size))
	bytes := make([]byte, 0, size+8)
	for len(bytes) < size {
		bytes = binary.LittleEndian.AppendUint64(bytes, random.Uint64())
	}
	return bytes[:size]
}

func putOp(put *pb.PutRequest) *pb.RequestOp {
	return &pb.RequestOp{Request: &pb.RequestOp_RequestPut{RequestPut: put}}
}

func getOp(key []byte) *pb.RequestOp {
	return &pb.RequestOp{Request: &pb.RequestOp_RequestRange{RequestRange: &pb.RangeRequest{Key: key}}}
}

const (
	fillKeysPerTxn  = 1000
	fillBytesPerTxn = 500_000
)

// fill is a step that puts items in order. It spreads them over the leases with the first IDs, if leases is not 0.
func (r *run) fill(keys, valueBytes, leases int) {
	perTxn := max(1, min(fillKeysPerTxn, fillBytesPerTxn/valueBytes))
	r.requests("fill", (keys+perTxn-1)/perTxn, 1, func(batch int) (proto.Message, error) {
		txn := &pb.TxnRequest{}
		for n := batch * perTxn; n < min(keys, (batch+1)*perTxn); n++ {
			put := &pb.PutRequest{Key: items.key(n), Value: value(n, valueBytes)}
			if leases > 0 {
				put.Lease = leaseID(n % leases)
			}
			txn.Success = append(txn.Success, putOp(put))
		}
		response, err := r.control.Txn(r.ctx, txn)
		return response.GetHeader(), err
	})
}

func leaseID(n int) int64 { return int64(n + 1) }
