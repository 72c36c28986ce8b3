package ordinary

import (
	"fmt"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/protobuf/proto"
)

// Hosts are the conditions under which a work runs. The caller provides the exported ones.
type Hosts struct {
	Members                  int
	PeerRoundTrip, SyncDelay time.Duration
	// TLS gives each member a second client port.
	TLS             bool
	clientRoundTrip time.Duration
	// The clients stop reading for this long in every pauseEvery-th step, from firstPause on.
	pause       time.Duration
	firstPause  int
	compactions bool
}

// condition is a set of conditions that a kind may draw.
type condition int

const (
	distantMembers condition = 1 << iota
	slowDisk
	pauses
	compactions
	anyCondition = distantMembers | slowDisk | pauses | compactions
)

const (
	pauseEvery = 4
	// With compactions, the work begins with overwritten keys. Each of its first steps compacts a part of them.
	historyKeys            = 500
	historyRevisions       = 40
	revisionsPerCompaction = 4
)

// drawHosts leaves the largest sizes on plain hosts, where they already bring etcd near its request timeout.
func (d *dice) drawHosts(k Kind) Hosts {
	h := Hosts{Members: k.members}
	if d.largest {
		return h
	}
	if k.conditions&distantMembers != 0 {
		if millis := []int{0, 0, 0, 2, 30}[d.random.IntN(5)]; millis > 0 {
			h.Members, h.PeerRoundTrip = 3, time.Duration(d.number("ms between members", millis, millis))*time.Millisecond
		}
	}
	if k.farthestMillis > 0 && d.random.IntN(2) == 0 {
		h.clientRoundTrip = time.Duration(d.number("ms to clients", k.farthestMillis/10, k.farthestMillis)) * time.Millisecond
	}
	if k.conditions&slowDisk != 0 && d.option("fsync of 5 ms") {
		h.SyncDelay = 5 * time.Millisecond
	}
	if k.conditions&pauses != 0 && d.random.IntN(2) == 0 {
		h.pause, h.firstPause = time.Duration(d.number("ms pauses", 200, 2000))*time.Millisecond, d.random.IntN(pauseEvery)
	}
	h.compactions = k.conditions&compactions != 0 && d.option("compactions")
	return h
}

// writeHistory gives the compactions revisions that no read or watcher of the work needs.
func (r *run) writeHistory() {
	r.requests("history", historyRevisions, 1, func(int) (proto.Message, error) {
		response, err := r.control.Txn(r.ctx, prefix("/app/history/").putAll(historyKeys, 100))
		return response.GetHeader(), err
	})
	r.firstRevision = r.revision + 1
}

// disturb starts the pause and the compaction of the current step, if it has them.
func (r *run) disturb() (finish func() error) {
	step := len(r.result)
	resume := func() {}
	if r.hosts.pause > 0 && step%pauseEvery == r.hosts.firstPause {
		resume = r.link.Gate.Pause()
		time.AfterFunc(r.hosts.pause, resume)
	}
	compacted := func() error { return nil }
	if revision := int64(step * revisionsPerCompaction); step > 0 && revision < r.firstRevision {
		compacted = inBackground(func() error { return r.compact(revision) })
	}
	return func() error {
		resume()
		return compacted()
	}
}

func (r *run) compact(revision int64) error {
	if _, err := r.control.Compact(r.ctx, &pb.CompactionRequest{Revision: revision, Physical: true}); err != nil {
		return fmt.Errorf("the compaction: %w", err)
	}
	return nil
}

func inBackground(do func() error) (await func() error) {
	done := make(chan error, 1)
	go func() { done <- do() }()
	return func() error { return <-done }
}
