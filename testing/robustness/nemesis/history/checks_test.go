// Each test records a short correct history from a store in memory, damages it in one way, and
// expects a violation from the check that guards against that damage.

package history

import (
	"errors"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"dev.etcdj/testing/robustness/nemesis/check"
)

// store serves operations one after another, and sends each change to two watchers.
type store struct {
	record
	keys     map[string]keyValue
	revision int64
	clock    instant
}

func newStore() *store {
	s := &store{keys: map[string]keyValue{}, revision: 1, record: record{Rate: 1, Duration: time.Second}}
	for _, name := range []string{"first", "second"} {
		s.Sessions = append(s.Sessions, &watchSession{Watcher: name, PrevKV: true, List: s.list(prefix)})
	}
	return s
}

func (s *store) tick() instant {
	s.clock = s.clock.add(time.Millisecond)
	return s.clock
}

func (s *store) list(prefix string) listing {
	l := listing{Revision: s.revision}
	for _, key := range slices.Sorted(maps.Keys(s.keys)) {
		if strings.HasPrefix(key, prefix) {
			l.Keys = append(l.Keys, s.keys[key])
		}
	}
	return l
}

func (s *store) notify(events []event) {
	for _, session := range s.Sessions {
		if !session.Compacted {
			session.Responses = append(session.Responses, watchResponse{At: s.tick(), Revision: s.revision, Events: slices.Clone(events)})
		}
	}
}

// commit makes a revision that no recorded operation stands for.
func (s *store) commit(puts []string, value string, lease int64, deletes ...string) {
	s.revision++
	var events []event
	for _, key := range puts {
		old := s.keys[key]
		next := keyValue{key, value, s.revision, s.revision, 1, lease}
		if old.Version > 0 {
			next.Create, next.Version = old.Create, old.Version+1
		}
		s.keys[key] = next
		events = append(events, event{KV: next, Prev: old})
	}
	for _, key := range deletes {
		if old, ok := s.keys[key]; ok {
			delete(s.keys, key)
			events = append(events, event{KV: keyValue{Key: key, Mod: s.revision}, Prev: old})
		}
	}
	s.notify(events)
}

// do serves o. The pointer is valid until the next operation.
func (s *store) do(o operation) *operation {
	o.Call, o.Outcome = s.tick(), acknowledged
	switch {
	case o.isRead():
		o.Read = s.list(o.Key).Keys
	case o.Kind == kindSwap && s.keys[o.Key].Mod != o.Expected:
		o.Read = s.list(groupOf(o.Key)).Keys
	default:
		_, o.Deleted = s.keys[o.Delete]
		if o.Wrote = o.Deleted || len(o.Puts) > 0; o.Wrote {
			s.commit(o.Puts, o.Value, o.Lease, o.Delete)
		}
	}
	o.Revision, o.Return = s.revision, s.tick()
	s.Operations = append(s.Operations, o)
	return &s.Operations[len(s.Operations)-1]
}

// fail records a request that ends in an error and has no effect.
func (s *store) fail(o operation, outcome outcome) {
	o.Call, o.Return, o.Outcome = s.tick(), s.tick(), outcome
	s.Operations = append(s.Operations, o)
}

// loseResponse turns the response into an error.
func (o *operation) loseResponse(outcome outcome) {
	o.Outcome, o.Revision, o.Wrote, o.Deleted, o.Read = outcome, 0, false, false, nil
}

func put(key, value string) operation {
	return operation{Kind: kindPut, Key: key, Puts: []string{key}, Value: value}
}

func get(key string) operation { return operation{Kind: kindGet, Key: key} }

func remove(key string) operation { return operation{Kind: kindDelete, Key: key, Delete: key} }

func guarded(holder, value string) operation {
	return operation{Kind: kindGuarded, Key: guardedKey, Puts: []string{guardedKey}, Value: lockPrefix + holder + "#" + value}
}

// grant returns a lease of 5 s with two keys.
func (s *store) grant(name string) (*lease, []string) {
	id, keys := int64(len(s.Leases)+1), []string{leasePrefix + name + "/a", leasePrefix + name + "/b"}
	s.Leases = append(s.Leases, lease{ID: id, TTL: 5 * time.Second, Renewed: s.tick(), Renewals: 1})
	s.do(operation{Kind: kindPut, Key: keys[0], Puts: keys, Value: name, Lease: id})
	return &s.Leases[id-1], keys
}

func (s *store) wait(d time.Duration) { s.clock = s.clock.add(d) }

