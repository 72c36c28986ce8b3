package replay

import (
	"cmp"
	"fmt"
	"hash/maphash"
	"slices"
	"time"
)

// version identifies a stored value. The zero version is a key that does not exist.
type version struct {
	revision int64
	checksum uint32
}

// change is what one write did, as its writer knows it or as an event reports it.
type change struct {
	key      uint64 // a hash
	revision int64
	deleted  bool
	checksum uint32
	prev     version
}

func (c change) after() version {
	if c.deleted {
		return version{}
	}
	return version{c.revision, c.checksum}
}

// asSent is the part of a change that every event has and that its writer knows without a response.
func (c change) asSent() change {
	c.revision, c.prev = 0, version{}
	return c
}

// timing says when a write was due, when etcd's client got it, and when it ended.
type timing struct{ due, sent, answered time.Duration }

type write struct {
	change
	timing
}

type failedWrite struct {
	timing
	prev    version
	refused bool
}

// ledger has all writes of one kind.
type ledger struct {
	initial, final digest // the state before and after the writes
	acknowledged   []write
	failed         map[change]failedWrite // by the change without its revision and its previous version
}

func (l *ledger) record(c change, t timing, err error) {
	switch {
	case err != nil:
		if l.failed == nil {
			l.failed = map[change]failedWrite{}
		}
		l.failed[c.asSent()] = failedWrite{t, c.prev, isRefusal(err)}
	case c.revision > 0:
		l.acknowledged = append(l.acknowledged, write{c, t})
	}
}

// digest stands for a set of keys with their versions, in any order.
type digest struct {
	keys int
	sum  uint64
}

type keyVersion struct {
	key uint64
	version
}

func (d *digest) add(key uint64, v version) {
	if v != (version{}) {
		d.keys++
		d.sum += maphash.Comparable(keySeed, keyVersion{key, v})
	}
}

func (d *digest) remove(key uint64, v version) {
	if v != (version{}) {
		d.keys--
		d.sum -= maphash.Comparable(keySeed, keyVersion{key, v})
	}
}

type listing struct {
	kind     kind
	revision int64
	found    digest
	bytes    int64
}

type event struct {
	change
	arrived  time.Duration
	progress int64 // the highest progress notification before the event
}

// history is everything that one watch has received.
type history struct {
	owner         string
	kind          kind
	after         int64 // the watch asked for the revisions after this one
	backlogEnd    int64 // for a watch that begins in the past, the store's revision when it was opened
	opened        time.Duration
	stopped       bool // the replay closes it before the end
	withoutPrevKV bool
	events        []event
	progress      int64
	failure       error // why the server ended it
}

func (h *history) String() string { return h.owner + " on " + prefixes[h.kind] }

func (h *history) reached() int64 {
	if len(h.events) == 0 {
		return max(h.after, h.progress)
	}
	return max(h.progress, h.events[len(h.events)-1].revision)
}

// committed is every write of a kind that is known to be applied, in the order of revisions.
type committed []write

// settle adds to the acknowledged writes those that failed at their writer and that a watch has seen.
// After a timeout that is legal, and every other watch must then see the write too.
func (l *ledger) settle(histories []*history, faults *Faults) committed {
	writes := committed(l.acknowledged)
	writes.sort()
	var applied committed
	for _, h := range histories {
		for _, e := range h.events {
			sent := e.asSent()
			failed, ok := l.failed[sent]
			if !ok {
				continue
			}
			if _, acknowledged := writes.find(e.revision); acknowledged {
				continue
			}
			delete(l.failed, sent)
			e.prev = failed.prev
			applied = append(applied, write{e.change, failed.timing})
			if failed.refused {
				faults.add(appliedRefusal, fmt.Sprintf("revision %d of %s", e.revision, prefixes[h.kind]))
			}
		}
	}
	writes = append(writes, applied...)
	writes.sort()
	return writes
}

