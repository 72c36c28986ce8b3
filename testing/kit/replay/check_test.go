package replay

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"dev.etcdj/testing/kit/verdict"
	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
)

// Each test spoils one thing in a correct run, and the verdict must name exactly that.

func kv(key, value string, revision int64) *mvccpb.KeyValue {
	return &mvccpb.KeyValue{Key: []byte(key), Value: []byte(value), ModRevision: revision}
}

// script is a run of five writes to pods. The store has a=old at revision 10, and revision 13
// belongs to another kind. Write n is due after n seconds, and is sent 9 ms later.
type script struct {
	errors     [5]error          // what the writers got
	events     []*clientv3.Event // what the second of two watches got; nil is a progress notification for revision 14
	lag        time.Duration
	latency    time.Duration
	getLatency time.Duration
	failure    error
	stopped    bool
	listed     []*mvccpb.KeyValue // at revision 12
	result     Result
	noPrevKV   bool // the watches do not ask for it
	unapplied  bool // the last write has not been applied
}

func correctEvents() []*clientv3.Event {
	return []*clientv3.Event{
		{Kv: kv("a", "1", 11), PrevKv: kv("a", "old", 10)},
		{Kv: kv("b", "2", 12)},
		{Kv: kv("a", "3", 14), PrevKv: kv("a", "1", 11)},
		{Type: mvccpb.DELETE, Kv: kv("b", "", 15), PrevKv: kv("b", "2", 12)},
		{Kv: kv("a", "5", 16), PrevKv: kv("a", "3", 14)},
	}
}

func withoutPrevKV(events []*clientv3.Event) []*clientv3.Event {
	for _, e := range events {
		e.PrevKv = nil
	}
	return events
}

func (s *script) evaluate() *Result {
	r := &run{result: s.result, servers: []*apiServer{{}, {}}, getLatencies: []time.Duration{s.getLatency}}
	r.ledgers[pods].initial.add(hashKey([]byte("a")), versionOf(kv("a", "old", 10)))
	for n, e := range slices.Backward(correctEvents()) { // responses arrive in any order
		c := change{key: hashKey(e.Kv.Key), deleted: e.Type == mvccpb.DELETE, checksum: checksum(e.Kv.Value), prev: versionOf(e.PrevKv)}
		if s.errors[n] == nil {
			c.revision = e.Kv.ModRevision
		}
		due := time.Duration(n) * time.Second
		r.ledgers[pods].record(c, timing{due, due + 9*time.Millisecond, due + s.latency}, s.errors[n])
		r.result.Writes.note(s.errors[n])
		r.latencies = append(r.latencies, s.latency)
	}
	first := correctEvents()
	if s.noPrevKV {
		first = withoutPrevKV(first)
	}
	if s.unapplied {
		first, s.events = first[:4], s.events[:4]
	}
	for _, events := range [][]*clientv3.Event{first, s.events} {
		w := &watch{history: history{kind: pods, after: 10, withoutPrevKV: s.noPrevKV}}
		for _, e := range events {
			response := clientv3.WatchResponse{Header: &pb.ResponseHeader{Revision: 14}}
			if e != nil {
				response.Events = []*clientv3.Event{e}
			}
			w.receive(&response, dueOf(e)+s.lag)
		}
		r.watches = append(r.watches, w)
	}
	r.watches[1].failure, r.watches[1].stopped = s.failure, s.stopped
	for k := range watchedKinds {
		r.servers[1].current[k].Store(r.watches[0])
	}
	l := listing{kind: pods, revision: 12}
	for _, found := range s.listed {
		l.found.add(hashKey(found.Key), versionOf(found))
	}
	r.lists = []listing{l}
	r.evaluate(16)
	return &r.result
}

func dueOf(e *clientv3.Event) time.Duration {
	if e == nil {
		return 0
	}
	return time.Duration(slices.Index([]int64{11, 12, 14, 15, 16}, e.Kv.ModRevision)) * time.Second
}

func correctScript() *script {
	return &script{events: correctEvents(), lag: 499 * time.Millisecond, latency: 99 * time.Millisecond,
		listed: []*mvccpb.KeyValue{kv("a", "1", 11), kv("b", "2", 12)}}
}

