package main

import (
	"context"
	"errors"
	"fmt"
	"math"
	"os/exec"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"dev.etcdj/testing/kit/launch"
	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
)

const (
	// failoverRounds is high, because an election timeout is random.
	failoverRounds = 20
	failoverPutGap = 10 * time.Millisecond
	failoverPutFor = 2 * time.Second
	// writerPatience is short, so that a put that a server has lost counts for little.
	writerPatience = 100 * time.Millisecond
	// failoverSteady is how long puts have to be acknowledged again for a round to be over.
	failoverSteady = 300 * time.Millisecond
	failoverLimit  = 10 * time.Second
	diskStall      = 2500 * time.Millisecond
)

// fault befalls a leader. It returns what brings the member back.
type fault func(leader *Member) (heal func() error, err error)

func ended(by syscall.Signal) fault {
	return func(m *Member) (func() error, error) {
		return func() error {
			m.Process.Wait()
			return m.Start()
		}, m.Process.Signal(by)
	}
}

// nothing is the control: its rounds show how long puts pause without any fault.
func nothing(*Member) (func() error, error) { return func() error { return nil }, nil }

func paused(m *Member) (func() error, error) {
	return func() error { return m.Process.Signal(syscall.SIGCONT) }, m.Process.Signal(syscall.SIGSTOP)
}

// stalledDisk has strace hold up each fdatasync. It returns when the stall is over.
func stalledDisk(m *Member) (func() error, error) {
	strace := exec.Command("strace", "-f", "-p", strconv.Itoa(m.PID()), "-e", "trace=fdatasync", "-e", "signal=none",
		"-e", fmt.Sprintf("inject=fdatasync:delay_enter=%d", diskStall.Microseconds()))
	var said strings.Builder
	strace.Stderr = &said
	if err := strace.Start(); err != nil {
		return nil, err
	}
	time.Sleep(diskStall)
	strace.Process.Kill()
	strace.Wait()
	if !strings.Contains(said.String(), "fdatasync(") {
		return nil, fmt.Errorf("no sync was held up: %s", &said)
	}
	return func() error { return nil }, nil
}

type leaderFailure struct {
	name  string
	fault fault
	// bySignal is true when the moment of the fault is known, and a successor has to take over.
	bySignal bool
}

var (
	noFailure      = leaderFailure{"no fault", nothing, false}
	leaderFailures = []leaderFailure{
		{"SIGTERM", ended(syscall.SIGTERM), true},
		{"SIGKILL", ended(syscall.SIGKILL), true},
		{"SIGSTOP", paused, true},
		{"a stalled disk", stalledDisk, false},
	}
)

const (
	anyPut     = "no put after "
	loneWriter = "a writer waits after "
	successor  = "a successor's first put after "
	failedPuts = "puts failed at the other members after "
)

// failoverBounds wants no time above theirs.
func failoverBounds() map[string]Bound {
	bounds := map[string]Bound{}
	for _, way := range leaderFailures {
		for _, who := range []string{anyPut, loneWriter, successor} {
			bounds[who+way.name+", median"] = Bound{1, true}
			bounds[who+way.name+worstSuffix] = Bound{1, true}
		}
	}
	return bounds
}

// failover makes the leader of a running cluster fail in four ways, again and again, and takes the longest
// time without an acknowledged put around each failure. Puts go to every member, in time and not in turn,
// so that one that hangs holds up no other. That hides lost puts, so the same is taken for a lone writer at a
// follower, who sends a put when the one before is answered. Either may be a pause that has nothing to do with
// the failure, so the time from a signal to the first put that is acknowledged in a later term is taken too.
func failover(b *Bench) (Sample, error) {
	if len(b.Cluster.Members) < 3 {
		return Sample{}, errors.New("failover needs three members: --members 3")
	}
	acks, stop := b.startProbes()
	defer stop()
	var extras []Extra
	for _, way := range append(slices.Clone(leaderFailures), noFailure) {
		var gaps, waits, successions []time.Duration
		failedBefore := acks.failed.Load()
		for range b.Failovers {
			o, err := b.loseLeader(way.fault, acks)
			if err != nil {
				return Sample{}, err
			}
			if way.bySignal && o.succession <= 0 {
				return Sample{}, fmt.Errorf("no put was acknowledged in a later term after %s", way.name)
			}
			gaps, waits, successions = append(gaps, o.gap), append(waits, o.wait), append(successions, o.succession)
		}
		extras = append(extras, medianAndWorst(anyPut+way.name, gaps)...)
		extras = append(extras, medianAndWorst(loneWriter+way.name, waits)...)
		if way.bySignal {
			extras = append(extras, medianAndWorst(successor+way.name, successions)...)
		}
		extras = append(extras,
			Extra{failedPuts + way.name, "a round", float64(acks.failed.Load()-failedBefore) / float64(len(gaps))})
	}
	return Sample{Extras: extras}, nil
}

// startProbes sends puts to every member until stop is called.
func (b *Bench) startProbes() (acks *acknowledged, stop func()) {
	acks = &acknowledged{last: time.Now(), terms: &terms{}}
	ctx, cancel := context.WithCancel(context.Background())
	for _, m := range b.Cluster.Members {
		go acks.putTo(ctx, m)
	}
	time.Sleep(failoverPutFor) // the first puts of new connections belong to no round
	return acks, cancel
}

func medianAndWorst(name string, times []time.Duration) []Extra {
	slices.Sort(times)
	return []Extra{
		{name + ", median", "ms", medianOf(times, inMillis)},
		{name + worstSuffix, "ms", inMillis(times[len(times)-1])},
	}
}

