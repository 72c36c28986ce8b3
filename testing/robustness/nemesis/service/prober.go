// Package service checks that clients which have all endpoints are served while a healthy quorum exists.
//
// Prober (prober.go) runs the clients and takes note of the faults. A judge (judge.go) keeps the time
// for which each client has waited, by a clock that leaves out a shortage of CPU (clock.go).
package service

import (
	"context"
	"fmt"
	"sync"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"dev.etcdj/testing/robustness/nemesis/check"
)

const (
	key = "/service/probe"
	// A call begins every callInterval, so one that hangs does not hold up the next.
	callInterval = 250 * time.Millisecond
	callTimeout  = 4 * time.Second
	// A watch is opened again after this many responses, so that the watches return to a member that was down.
	responsesPerWatch = 20
)

// Prober runs the clients. Its methods may be called from any goroutine.
type Prober struct {
	Clock   *Clock
	began   time.Time
	voters  int
	stop    context.CancelFunc
	running sync.WaitGroup

	mu    sync.Mutex
	judge *judge // guarded by mu
}

// Start starts the clients. connect returns a new client of all voters, which closes when the context ends.
// pids returns the voters' present processes.
func Start(pids func() []int, connect func(context.Context) (*clientv3.Client, error), logf func(string, ...any)) (*Prober, error) {
	voters := len(pids())
	ctx, stop := context.WithCancel(context.Background())
	p := &Prober{Clock: &Clock{}, began: time.Now(), voters: voters, stop: stop, judge: newJudge(voters, logf)}
	// A client takes its endpoints in turn. With a client of its own, each kind of call reaches all of them.
	var putter, getter, watcher *clientv3.Client
	for _, client := range []**clientv3.Client{&putter, &getter, &watcher} {
		var err error
		if *client, err = connect(ctx); err != nil {
			stop()
			return nil, err
		}
	}
	p.running.Go(func() { p.Clock.run(ctx, pids) })
	p.running.Go(func() { p.call(ctx, "puts", putter, clientv3.OpPut(key, "")) })
	p.running.Go(func() { p.call(ctx, "gets", getter, clientv3.OpGet(key)) })
	for i := range voters {
		p.running.Go(func() { p.watch(ctx, fmt.Sprint("watch ", i+1), watcher) })
	}
	return p, nil
}

// update brings the judge to the present, and then makes the change.
func (p *Prober) update(change func(*judge)) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.judge.advance(p.Clock.Now())
	change(p.judge)
}

// Impair says that a voter is not healthy until end is called.
func (p *Prober) Impair(member, cause string, harm Harm) (end func()) {
	i := &impairment{member, cause, harm}
	p.update(func(j *judge) { j.impairments[i] = true })
	return func() { p.update(func(j *judge) { delete(j.impairments, i) }) }
}

func (p *Prober) call(ctx context.Context, name string, client *clientv3.Client, op clientv3.Op) {
	var some, all *waiter
	p.update(func(j *judge) { some, all = j.newWaiter(someCalls, name), j.newWaiter(allCalls, name) })
	// outcomes has those of the calls in flight, in the order of their starts. callTimeout keeps it from filling.
	outcomes := make(chan chan error, 2*callTimeout/callInterval)
	defer close(outcomes)
	p.running.Go(func() {
		successes := 0
		for outcome := range outcomes {
			if err := <-outcome; err != nil {
				successes = 0
				p.update(func(*judge) { some.lastError, all.lastError = err, err })
			} else if successes++; successes > p.voters {
				p.update(func(j *judge) { j.endWait(all) })
			}
		}
	})
	for ; ctx.Err() == nil; time.Sleep(callInterval) {
		outcome := make(chan error, 1)
		outcomes <- outcome
		p.running.Go(func() {
			attempt, cancel := context.WithTimeout(ctx, callTimeout)
			defer cancel()
			_, err := client.Do(attempt, op)
			if outcome <- err; err == nil {
				p.update(func(j *judge) { j.endWait(some) })
			}
		})
	}
}

// watch requires a leader, as Kubernetes does. Without that, a member that is cut off keeps the watch.
func (p *Prober) watch(ctx context.Context, name string, client *clientv3.Client) {
	var w *waiter
	p.update(func(j *judge) { w = j.newWaiter(watches, name) })
	for ; ctx.Err() == nil; time.Sleep(callInterval) {
		stream := clientv3.NewWatcher(client)
		responses := stream.Watch(clientv3.WithRequireLeader(ctx), key)
		for count, open := 0, true; open && count < responsesPerWatch; count++ {
			_, open = <-responses
			p.update(func(j *judge) { j.endWait(w) })
		}
		stream.Close()
	}
}

// Finish stops the clients, and returns one result for each promise.
func (p *Prober) Finish() (results []check.Result) {
	p.update(func(j *judge) { results = j.results() })
	results[0].Detail += fmt.Sprintf("; the clock counted %.0f%% of the time", 100*p.Clock.Now().Seconds()/time.Since(p.began).Seconds())
	p.stop()
	p.running.Wait()
	return results
}