func problems(checks []verdict.Check) string {
	var all []string
	for _, c := range checks {
		if c.Problem != "" {
			all = append(all, c.Problem)
		}
	}
	return strings.Join(all, "; ")
}

func TestCorrectRunIsCarried(t *testing.T) {
	r := correctScript().evaluate()
	if len(r.Verdict()) > 0 || r.ExpectedEvents != 10 || r.DeliveredEvents != 10 || r.Lag.P99 != 499*time.Millisecond {
		t.Errorf("verdict %q, %d of %d events, lag %v", problems(r.Verdict()), r.DeliveredEvents, r.ExpectedEvents, r.Lag.P99)
	}
	if got := r.LagAfterSending.P99; got != 490*time.Millisecond {
		t.Errorf("lag after sending %v", got)
	}
	if got := r.LagAfterResponse.P99; got != 400*time.Millisecond {
		t.Errorf("lag after the response %v", got)
	}
}

func TestDeliveryFaults(t *testing.T) {
	for _, c := range []struct {
		name  string
		spoil func(*script)
		want  string
	}{
		{"first event lost", func(s *script) { s.events = s.events[1:] }, "events missing: 1"},
		{"middle event lost", func(s *script) { s.events = slices.Delete(s.events, 2, 3) }, "events missing: 1"},
		{"last events lost", func(s *script) { s.events = s.events[:3] }, "events missing: 2"},
		{"nothing arrives", func(s *script) { s.events = nil }, "events missing: 5"},
		{"stopped watch", func(s *script) { s.events, s.stopped = s.events[:3], true }, ""},
		{"stopped watch with a gap", func(s *script) { s.events, s.stopped = s.events[1:3], true }, "events missing: 1"},
		{"stopped watch told of more", func(s *script) { s.events, s.stopped = append(s.events[:2], nil), true }, "events missing: 1"},
		{"event twice", func(s *script) { s.events = slices.Insert(s.events, 1, s.events[1]) }, "events repeated: 1"},
		{"events swapped", func(s *script) { s.events[0], s.events[1] = s.events[1], s.events[0] }, "events out of order: 1"},
		{"wrong value", func(s *script) { s.events[0].Kv.Value = []byte("x") }, "events with a wrong key or value: 1"},
		{"wrong key", func(s *script) { s.events[0].Kv.Key = []byte("x") }, "events with a wrong key or value: 1"},
		{"put for a delete", func(s *script) { s.events[3].Type = mvccpb.PUT }, "events with a wrong key or value: 1"},
		{"no prev_kv", func(s *script) { s.events[3].PrevKv = nil }, "events with a wrong prev_kv: 1"},
		{"prev_kv of a create", func(s *script) { s.events[1].PrevKv = kv("b", "", 9) }, "events with a wrong prev_kv: 1"},
		{"prev_kv's value", func(s *script) { s.events[2].PrevKv.Value = []byte("old") }, "events with a wrong prev_kv: 1"},
		{"prev_kv's revision", func(s *script) { s.events[2].PrevKv.ModRevision = 10 }, "events with a wrong prev_kv: 1"},
		{"prev_kv not asked for", func(s *script) { s.noPrevKV = true }, "events with a wrong prev_kv: 4"},
		{"timeout, applied, no prev_kv", func(s *script) {
			s.noPrevKV, s.events, s.errors[0] = true, withoutPrevKV(s.events), context.DeadlineExceeded
		}, ""},
		{"event of another kind", func(s *script) { s.events = slices.Insert(s.events, 2, &clientv3.Event{Kv: kv("n", "1", 13)}) },
			"events that the watch did not ask for: 1"},
		{"progress in time", func(s *script) { s.events = slices.Insert(s.events, 3, nil) }, ""},
		{"progress too early", func(s *script) { s.events = slices.Insert(s.events, 2, nil) }, "events after their progress notification: 1"},
		{"compacted", func(s *script) { s.events, s.failure = s.events[:4], rpctypes.ErrCompacted }, "watches ended: 1; events missing: 1"},
		{"list lacks a key", func(s *script) { s.listed = s.listed[:1] }, "wrong lists: 1"},
		{"list has a later value", func(s *script) { s.listed[0] = kv("a", "3", 14) }, "wrong lists: 1"},
		{"timeout, applied", func(s *script) { s.errors[1] = context.DeadlineExceeded }, ""},
		{"timeout, not applied", func(s *script) { s.errors[4], s.unapplied = context.DeadlineExceeded, true }, ""},
		{"timeout, seen by one watch", func(s *script) { s.errors[4], s.events = context.DeadlineExceeded, s.events[:4] }, "events missing: 1"},
		{"refused, not applied", func(s *script) { s.errors[4], s.unapplied = rpctypes.ErrTooManyRequests, true }, ""},
		{"refused, applied", func(s *script) { s.errors[4] = rpctypes.ErrTooManyRequests }, "refused writes that were applied: 1"},
		{"acknowledged, not applied", func(s *script) { s.unapplied = true }, "events missing: 2"},
		{"list fails", func(s *script) { s.result.Starts.note(errors.New("compacted")) }, "failed starts of an API server: 1"},
		{"compaction fails", func(s *script) { s.result.Compactions.note(errors.New("timeout")) }, "failed compactions: 1"},
	} {
		t.Run(c.name, func(t *testing.T) {
			s := correctScript()
			c.spoil(s)
			r := s.evaluate()
			if got := problems(r.DeliveryChecks()); got != c.want {
				t.Errorf("got %q, want %q", got, c.want)
			}
			if verdict := problems(r.Verdict()); !strings.HasPrefix(verdict, c.want) {
				t.Errorf("the verdict %q lacks %q", verdict, c.want)
			}
		})
	}
}