func failoverPage(row *Row, s *summary) {
	for _, way := range leaderFailures {
		row.addExtra(s, way.name+": longest time without a put, ms", anyPut+way.name+", median")
		// A mean that is rounded up hides no failure.
		s.row(way.name+": failed puts per failover", func(side string) string {
			failed := row.Sides[side].extraValues(failedPuts + way.name)
			return grouped(int(math.Ceil(total(failed, func(n float64) float64 { return n }) / float64(len(failed)))))
		}, noRatio)
	}
}

// outage is what clients saw of one failure.
type outage struct {
	gap        time.Duration // the longest time without an acknowledged probe
	wait       time.Duration // the same for the lone writer
	succession time.Duration // from the fault to anybody's first put in a later term; 0 without one
}

// loseLeader has the fault befall the leader, watches the puts, and brings the member back.
func (b *Bench) loseLeader(befall fault, acks *acknowledged) (o outage, err error) {
	endpoints, err := b.Cluster.Endpoints()
	if err != nil {
		return o, err
	}
	at := slices.IndexFunc(b.Cluster.Members, func(m *Member) bool { return m.Endpoint() == endpoints[0] })
	leader := b.Cluster.Members[at]
	follower, err := launch.Dial(endpoints[1])
	if err != nil {
		return o, err
	}
	defer follower.Close()
	writing, stop := context.WithCancel(context.Background())
	defer stop()
	acks.counting.Store(true)
	writer := &acknowledged{terms: acks.terms}
	go writer.putInTurn(writing, pb.NewKVClient(follower))
	if err := writer.awaitSteady(); err != nil {
		return o, err
	}
	acks.victim.Store(leader)
	writer.take()
	acks.take()
	acks.terms.watch()
	heal, err := befall(leader)
	if err != nil {
		return o, err
	}
	err = acks.awaitSteady()
	o = outage{acks.take(), writer.take(), acks.terms.untilLater()}
	stop()
	if err := errors.Join(err, heal()); err != nil {
		return o, err
	}
	if err := b.Cluster.AwaitReady(time.Minute); err != nil {
		return o, err
	}
	acks.counting.Store(false)
	// The round's last puts end meanwhile. Elections that the return may cause belong to no round.
	time.Sleep(failoverPutFor)
	return o, nil
}

// terms follows the terms in which puts are acknowledged.
type terms struct {
	sync.Mutex
	highest uint64
	since   time.Time
	later   time.Duration
}

// watch begins to wait for a term above all that were seen.
func (t *terms) watch() {
	t.Lock()
	defer t.Unlock()
	t.since, t.later = time.Now(), 0
}

func (t *terms) saw(term uint64) {
	t.Lock()
	defer t.Unlock()
	if term > t.highest && t.later == 0 {
		t.later = time.Since(t.since)
	}
	t.highest = max(t.highest, term)
}

// untilLater is the time from watch to the first put of a later term, or 0.
func (t *terms) untilLater() time.Duration {
	t.Lock()
	defer t.Unlock()
	return t.later
}

// acknowledged keeps the longest time between two acknowledged puts of anybody.
type acknowledged struct {
	victim   atomic.Pointer[Member] // of the last round
	counting atomic.Bool            // whether a put that is sent now belongs to a round
	failed   atomic.Int64           // puts that were sent to others
	terms    *terms                 // shared by all who put

	sync.Mutex
	last    time.Time
	longest time.Duration
	count   int
}

func (a *acknowledged) now(put *pb.PutResponse) {
	a.terms.saw(put.Header.RaftTerm)
	a.Lock()
	defer a.Unlock()
	a.longest = max(a.longest, time.Since(a.last))
	a.last = time.Now()
	a.count++
}

// awaitSteady returns when as many more puts were acknowledged as two members get in failoverSteady.
func (a *acknowledged) awaitSteady() error {
	count := func() int {
		a.Lock()
		defer a.Unlock()
		return a.count
	}
	wanted := count() + 2*int(failoverSteady/failoverPutGap)
	for began := time.Now(); count() < wanted; time.Sleep(failoverPutGap) {
		if time.Since(began) > failoverLimit {
			return fmt.Errorf("no writes %v after the leader's failure", failoverLimit)
		}
	}
	time.Sleep(failoverSteady)
	return nil
}

func (a *acknowledged) take() time.Duration {
	a.Lock()
	defer a.Unlock()
	longest := max(a.longest, time.Since(a.last))
	a.longest = 0
	return longest
}

func (a *acknowledged) putTo(ctx context.Context, m *Member) {
	conn, err := m.Dial()
	if err != nil {
		return
	}
	defer conn.Close()
	kv := pb.NewKVClient(conn)
	put := &pb.PutRequest{Key: key("failover", 0), Value: value(valueBytes, seeded(0))}
	for ctx.Err() == nil {
		go func() {
			spared := a.counting.Load() && a.victim.Load() != m
			call, cancel := context.WithTimeout(ctx, failoverPutFor)
			defer cancel()
			if answer, err := kv.Put(call, put); err == nil {
				a.now(answer)
			} else if spared && a.victim.Load() != m {
				a.failed.Add(1)
			}
		}()
		time.Sleep(failoverPutGap)
	}
}

func (a *acknowledged) putInTurn(ctx context.Context, kv pb.KVClient) {
	put := &pb.PutRequest{Key: key("failover", 1), Value: value(valueBytes, seeded(0))}
	for ctx.Err() == nil {
		call, cancel := context.WithTimeout(ctx, writerPatience)
		if answer, err := kv.Put(call, put); err == nil {
			a.now(answer)
		}
		cancel()
	}
}
