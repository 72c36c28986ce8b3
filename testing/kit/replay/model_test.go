package replay

import (
	"math"
	"testing"
	"time"

	"dev.etcdj/testing/kit/replay/corpus"
)

func TestSizes(t *testing.T) {
	for _, want := range []struct{ nodes, pods, apiServers, writes int }{
		{500, 15_000, 3, 152}, {5_000, 150_000, 3, 1_517}, {20_000, 240_000, 4, 3_967},
		{30_000, 300_000, 5, 5_600}, {100_000, 900_000, 10, 15_333}, {170_000, 1_500_000, 15, 25_067},
	} {
		s := SizeOf(want.nodes)
		if s.Pods != want.pods || s.APIServers != want.apiServers || int(math.Round(s.WriteRate())) != want.writes {
			t.Errorf("got %+v with %.0f writes/s, want %+v", s, s.WriteRate(), want)
		}
	}
	if s := SizeOf(5_000).WithPods(15_000); s.Events != 108_000 || s.PodRate != 700 {
		t.Errorf("with a tenth of the pods: %+v", s)
	}
}

func TestCapacity(t *testing.T) {
	for _, c := range []struct{ limit, stallAt, steps, carried, notCarried int }{
		{2_200, 0, 20, 2_000, 2_500},
		{2_200, 1_300, 20, 2_000, 2_500},
		{900, 0, 20, 0, 1_000},
		{9_000, 0, 3, 1_600, 0},
	} {
		stallAt := c.stallAt
		carried, notCarried, err := Capacity(1_000, c.steps, func(nodes int) (bool, error) {
			if nodes == stallAt {
				stallAt = 0
				return false, nil
			}
			return nodes <= c.limit, nil
		})
		if err != nil || carried != c.carried || notCarried != c.notCarried {
			t.Errorf("%+v: got %d, %d, %v", c, carried, notCarried, err)
		}
	}
}

// The schedule has the model's rates, creates no key twice, and writes no key that does not exist.
func TestSchedule(t *testing.T) {
	c, err := corpus.Load()
	if err != nil {
		t.Fatal(err)
	}
	r := &run{Config: Config{Size: SizeOf(5_000).WithPods(2_000), Corpus: c}, servers: make([]*apiServer, 3)}
	exists := map[string]bool{}
	for k, count := range []int{2_000, 5_000, 5_000} {
		r.objects[k] = r.newObjects(kind(k), 0, count)
		for _, o := range r.objects[k] {
			exists[o.key] = true
		}
	}
	var writes [kindCount]int
	var reads, deletes, conflicts int
	s := newSchedule(r)
	for q := s.next(); q.due < 30*time.Second; q = s.next() {
		if q.verb == read {
			reads++
			continue
		}
		if exists[q.object.key] == (q.verb == create) {
			t.Fatalf("verb %d on %s", q.verb, q.object.key)
		}
		exists[q.object.key] = q.verb != remove
		writes[q.object.kind]++
		if q.verb == remove {
			deletes++
		}
		if q.conflict {
			conflicts++
		}
	}
	near := func(name string, got, want, tolerance int) {
		if got < want-tolerance || got > want+tolerance {
			t.Errorf("%d %s, want %d", got, name, want)
		}
	}
	for k, want := range []int{21_000, 500, 15_000, 9_000} {
		near("writes to "+prefixes[k], writes[k], want, 1)
	}
	near("reads", reads, 4_550, 1)
	near("deletes", deletes, 3_000, 1)
	near("conflicts", conflicts, 455, 70)
}

// A second round goes on with new keys at its own rates, and half of its GETs are of idle kinds.
// Some GETs follow one of their kind within the pause between two progress requests.
func TestScheduleOfASecondRound(t *testing.T) {
	c, err := corpus.Load()
	if err != nil {
		t.Fatal(err)
	}
	r := &run{Config: Config{Size: SizeOf(1_000).WithPods(500), Corpus: c, Form: Kubernetes138}, servers: make([]*apiServer, 3)}
	for k, count := range []int{500, 1_000, 1_000} {
		r.objects[k] = r.newObjects(kind(k), 0, count)
	}
	s, created := newSchedule(r), map[string]bool{}
	for _, want := range []struct{ nodes, writes, gets int }{{1_000, 1_820, 182}, {2_000, 3_640, 364}} {
		s.restart(r, SizeOf(want.nodes))
		var writes, gets, idleGets, closeGets int
		var lastGet [kindCount]time.Duration
		for s.due(s.earliest()) < 6*time.Second-time.Microsecond {
			switch q := s.next(); {
			case q.verb == read && q.object == nil:
				idleGets++
			case q.verb == read:
				gets++
				if q.due-lastGet[q.object.kind] < progressEvery/2 {
					closeGets++
				}
				lastGet[q.object.kind] = q.due
			case q.verb == create && created[q.object.key]:
				t.Fatalf("%s is created twice", q.object.key)
			default:
				created[q.object.key] = true
				writes++
			}
		}
		if writes != want.writes || gets+idleGets != want.gets || min(gets, idleGets) < want.gets*2/5 || closeGets == 0 {
			t.Errorf("%d writes, %d GETs of busy kinds (%d close to the last) and %d of idle ones, want %+v", writes, gets, closeGets, idleGets, want)
		}
	}
}
