package main

import (
	"context"
	"errors"
	"fmt"
	"os/exec"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
)

const (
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
			<-m.ended
			return m.Start()
		}, m.process.Process.Signal(by)
	}
}

func paused(m *Member) (func() error, error) {
	return func() error { return m.process.Process.Signal(syscall.SIGCONT) }, m.process.Process.Signal(syscall.SIGSTOP)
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

var failures = []struct {
	name  string
	fault fault
}{{"SIGTERM", ended(syscall.SIGTERM)}, {"SIGKILL", ended(syscall.SIGKILL)}, {"SIGSTOP", paused}, {"a stalled disk", stalledDisk}}

const (
	anyPut     = "no put after "
	loneWriter = "a writer waits after "
)

// failoverBounds wants no time above theirs.
func failoverBounds() map[string]Bound {
	bounds := map[string]Bound{}
	for _, way := range failures {
		for _, who := range []string{anyPut, loneWriter} {
			bounds[who+way.name+", median"] = Bound{1, true}
			bounds[who+way.name+", worst"] = Bound{1, true}
		}
	}
	return bounds
}

// failover makes the leader of a running cluster fail in four ways, again and again, and takes the longest
// time without an acknowledged put around each failure. Puts go to every member, in time and not in turn,
// so that one that hangs holds up no other. That hides lost puts, so the same is taken for a lone writer at a
// follower, who sends a put when the one before is answered.
func failover(b *Bench) (Sample, error) {
	if len(b.Cluster.Members) < 3 {
		return Sample{}, errors.New("failover needs three members: --members 3")
	}
	meter, err := b.StartMeter()
	if err != nil {
		return Sample{}, err
	}
	acks := &acknowledged{last: time.Now()}
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	for _, m := range b.Cluster.Members {
		go acks.putTo(ctx, m)
	}
	time.Sleep(failoverPutFor) // the first puts of new connections belong to no round
	var extras []Extra
	for _, way := range failures {
		var gaps, waits []time.Duration
		failedBefore := acks.failed.Load()
		for range b.Failovers {
			gap, wait, err := b.loseLeader(way.fault, acks)
			if err != nil {
				return Sample{}, err
			}
			gaps, waits = append(gaps, gap), append(waits, wait)
		}
		time.Sleep(failoverPutFor)
		extras = append(extras, medianAndWorst(anyPut+way.name, gaps)...)
		extras = append(extras, medianAndWorst(loneWriter+way.name, waits)...)
		extras = append(extras,
			Extra{"puts failed at the other members after " + way.name, "a round", float64(acks.failed.Load()-failedBefore) / float64(len(gaps))})
	}
	s, err := meter.Stop()
	s.Extras = extras
	return s, err
}

func medianAndWorst(name string, times []time.Duration) []Extra {
	slices.Sort(times)
	return []Extra{
		{name + ", median", "ms", inMillis(times[len(times)/2])},
		{name + ", worst", "ms", inMillis(times[len(times)-1])},
	}
}

// loseLeader has the fault befall the leader, watches the puts, and brings the member back.
func (b *Bench) loseLeader(befall fault, acks *acknowledged) (gap, wait time.Duration, err error) {
	endpoints, err := b.Cluster.Endpoints()
	if err != nil {
		return 0, 0, err
	}
	at := slices.IndexFunc(b.Cluster.Members, func(m *Member) bool { return hostPort(m.ClientURL) == endpoints[0] })
	leader := b.Cluster.Members[at]
	follower, err := dial(endpoints[1])
	if err != nil {
		return 0, 0, err
	}
	defer follower.Close()
	writing, stop := context.WithCancel(context.Background())
	defer stop()
	writer := &acknowledged{}
	go writer.putInTurn(writing, pb.NewKVClient(follower))
	if err := writer.awaitSteady(); err != nil {
		return 0, 0, err
	}
	acks.victim.Store(leader)
	writer.take()
	acks.take()
	heal, err := befall(leader)
	if err != nil {
		return 0, 0, err
	}
	err = acks.awaitSteady()
	gap, wait = acks.take(), writer.take()
	stop()
	if err := errors.Join(err, heal()); err != nil {
		return 0, 0, err
	}
	if err := b.Cluster.AwaitReady(time.Minute); err != nil {
		return 0, 0, err
	}
	// Elections that the return may cause belong to no round.
	time.Sleep(2 * time.Second)
	return gap, wait, nil
}

// acknowledged keeps the longest time between two acknowledged puts of anybody.
type acknowledged struct {
	victim atomic.Pointer[Member] // of the last round
	failed atomic.Int64           // puts that were sent to others

	sync.Mutex
	last    time.Time
	longest time.Duration
	count   int
}

func (a *acknowledged) now() {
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
			spared := a.victim.Load() != m
			call, cancel := context.WithTimeout(ctx, failoverPutFor)
			defer cancel()
			if _, err := kv.Put(call, put); err == nil {
				a.now()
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
		if _, err := kv.Put(call, put); err == nil {
			a.now()
		}
		cancel()
	}
}