// lastResponse returns the last response of the second watcher.
func (s *store) lastResponse() *watchResponse {
	return &s.Sessions[1].Responses[len(s.Sessions[1].Responses)-1]
}

func (s *store) dropLastResponse() {
	s.Sessions[1].Responses = s.Sessions[1].Responses[:len(s.Sessions[1].Responses)-1]
}

func (s *store) results(t *testing.T) map[string]check.Result {
	s.notify(nil)
	s.Final = s.list(prefix)
	results := map[string]check.Result{}
	for _, result := range newEvidence(&s.record).checkAll(t.TempDir()) {
		results[result.Name] = result
	}
	return results
}

var a, b, other, ledgerKey = registerKey(0, 0), registerKey(0, 1), registerKey(1, 0), ledgerPrefix + "1"

// correctStore has a little of everything. The holder "two" has the lock, and "three" waits for it.
func correctStore() *store {
	s := newStore()
	s.do(put(a, "1"))
	s.do(operation{Kind: kindSwap, Key: a, Expected: s.revision, Puts: []string{a, b}, Value: "2"})
	s.do(operation{Kind: kindRange, Key: groupPrefix(0)})
	s.do(put(ledgerKey, "3"))
	_, keys := s.grant("expires")
	s.wait(5 * time.Second)
	s.commit(nil, "", 0, keys...)
	l, keys := s.grant("revoked")
	l.RevokeSent = s.tick()
	s.commit(nil, "", 0, keys...)
	l.Revoked = s.revision
	for _, holder := range []string{"one", "two", "three"} {
		s.commit([]string{lockPrefix + holder}, "", 0)
	}
	s.do(guarded("one", "4"))
	s.commit(nil, "", 0, lockPrefix+"one")
	s.do(guarded("two", "5"))
	return s
}

func swapBoth(s *store) *operation {
	return s.do(operation{Kind: kindSwap, Key: a, Expected: s.keys[a].Mod, Puts: []string{a, b}, Value: "x"})
}

func TestCorrectHistoriesPass(t *testing.T) {
	for name, extend := range map[string]func(*store){
		"plain": func(*store) {},
		"a timed-out put that took effect": func(s *store) {
			s.do(put(a, "x")).loseResponse(unknown)
			s.do(get(a))
		},
		"a timed-out put that takes effect much later": func(s *store) {
			s.fail(put(a, "x"), unknown)
			s.do(put(a, "y"))
			s.do(get(a))
			s.commit([]string{a}, "x", 0)
			s.do(get(a))
		},
		"two timed-out deletes of which one took effect": func(s *store) {
			s.do(remove(a)).loseResponse(unknown)
			s.do(get(a))
			s.do(put(a, "x"))
			s.fail(remove(a), unknown)
			s.do(get(a))
		},
		"no prev_kv after a compaction": func(s *store) {
			s.do(put(a, "x"))
			s.lastResponse().Events[0].Prev, s.lastResponse().Events[0].PrevCompacted = keyValue{}, true
		},
		"all watchers lose a revision to a compaction": func(s *store) {
			s.Sessions[0].Compacted, s.Sessions[1].Compacted = true, true
			s.do(put(a, "x")).loseResponse(unknown)
			for _, session := range s.Sessions[:2] {
				s.Sessions = append(s.Sessions, &watchSession{Watcher: session.Watcher, PrevKV: true, List: s.list(prefix)})
			}
			s.do(get(a))
		},
		"etcd expires a lease early after a leader change": func(s *store) {
			s.Etcd = true
			l, keys := s.grant("x")
			l.Term = 7
			s.commit(nil, "", 0, keys...)
		},
	} {
		t.Run(name, func(t *testing.T) {
			s := correctStore()
			extend(s)
			for _, result := range s.results(t) {
				if result.Err != nil {
					t.Errorf("%s: %v", result.Name, result.Err)
				}
			}
		})
	}
}

