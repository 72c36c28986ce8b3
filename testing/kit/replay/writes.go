package replay

import (
	"context"
	"errors"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

const (
	// requestsPerAPIServer is kube-apiserver's default limit on requests in flight. At the limit
	// the next request waits, and its latency still counts from the time it was due.
	requestsPerAPIServer = 600
	requestTimeout       = 20 * time.Second
	// sendGrace is how long after the end of the load a write that is due may still be sent.
	sendGrace       = time.Second
	conflictEvery   = 100
	writesPerRead   = 10
	conflictRetries = 3
)

type verb uint8

const (
	create verb = iota
	update
	remove
	read
)

// request is one scheduled write or point read.
type request struct {
	verb     verb
	object   *object // nil for a GET of an idle kind
	idleKind int
	version  int // of the corpus object
	sequence uint64
	due      time.Duration
	conflict bool // the first attempt compares with a stale revision
	server   *apiServer
	// The write waits until the object's previous write has closed `after`, and then closes `done`.
	after, done chan struct{}
}

// podLife begins with the end of a running pod, whose successor then takes its place.
var podLife = []struct {
	verb    verb
	version int
}{{update, 5}, {remove, 0}, {create, 0}, {update, 1}, {update, 2}, {update, 3}, {update, runningPod}}

// schedule produces the requests in the order in which they are due. It is the same in every run.
type schedule struct {
	run    *run
	random *rand.Rand
	rates  []float64 // per kind, and then point reads
	counts []int
	before []int // the counts at the time 0
	total  uint64
	// lives are the pods that are being replaced. Each gets one write about every second.
	lives     []life
	running   []*object // the other pods, in the order in which they will be replaced
	podNumber uint64
}

type life struct {
	pod  *object
	step int
}

func newSchedule(r *run) *schedule {
	size := r.Size
	s := &schedule{random: rand.New(rand.NewPCG(1, 2)), podNumber: uint64(size.Pods),
		counts: make([]int, kindCount+1), running: slices.Clone(r.objects[pods])}
	s.restart(r, size)
	s.random.Shuffle(len(s.running), func(i, j int) { s.running[i], s.running[j] = s.running[j], s.running[i] })
	for i := range max(1, min(int(size.PodRate), size.Pods/2)) {
		s.lives = append(s.lives, life{s.running[0], i % len(podLife)})
		s.running = s.running[1:]
	}
	return s
}

// restart makes the next request due at the time 0, and sets the rates from then on.
func (s *schedule) restart(r *run, size Size) {
	s.run, s.before = r, slices.Clone(s.counts)
	s.rates = []float64{size.PodRate, size.NodeRate, size.LeaseRate, size.EventRate, size.WriteRate() / writesPerRead}
}

func (s *schedule) due(stream int) time.Duration {
	return time.Duration(float64(s.counts[stream]-s.before[stream]) / s.rates[stream] * float64(time.Second))
}

// earliest returns the stream of the next request.
func (s *schedule) earliest() (stream int) {
	for other := range s.rates {
		if s.due(other) < s.due(stream) {
			stream = other
		}
	}
	return stream
}

func (s *schedule) next() request {
	stream := s.earliest()
	r, count := s.run, s.counts[stream]
	s.total++
	q := request{due: s.due(stream), sequence: s.total, server: r.servers[s.random.IntN(len(r.servers))]}
	s.counts[stream]++
	switch k := kind(stream); k {
	case pods:
		s.advance(&s.lives[count%len(s.lives)], &q)
	case nodes, leases:
		q.verb, q.object = update, r.objects[k][count%r.Size.Nodes]
	case events:
		q.verb, q.object = create, newObject(r.Corpus, events, uint64(r.Size.Events+count))
	default:
		s.chooseRead(&q)
		return q
	}
	q.conflict = s.random.IntN(conflictEvery) == 0
	q.after, q.done = q.object.idle, make(chan struct{})
	q.object.idle = q.done
	return q
}

// chooseRead reads a pod in the form PrevKV. Otherwise half of the GETs are of idle kinds. The kind
// is random: in a fixed order, no GET would follow another of its kind closely enough to wait for
// the next progress request.
func (s *schedule) chooseRead(q *request) {
	q.verb = read
	k := pods
	if s.run.Form != PrevKV {
		k = kind(s.random.IntN(2 * int(watchedKinds)))
	}
	switch k {
	case pods:
		q.object = s.lives[s.random.IntN(len(s.lives))].pod
	case nodes, leases:
		q.object = s.run.objects[k][s.random.IntN(s.run.Size.Nodes)]
	default:
		q.idleKind = s.random.IntN(idleKinds)
	}
}

func (s *schedule) advance(l *life, q *request) {
	step := podLife[l.step]
	if step.verb == create {
		l.pod = newObject(s.run.Corpus, pods, s.podNumber)
		s.podNumber++
	}
	q.verb, q.version, q.object = step.verb, step.version, l.pod
	if l.step++; l.step == len(podLife) {
		s.running = append(s.running, l.pod)
		*l = life{pod: s.running[0]}
		s.running = s.running[1:]
	}
}

// load sends each request when it is due, and returns when all have ended. When `running` is
// cancelled, it sends no further request.
func (r *run) load(ctx, running context.Context, s *schedule) {
	end := r.Warmup + r.Duration
	sending, stop := context.WithTimeout(running, end+sendGrace-r.now())
	defer stop()
	// Writes to one object wait for each other, so their timeouts could add up.
	ctx, cancel := context.WithTimeout(ctx, end+requestTimeout-r.now())
	defer cancel()
	queue := make(chan request)
	var workers sync.WaitGroup
	started := 0
	for s.due(s.earliest()) < end && running.Err() == nil && !r.stopped() {
		q := s.next()
		time.Sleep(q.due - r.now())
		if sending.Err() != nil {
			r.notSent(q)
			continue
		}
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
			r.notSent(q)
		}
	}
	close(queue)
	workers.Wait()
}

