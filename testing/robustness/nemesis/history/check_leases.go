package history

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"dev.etcdj/testing/robustness/nemesis/check"
)

// checkLeases checks that the keys of a lease vanish together, not early, and in the end. A watcher
// receives a deletion after it happened, so a slow machine cannot make a lease seem to end early.
func (e *evidence) checkLeases() check.Result {
	var f findings
	ends := map[int64]change{}
	e.log.replay(func(c change, before map[string]keyValue) {
		first := c.events[0].KV
		if first.exists() || !strings.HasPrefix(first.Key, leasePrefix) {
			return
		}
		id := before[first.Key].Lease
		if _, ended := ends[id]; ended {
			f.violation("lease %x ended twice, the second time at revision %d", id, c.revision)
		}
		ends[id] = c
		for key, kv := range before {
			if kv.Lease == id && !slices.ContainsFunc(c.events, func(e event) bool { return e.KV.Key == key && !e.KV.exists() }) {
				f.violation("%s outlived the other keys of its lease, which ended at revision %d", key, c.revision)
			}
		}
	})
	var expired, revoked, renewals, excused, kept int
	for _, l := range e.Leases {
		renewals += l.Renewals
		promised := l.Renewed.add(l.TTL)
		// A deposed leader of etcd also denies a lease whose grant it has missed.
		if l.NotFound != 0 && l.NotFound < promised && !e.Etcd {
			f.violation("lease %x of %v was renewed at %v and not found at %v", l.ID, l.TTL, l.Renewed, l.NotFound)
		}
		end, ended := ends[l.ID]
		switch {
		case !ended:
		case l.Revoked != 0 && end.revision > l.Revoked:
			f.violation("lease %x was revoked at revision %d, but its keys lived until %d", l.ID, l.Revoked, end.revision)
		case l.RevokeSent != 0 && l.RevokeSent < end.seen:
			revoked++
			if l.Kept {
				kept++
			}
		// An owner stops renewing a lease that a deposed leader of etcd has denied.
		case l.Kept && !(e.Etcd && l.NotFound != 0 && l.NotFound < promised):
			f.violation("lease %x of %v expired at %v, although its owner kept renewing it, last at %v", l.ID, l.TTL, end.seen, l.Renewed)
		case end.seen >= promised:
			expired++
		case e.Etcd && end.term != l.Term:
			excused++
		default:
			f.violation("lease %x of %v was renewed at %v, and %s saw it expire at %v (revision %d, terms %d to %d)",
				l.ID, l.TTL, l.Renewed, end.watcher, end.seen, end.revision, l.Term, end.term)
		}
	}
	for _, kv := range e.Final.Keys {
		if kv.Lease != 0 {
			f.violation("%s still exists in the final state, although nobody renews its lease", kv.Key)
		}
	}
	f.atLeast(e.onceEvery(2*time.Minute), expired, "expired leases")
	f.atLeast(e.onceEvery(4*time.Minute), revoked, "revoked leases")
	f.atLeast(e.onceEvery(time.Minute), renewals, "keepalives")
	result := f.result(Leases, "%d leases, %d keepalives, %d expired, %d revoked, %d of them kept until the end",
		len(e.Leases), renewals, expired, revoked, kept)
	if e.Etcd {
		result.Detail += fmt.Sprintf(", %d expired early after a leader change", excused)
	}
	return result
}

// checkLocks checks that the writer of each guarded write had the oldest key under the lock's
// prefix, and that no holder wrote again after another one had written.
func (e *evidence) checkLocks() check.Result {
	var f findings
	holders := map[string]bool{}
	current, writes, fenced := "", 0, 0
	e.log.replay(func(c change, before map[string]keyValue) {
		if c.events[0].KV.Key != guardedKey {
			return
		}
		writes++
		holder, _, _ := strings.Cut(c.events[0].KV.Value, "#")
		if holder != current && holders[holder] {
			f.violation("%s wrote again at revision %d, after %s had written", holder, c.revision, current)
		}
		current, holders[holder] = holder, true
		if !before[holder].exists() {
			f.violation("%s wrote at revision %d, after it had lost the lock", holder, c.revision)
		}
		for key, kv := range before {
			if strings.HasPrefix(key, lockPrefix) && kv.Create < before[holder].Create {
				f.violation("%s wrote at revision %d, while %s held the lock", holder, c.revision, key)
			}
		}
	})
	for _, o := range e.effective {
		if o.Kind == kindGuarded && !o.Wrote {
			fenced++
		}
	}
	f.atLeast(1+e.onceEvery(2*time.Minute), len(holders), "holders")
	return f.result(Locks, "%d holders, %d guarded writes, %d writes fenced off", len(holders), writes, fenced)
}