func TestViolationsAreFound(t *testing.T) {
	for _, test := range []struct {
		name, check, message string
		damage               func(*store)
	}{
		{"stale value", Linearizable, "no order has a place for get", func(s *store) {
			old := s.keys[a]
			s.do(put(a, "x"))
			s.do(get(a)).Read = []keyValue{old}
		}},
		{"half a transaction in a range", Linearizable, "place for range", func(s *store) {
			old := s.keys[b]
			swapBoth(s)
			s.do(operation{Kind: kindRange, Key: groupPrefix(0)}).Read[1] = old
		}},
		{"a comparison succeeds wrongly", Linearizable, "compare-and-swap", func(s *store) { swapBoth(s).Expected-- }},
		{"a comparison fails wrongly", Linearizable, "compare-and-swap", func(s *store) {
			s.do(operation{Kind: kindSwap, Key: a, Puts: []string{a}, Value: "x"}).Expected = s.keys[a].Mod
		}},
		{"wrong version", Linearizable, "get", func(s *store) { s.do(get(a)).Read[0].Version++ }},
		{"a read of a write that never took effect", Linearizable, "get", func(s *store) {
			s.fail(put(a, "x"), unknown)
			s.do(get(a)).Read[0].Value = "x"
		}},
		{"an old revision on another key", RealTime, "came after", func(s *store) {
			s.do(put(other, "x"))
			s.do(get(a)).Revision--
		}},
		{"a read behind a watcher", RealTime, "watch event", func(s *store) {
			s.commit([]string{lockPrefix + "four"}, "", 0)
			s.do(get(a)).Revision--
		}},
		{"a revision is given to another write", NoLostWrite, "is not what", func(s *store) {
			lost := *s.do(put(a, "x"))
			lost.Value = "y"
			s.Operations = append(s.Operations, lost)
		}},
		{"a watched put is lost and then overwritten", NoLostWrite, "lacks the write", func(s *store) {
			old := s.keys[a]
			s.do(put(a, "x"))
			s.keys[a] = old
			s.do(get(a))
			s.do(put(a, "y"))
		}},
		{"a watched delete is lost and then repeated", NoLostWrite, "lacks the write", func(s *store) {
			old := s.keys[a]
			s.do(remove(a))
			s.keys[a] = old
			s.do(get(a))
			s.do(remove(a))
		}},
		{"a key is missing at the end", NoLostWrite, "the final state lacks", func(s *store) { delete(s.keys, ledgerKey) }},
		{"a deleted key returns", NoLostWrite, "watched changes make it", func(s *store) {
			old := s.keys[a]
			s.do(remove(a))
			s.keys[a] = old
		}},
		{"a refused put is applied", NoStrayWrite, "refused", func(s *store) { s.do(put(a, "x")).loseResponse(refused) }},
		{"a refused delete is applied", NoStrayWrite, "no request", func(s *store) { s.do(remove(a)).loseResponse(refused) }},
		{"a put is applied twice", NoStrayWrite, "has the value", func(s *store) {
			s.do(put(a, "x")).loseResponse(unknown)
			s.commit([]string{a}, "x", 0)
		}},
		{"a gap", Watches, "missed revision", func(s *store) {
			s.do(put(a, "x"))
			s.dropLastResponse()
			s.do(put(b, "y"))
		}},
		{"a duplicate", Watches, "already passed", func(s *store) { s.notify(s.lastResponse().Events) }},
		{"half a transaction", Watches, "at revision", func(s *store) {
			swapBoth(s)
			s.lastResponse().Events = s.lastResponse().Events[:1]
		}},
		{"watchers disagree", Watches, "at revision", func(s *store) {
			s.do(put(a, "x"))
			s.lastResponse().Events[0].KV.Value = "y"
		}},
		{"progress in place of an event", Watches, "without the events", func(s *store) {
			s.do(put(a, "x"))
			s.dropLastResponse()
		}},
		{"progress goes back", Watches, "received progress", func(s *store) {
			s.notify(nil)
			s.lastResponse().Revision--
		}},
		{"no prev_kv", Watches, "prev_kv", func(s *store) {
			s.do(put(a, "x"))
			s.lastResponse().Events[0].Prev = keyValue{}
		}},
		{"a list lacks a key", Watches, "the list of", func(s *store) {
			list := s.list(prefix)
			list.Keys = list.Keys[1:]
			s.Sessions = append(s.Sessions, &watchSession{Watcher: "third", List: list})
		}},
		{"early expiry", Leases, "saw it expire", func(s *store) {
			l, keys := s.grant("x")
			l.Term = 7
			s.wait(4900 * time.Millisecond)
			s.commit(nil, "", 0, keys...)
		}},
		{"early expiry on etcd under one leader", Leases, "saw it expire", func(s *store) {
			s.Etcd = true
			_, keys := s.grant("x")
			s.commit(nil, "", 0, keys...)
		}},
		{"a lease expires while its keepalives fail", Leases, "kept renewing", func(s *store) { s.Leases[0].Kept = true }},
		{"a live lease is not found", Leases, "not found", func(s *store) { s.Leases[0].NotFound = s.Leases[0].Renewed + 1 }},
		{"keys vanish one by one", Leases, "outlived", func(s *store) {
			_, keys := s.grant("x")
			s.wait(5 * time.Second)
			s.commit(nil, "", 0, keys[0])
			s.commit(nil, "", 0, keys[1])
		}},
		{"keys outlive a revoke", Leases, "lived until", func(s *store) { s.Leases[1].Revoked-- }},
		{"no expiry", Leases, "still exists", func(s *store) { s.grant("x") }},
		{"a former holder writes", Locks, "wrote again", func(s *store) { s.do(guarded("one", "x")) }},
		{"a holder writes after its key is gone", Locks, "lost the lock", func(s *store) {
			s.commit(nil, "", 0, lockPrefix+"two")
			s.do(guarded("two", "x"))
		}},
		{"a waiter writes", Locks, "held the lock", func(s *store) { s.do(guarded("three", "x")) }},
	} {
		t.Run(test.name, func(t *testing.T) {
			s := correctStore()
			test.damage(s)
			if err := s.results(t)[test.check].Err; !errors.Is(err, ErrViolation) || !strings.Contains(err.Error(), test.message) {
				t.Errorf("%s: expected a violation with %q, got %v", test.check, test.message, err)
			}
		})
	}
}