func (r *run) notSent(q request) {
	if q.verb != read {
		close(q.done)
		r.mu.Lock()
		defer r.mu.Unlock()
		r.result.NotSent++
	}
}

// work serves requests with one buffer for their values.
func (r *run) work(ctx context.Context, q request, queue <-chan request) {
	var value []byte
	for more := true; more; q, more = <-queue {
		ctx, cancel := context.WithTimeout(ctx, requestTimeout)
		if q.verb == read {
			r.get(ctx, q)
		} else {
			if q.after != nil {
				<-q.after
			}
			if value = value[:0]; q.verb != remove {
				value = q.object.appendValue(value, q.version, q.sequence)
			}
			r.write(ctx, q, value)
			close(q.done)
		}
		cancel()
	}
}

// change changes the object as kube-apiserver does, and records it for the check of the events. It
// returns the time since the write was due.
func (r *run) change(ctx context.Context, q request, value []byte) (time.Duration, error) {
	o := q.object
	c := change{key: o.keyHash(), deleted: q.verb == remove, checksum: checksum(value)}
	if r.steady && c.deleted {
		r.noteDelete(o.key)
	}
	var err error
	sent := r.now()
	c.revision, err = r.commit(ctx, q, value)
	c.prev = o.stored
	latency := r.now() - q.due
	if c.revision > 0 {
		o.stored = c.after()
	}

	r.mu.Lock()
	defer r.mu.Unlock()
	if r.steady {
		r.recordOutcome(o.key, c, err)
	}
	if o.kind < watchedKinds {
		r.ledgers[o.kind].record(c, timing{q.due, sent, q.due + latency}, err)
	} else if err == nil {
		r.eventsCreated++
	}
	return latency, err
}

func (r *run) write(ctx context.Context, q request, value []byte) {
	latency, err := r.change(ctx, q, value)
	r.mu.Lock()
	defer r.mu.Unlock()
	// By its end, not by when it was due: a server that is far behind would have no figures.
	if q.due+latency < r.Warmup {
		r.result.WarmupWrites.note(err)
		return
	}
	r.result.Writes.note(err)
	if err == nil {
		r.latencies = append(r.latencies, latency)
	}
}

// wrongOutcome is a response that no correct server gives, whatever happens to its members.
type wrongOutcome string

func (w wrongOutcome) Error() string { return string(w) }

// commit returns the revision of the write, or 0 when it has changed nothing.
func (r *run) commit(ctx context.Context, q request, value []byte) (int64, error) {
	o := q.object
	client := q.server.clients[o.kind]
	op := clientv3.OpDelete(o.key)
	if q.verb != remove {
		lease := clientv3.NoLease
		if o.kind == events {
			var err error
			if lease, err = q.server.eventLease(ctx); err != nil {
				return 0, err
			}
		}
		op = clientv3.OpPut(o.key, "", clientv3.WithLease(lease))
		op.WithValueBytes(value)
	}
	for attempt := range conflictRetries + 1 {
		expected := o.stored.revision
		stale := q.conflict && attempt == 0 && expected > 0
		if stale {
			expected--
		}
		txn := client.Txn(ctx).If(clientv3.Compare(clientv3.ModRevision(o.key), "=", expected)).Then(op)
		if q.verb != create {
			txn = txn.Else(clientv3.OpGet(o.key))
		}
		response, err := txn.Commit()
		switch {
		case err != nil:
			return 0, err
		case response.Succeeded && stale:
			return 0, wrongOutcome("a transaction succeeded with a stale revision")
		case response.Succeeded && q.verb == remove && expected == 0:
			return 0, nil // the pod's create had failed
		case response.Succeeded:
			return response.Header.Revision, nil
		case len(response.Responses) == 0:
			return 0, wrongOutcome("a create found its key in use")
		}
		if c := r.cacheOf(q.server, o.kind); c != nil {
			// An API server that waits in vain goes on with what the store has.
			_ = c.awaitBriefly(ctx, response.Header.Revision)
		}
		o.stored = version{}
		if found := response.Responses[0].GetResponseRange().GetKvs(); len(found) > 0 {
			o.stored = versionOf(found[0])
		}
	}
	return 0, wrongOutcome("a transaction conflicts with the revision that the server has just returned")
}

func codeOf(err error) codes.Code {
	if known, ok := errors.AsType[rpctypes.EtcdError](err); ok {
		return known.Code()
	}
	return status.Code(err)
}

// isRefusal is true for an error which promises that the request has changed nothing. etcd returns
// "database space exceeded" also for the write that it applies as it raises the alarm.
func isRefusal(err error) bool {
	return codeOf(err) == codes.ResourceExhausted && !errors.Is(err, rpctypes.ErrNoSpace)
}

func isTemporary(err error) bool { return isRefusal(err) || codeOf(err) == codes.Unavailable }
