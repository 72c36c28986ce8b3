// Package neighbour has the clients that overload a member beside the replay. Each runs in a closed
// loop, and tries again 10 ms after an error.
//
// Read in this order: neighbour, kinds, raw, process.
package neighbour

import (
	"context"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
)

const (
	retryAfter     = 10 * time.Millisecond
	requestTimeout = time.Minute
)

// Kind is one neighbour.
type Kind struct {
	Name, About string
	// Prefix is where it writes; empty if it only reads.
	Prefix string
	// Shared is true if it runs in the API servers' process, on their connections.
	Shared bool
	// Bulk is true if one response may take longer than a round.
	Bulk bool
	// Runaway is true if it floods the member with writes, and so must wait longer than the control plane.
	Runaway bool

	connections int
	// prepare returns the loops, each of which is called again and again.
	prepare func(ctx context.Context, l *Load) ([]loop, error)
}

type loop func(ctx context.Context) error

// Tally is what a neighbour has got done.
type Tally struct {
	Elapsed      time.Duration
	Done, Errors int64         // requests
	P99          time.Duration // of the requests that were done
	FirstError   string
	Events       int64 // that its watchers received
	Received     int64 // bytes, by a neighbour in a process of its own
}

// Running is a neighbour that is connected and waits for Begin.
type Running interface {
	Begin()
	// End cancels the requests in flight, which count neither as done nor as errors.
	End() (Tally, error)
}

// Load is a neighbour in this process.
type Load struct {
	clients []*clientv3.Client
	percent int
	loops   []loop
	ctx     context.Context
	cancel  context.CancelFunc
	running sync.WaitGroup
	began   time.Time
	// latencies has a slice for each loop.
	latencies [][]time.Duration

	errors, events atomic.Int64
	firstError     atomic.Pointer[string]
}

// Prepare readies the neighbour on these clients, at a percentage of its size.
func (k Kind) Prepare(clients []*clientv3.Client, percent int) (*Load, error) {
	l := &Load{clients: clients, percent: percent}
	l.ctx, l.cancel = context.WithCancel(context.Background())
	var err error
	if l.loops, err = k.prepare(l.ctx, l); err != nil {
		l.cancel()
		return nil, err
	}
	return l, nil
}

func scaled(count, percent int) int { return max(1, count*percent/100) }

func (l *Load) client(n int) *clientv3.Client { return l.clients[n%len(l.clients)] }

func (l *Load) Begin() {
	l.began = time.Now()
	l.latencies = make([][]time.Duration, len(l.loops))
	for i, step := range l.loops {
		l.running.Go(func() {
			for l.ctx.Err() == nil {
				ctx, cancel := context.WithTimeout(l.ctx, requestTimeout)
				sent := time.Now()
				err := step(ctx)
				cancel()
				if err == nil {
					l.latencies[i] = append(l.latencies[i], time.Since(sent))
				} else {
					l.fail(err)
					time.Sleep(retryAfter)
				}
			}
		})
	}
}

func (l *Load) fail(err error) {
	if l.ctx.Err() == nil && l.errors.Add(1) == 1 {
		text := err.Error()
		l.firstError.Store(&text)
	}
}

func (l *Load) End() (Tally, error) {
	t := Tally{Elapsed: time.Since(l.began)}
	l.cancel()
	l.running.Wait()
	done := slices.Concat(l.latencies...)
	if slices.Sort(done); len(done) > 0 {
		t.P99 = done[len(done)*99/100]
	}
	t.Done, t.Errors, t.Events = int64(len(done)), l.errors.Load(), l.events.Load()
	if text := l.firstError.Load(); text != nil {
		t.FirstError = *text
	}
	return t, nil
}