func (c committed) sort() {
	slices.SortFunc(c, func(a, b write) int { return cmp.Compare(a.revision, b.revision) })
}

func (c committed) find(revision int64) (int, bool) {
	return slices.BinarySearchFunc(c, revision, func(w write, r int64) int { return cmp.Compare(w.revision, r) })
}

// check compares a watch with the writes up to the revision last. It returns how many events the
// watch should have received, and how many of them it has.
func (c committed) check(h *history, last int64, faults *Faults) (expected, delivered int) {
	if h.failure != nil {
		faults.add(endedWatch, fmt.Sprintf("%v: %v", h, h.failure))
	}
	if h.stopped {
		last = min(last, h.reached())
	}
	report := func(f Fault, revision int64) { faults.add(f, fmt.Sprintf("revision %d at %v", revision, h)) }
	received := make([]bool, len(c))
	var highest int64
	for _, e := range h.events {
		i, known := c.find(e.revision)
		switch {
		case !known || e.revision <= h.after:
			report(foreignEvent, e.revision)
			continue
		case received[i]:
			report(repeatedEvent, e.revision)
			continue
		case e.revision < highest:
			report(unorderedEvent, e.revision)
		case e.revision <= e.progress:
			report(earlyProgress, e.revision)
		}
		received[i], highest = true, max(highest, e.revision)
		w := c[i]
		if h.withoutPrevKV {
			w.prev = version{}
		}
		if e.key != w.key || e.deleted != w.deleted || e.checksum != w.checksum {
			report(wrongEvent, e.revision)
		} else if e.prev != w.prev {
			report(wrongPrevKV, e.revision)
		}
	}
	for i, w := range c {
		if w.revision <= h.after || w.revision > last {
			continue
		}
		if expected++; received[i] {
			delivered++
		} else {
			report(missingEvent, w.revision)
		}
	}
	return expected, delivered
}

// stateAt applies the writes up to the revision.
func (c committed) stateAt(state digest, revision int64) digest {
	for _, w := range c {
		if w.revision <= revision {
			state.remove(w.key, w.prev)
			state.add(w.key, w.after())
		}
	}
	return state
}

// checkList compares a list with the state that the writes had produced at its revision.
func (c committed) checkList(initial digest, l listing, faults *Faults) {
	state := c.stateAt(initial, l.revision)
	if state != l.found {
		faults.add(wrongList, fmt.Sprintf("%s at revision %d: %d keys listed, %d written",
			prefixes[l.kind], l.revision, l.found.keys, state.keys))
	}
}

// level is how much later than a watch that ran all along an event may reach one that has caught up.
const level = 100 * time.Millisecond

// caughtUp finds the first event beyond its backlog that h received as soon as the steady watch did.
func (h *history) caughtUp(steady *history) (index int, ok bool) {
	for i, e := range h.events {
		if e.revision <= h.backlogEnd {
			continue
		}
		j, found := slices.BinarySearchFunc(steady.events, e.revision, func(e event, r int64) int { return cmp.Compare(e.revision, r) })
		if !found || e.arrived <= steady.events[j].arrived+level {
			return i, true
		}
	}
	return 0, false
}

// lags has the delay of each event since its write was due, was sent, and got its response. The
// second leaves out the wait in the generator. The third shows a watch that falls behind even while
// an overloaded server makes writers wait.
type lags struct{ sinceDue, sinceSent, sinceResponse []time.Duration }

// add takes the events from the index on that arrived after the warm-up.
func (l *lags) add(c committed, h *history, from int, warmup time.Duration) {
	for _, e := range h.events[from:] {
		if i, known := c.find(e.revision); known && e.arrived >= warmup {
			l.sinceDue = append(l.sinceDue, e.arrived-max(c[i].due, h.opened))
			l.sinceSent = append(l.sinceSent, e.arrived-max(c[i].sent, h.opened))
			l.sinceResponse = append(l.sinceResponse, max(0, e.arrived-max(c[i].answered, h.opened)))
		}
	}
}
