package replay

import (
	"context"
	"fmt"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"
)

// podsPerWave is how many pods get their first version while as many others get their second.
const podsPerWave = 4000

// Store is a filled cluster on which the load can be played several times, each time for as long as
// some other work takes. The members may restart in between.
type Store struct {
	config   Config
	objects  [watchedKinds][]*object
	schedule *schedule
	next     request // the first request of the next Play
	// Bytes is the sum of the pods' values, live and history.
	Bytes int64
}

// Fill stores the nodes and their leases, and pods until their values take `bytes`. Each pod is
// written twice, so half of the bytes are history, and its rows alternate with live ones.
func Fill(ctx context.Context, config Config, bytes int64) (*Store, error) {
	config.Size.Pods, config.Size.Events, config.Warmup = 0, 0, 0
	r, err := newRun(config)
	defer r.closeClients()
	if err == nil {
		err = r.fill(ctx)
	}
	s := &Store{}
	var older []*object
	for err == nil && (s.Bytes < bytes || len(older) > 0) {
		var newer, wave []*object
		for len(newer) < podsPerWave && s.Bytes < bytes {
			pod := newObject(r.Corpus, pods, uint64(len(r.objects[pods])))
			r.objects[pods], newer = append(r.objects[pods], pod), append(newer, pod)
			s.Bytes += 2 * int64(pod.source.Versions[runningPod].Size())
		}
		for i := range max(len(older), len(newer)) {
			for _, from := range [][]*object{older, newer} {
				if i < len(from) {
					wave = append(wave, from[i])
				}
			}
		}
		err, older = r.putPods(ctx, wave), newer
	}
	if err != nil {
		return nil, fmt.Errorf("after %d pods: %w", len(r.objects[pods]), err)
	}
	r.Size.Pods = len(r.objects[pods])
	s.config, s.objects, s.schedule = r.Config, r.objects, newSchedule(r)
	return s, nil
}

func (r *run) putPods(ctx context.Context, objects []*object) error {
	putting, ctx := errgroup.WithContext(ctx)
	putting.SetLimit(fillParallel)
	for len(objects) > 0 && ctx.Err() == nil {
		count, size := 0, 0
		for ; count < min(fillOps, len(objects)) && size < fillBytes; count++ {
			size += objects[count].source.Versions[runningPod].Size()
		}
		batch := objects[:count]
		objects = objects[count:]
		putting.Go(func() error { return r.putAll(ctx, r.servers[0].clients[pods], batch, runningPod, size, 0) })
	}
	return putting.Wait()
}

func newRun(config Config) (*run, error) {
	r := &run{Config: config, began: time.Now()}
	return r, r.connectAPIServers()
}

// Pods is the number of live pods.
func (s *Store) Pods() int { return s.config.Size.Pods }

// Period is a span of time, without its end.
type Period struct{ From, To time.Time }

// Played is the result of Store.Play.
type Played struct {
	*Result
	run *run
}

// Latency summarizes the acknowledged writes of pods, nodes and node leases that were due in the periods.
func (p Played) Latency(periods ...Period) Percentiles {
	var latencies []time.Duration
	for _, l := range p.run.ledgers {
		for _, w := range l.acknowledged {
			due := p.run.began.Add(w.due)
			for _, period := range periods {
				if !due.Before(period.From) && due.Before(period.To) {
					latencies = append(latencies, w.answered-w.due)
				}
			}
		}
	}
	return percentiles(latencies)
}

// Play runs the writes and watches until `work` returns, and then checks what the watches got.
func (s *Store) Play(ctx context.Context, work func() error) (Played, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	r, err := newRun(s.config)
	defer r.closeClients()
	if err != nil {
		return Played{}, err
	}
	first, err := currentRevision(ctx, r.servers[0].idle[0])
	if err != nil {
		return Played{}, err
	}
	r.objects, s.schedule.run = s.objects, r
	if s.next.object == nil {
		s.next = s.schedule.next()
	}
	// The schedule's clock stands still between two calls.
	r.began = time.Now().Add(-s.next.due)
	for _, server := range r.servers {
		r.watchAll(ctx, server, first, false)
	}
	sending, stop := context.WithCancel(ctx)
	var loading sync.WaitGroup
	loading.Go(func() { s.load(ctx, sending, r) })
	err = work()
	stop()
	loading.Wait()
	last := r.drain(ctx, r.servers[0].idle[0])
	cancel()
	r.watching.Wait()
	r.evaluate(last)
	return Played{&r.result, r}, err
}

// load sends each request when it is due until `sending` ends, and returns when all have ended.
func (s *Store) load(ctx, sending context.Context, r *run) {
	queue := make(chan request)
	var workers sync.WaitGroup
	defer workers.Wait()
	defer close(queue)
	for started := 0; sending.Err() == nil; s.next = s.schedule.next() {
		q := s.next
		time.Sleep(q.due - r.now())
		q.server = r.servers[q.sequence%uint64(len(r.servers))]
		select {
		case queue <- q:
			continue
		default:
		}
		if started < requestsPerAPIServer*len(r.servers) {
			started++
			workers.Go(func() { r.work(ctx, q, queue) })
			continue
		}
		select {
		case queue <- q:
		case <-sending.Done():
			r.mu.Lock()
			r.result.NotSent = int((r.now() - q.due).Seconds() * r.Size.WriteRate())
			r.mu.Unlock()
			return
		}
	}
}