func TestSpeedCountsForTheVerdictAndNotForDelivery(t *testing.T) {
	for want, spoil := range map[string]func(*script){
		"write p99 100 ms":               func(s *script) { s.latency = writeLimit },
		"watch lag p99 500 ms":           func(s *script) { s.lag = lagLimit },
		"GET p99 500 ms":                 func(s *script) { s.getLatency = getLimit },
		"GETs that failed: 1":            func(s *script) { s.result.Gets.note(context.DeadlineExceeded) },
		"leader renewals that failed: 1": func(s *script) { s.result.Renewals.note(context.DeadlineExceeded) },
		"writes not sent in time: 3":     func(s *script) { s.result.NotSent = 3 },
		"writes refused or timed out: 1": func(s *script) { s.errors[4], s.unapplied = rpctypes.ErrTooManyRequests, true },
	} {
		s := correctScript()
		spoil(s)
		r := s.evaluate()
		if verdict, delivery := problems(r.Verdict()), problems(r.DeliveryChecks()); verdict != want || delivery != "" {
			t.Errorf("verdict %q and delivery %q, want %q and none", verdict, delivery, want)
		}
	}
}

func TestRunWithoutWritesFails(t *testing.T) {
	if got := problems((&Result{}).DeliveryChecks()); got != "no write succeeded" {
		t.Errorf("got %q", got)
	}
}

func TestCatchUp(t *testing.T) {
	arrivals := func(millis ...int) (events []event) {
		for i, ms := range millis {
			events = append(events, event{change: change{revision: int64(i + 1)}, arrived: time.Duration(ms) * time.Millisecond})
		}
		return events
	}
	steady := &history{events: arrivals(0, 1000, 2000, 3000, 4000)}
	for _, c := range []struct {
		events   []event
		lagsFrom int
		took     time.Duration
	}{
		{arrivals(1010, 1020, 2500, 3100, 4000), 3, 2100 * time.Millisecond},
		{arrivals(2000, 3000, 4000, 5000, 6000), 0, 5 * time.Second}, // it stays behind, so all its lags count
	} {
		var r Result
		from := r.noteCatchUp(&history{owner: lateWatcher, backlogEnd: 2, opened: time.Second, events: c.events}, steady)
		if from != c.lagsFrom || r.LateCatchUp != c.took {
			t.Errorf("caught up at event %d after %v, want %d and %v", from, r.LateCatchUp, c.lagsFrom, c.took)
		}
		if r.StartBacklogInLag {
			t.Error("the late watcher counts as a started API server")
		}
		r.noteCatchUp(&history{owner: "API server 1", backlogEnd: 2, opened: time.Second, events: c.events}, steady)
		if want := c.lagsFrom == 0; r.StartBacklogInLag != want {
			t.Errorf("StartBacklogInLag is %v, want %v", r.StartBacklogInLag, want)
		}
	}
}