func TestTooLittleWorkFailsEveryCheck(t *testing.T) {
	s := correctStore()
	s.Rate, s.Duration = 20, time.Hour
	for _, result := range s.results(t) {
		if result.Err == nil || errors.Is(result.Err, ErrViolation) {
			t.Errorf("%s: expected too little work, got %v", result.Name, result.Err)
		}
	}
}

func TestAStalledWatcherFails(t *testing.T) {
	s := correctStore()
	s.notify(nil)
	s.Final = s.list(prefix)
	s.Sessions[1].Responses = s.Sessions[1].Responses[:2]
	if err := newEvidence(&s.record).checkWatches().Err; err == nil || !strings.Contains(err.Error(), "[second]") {
		t.Errorf("expected the stalled watcher, got %v", err)
	}
}

func TestASearchThatTimesOutFails(t *testing.T) {
	if newEvidence(&correctStore().record).checkLinearizable(t.TempDir(), 0).Err == nil {
		t.Error("the check passed without a search")
	}
}

func TestRestoredStore(t *testing.T) {
	for _, test := range []struct {
		name   string
		valid  bool
		change func(*store)
	}{
		{"equal", true, func(*store) {}},
		{"a write that was in flight", true, func(s *store) { s.commit([]string{a}, "late", 0) }},
		{"a write that nobody sent", false, func(s *store) { s.commit([]string{a}, "x", 0) }},
		{"no ledger key", false, func(s *store) { delete(s.keys, ledgerKey) }},
		{"no register", false, func(s *store) { delete(s.keys, b) }},
	} {
		s := correctStore()
		s.fail(put(a, "late"), unknown)
		s.Final = s.list(prefix)
		outstanding := newEvidence(&s.record).outstanding
		test.change(s)
		if err := checkRestored(&s.record, outstanding, s.list(prefix)).Err; (err == nil) != test.valid {
			t.Errorf("%s: got %v", test.name, err)
		}
	}
}

// The history has the size of three minutes at 20 operations a second. Ten operations overlap at a
// time, and are called in random order. A third of them time out.
func TestALongHistoryWithManyTimeoutsIsDecided(t *testing.T) {
	s, random := newStore(), rand.New(rand.NewPCG(1, 2))
	w := &worker{recorder: &Recorder{}, random: random, known: map[string]int64{}}
	for burst := range 3 * 60 * 2 {
		began, first := s.tick(), len(s.Operations)
		for i := range 10 {
			o := w.nextRead(burst / 8 % groups)
			if i%2 == 0 {
				o = w.nextWrite(burst / 8 % groups)
			}
			switch random.IntN(6) {
			case 0:
				s.fail(o, unknown)
			case 1:
				s.do(o).loseResponse(unknown)
			default:
				w.learn(*s.do(o))
			}
		}
		for i := first; i < len(s.Operations); i++ {
			s.Operations[i].Call, s.Operations[i].Return = began-instant(random.IntN(1000)), s.tick()
		}
	}
	results := s.results(t)
	for _, name := range []string{Linearizable, RealTime, NoLostWrite, NoStrayWrite, Watches} {
		if results[name].Err != nil {
			t.Errorf("%s: %v", name, results[name].Err)
		}
	}
	t.Log(results[Linearizable].Detail)
}
