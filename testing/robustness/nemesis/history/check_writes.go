package history

import (
	"slices"
	"strings"
	"time"

	"dev.etcdj/testing/robustness/nemesis/check"
)

// checkNoLostWrite finds each acknowledged write in the changelog at its revision, and checks that
// the final state is the result of the changelog.
func (e *evidence) checkNoLostWrite() check.Result {
	var f findings
	writes, watched := 0, 0
	for _, o := range e.effective {
		if !o.Wrote {
			continue
		}
		writes++
		if e.log.segmentOf(o) < 0 {
			continue
		}
		watched++
		if found := e.log.within(o.Revision-1, o.Revision); len(found) == 0 {
			f.violation("no watcher received %v", o)
		} else if !o.made(found[0].events) {
			f.violation("%v is not what %s received at that revision: %v", o, found[0].watcher, found[0].events)
		}
	}
	f.findWritesInReads(e.Operations)
	ledger := 0
	if e.Final.Revision == 0 {
		f.fail("the final state could not be read")
	} else {
		final := e.Final.byKey()
		ledger = f.findWrites(e.Operations, final, "the final state")
		if expected, ok := e.log.stateAt(e.Final.Revision); ok {
			for _, key := range differingKeys(expected, final) {
				f.violation("%s is %v in the final state, but the watched changes make it %v", key, final[key], expected[key])
			}
		} else {
			f.fail("no watcher reached the final revision %d", e.Final.Revision)
		}
	}
	f.atLeast(e.share(0.02), watched, "watched writes")
	return f.result(NoLostWrite, "%d writes, %d of them at watched revisions; %d keys at revision %d, %d of them acknowledged and never overwritten",
		writes, watched, len(e.Final.Keys), e.Final.Revision, ledger)
}

// made returns whether events are exactly the effects of o.
func (o operation) made(events []event) bool {
	var expected []keyValue
	for _, key := range o.Puts {
		expected = append(expected, keyValue{Key: key, Value: o.Value, Lease: o.Lease})
	}
	if o.Deleted {
		expected = append(expected, keyValue{Key: o.Delete})
	}
	return slices.EqualFunc(expected, events, func(kv keyValue, e event) bool {
		return kv == keyValue{Key: e.KV.Key, Value: e.KV.Value, Lease: e.KV.Lease}
	})
}

// findWritesInReads checks that no read has a value that an acknowledged write had replaced by the
// read's revision. A deposed leader's watchers may have put a lost write into the changelog.
func (f *findings) findWritesInReads(operations []operation) {
	revisions := map[string][]int64{}
	for _, o := range operations {
		if o.Wrote {
			for _, key := range o.Puts {
				revisions[key] = append(revisions[key], o.Revision)
			}
			if o.Deleted {
				revisions[o.Delete] = append(revisions[o.Delete], o.Revision)
			}
		}
	}
	for _, writes := range revisions {
		slices.Sort(writes)
	}
	for _, o := range operations {
		if !o.isRead() {
			continue
		}
		for _, kv := range o.Read {
			writes := revisions[kv.Key]
			if next, _ := slices.BinarySearch(writes, kv.Mod+1); next < len(writes) && writes[next] <= o.Revision {
				f.violation("%v lacks the write of revision %d: it has %v", o, writes[next], kv)
			}
		}
	}
}

// findWrites checks without the changelog that each acknowledged put is in keys, or may have been
// overwritten or deleted. It returns the number of ledger keys among them.
func (f *findings) findWrites(operations []operation, keys map[string]keyValue, where string) (ledger int) {
	for _, o := range operations {
		if !o.Wrote {
			continue
		}
		permanent := strings.HasPrefix(o.Key, ledgerPrefix)
		if permanent {
			ledger++
		}
		for _, key := range o.Puts {
			kv := keys[key]
			present := kv.Mod == o.Revision && kv.Value == o.Value
			if !present && (permanent || kv.exists() && kv.Mod <= o.Revision) {
				f.violation("%s lacks %v: %s is %v", where, o, key, kv)
			}
		}
	}
	return ledger
}

// checkNoStrayWrite checks that each change has a request of its own that may have made it. So no
// refused request and no failed transaction has written, and no request has written twice.
func (e *evidence) checkNoStrayWrite() check.Result {
	var f findings
	byValue := map[string]operation{}
	refusals := map[string]int{}
	failed := 0
	for _, o := range e.Operations {
		if o.Value != "" {
			byValue[o.Value] = o
		}
		if o.Outcome == refused && !o.isRead() {
			refusals[o.Error]++
		} else if o.Outcome == acknowledged && !o.isRead() && !o.Wrote {
			failed++
		}
	}
	for _, c := range e.stray {
		if o, ok := byValue[c.events[0].KV.Value]; ok {
			f.violation("revision %d has the value of %v", c.revision, o)
		} else {
			f.violation("no request accounts for revision %d: %v", c.revision, c.events)
		}
	}
	f.atLeast(e.share(0.02), len(e.log.changes), "watched revisions")
	return f.result(NoStrayWrite, "%d revisions; without effect: %d failed comparisons and empty deletes, %d writes of unknown outcome, refusals %v",
		len(e.log.changes), failed, len(e.outstanding), refusals)
}

// checkRestored compares a restored store with the final state.
func checkRestored(r *record, outstanding []operation, restored listing) check.Result {
	var f findings
	keys := restored.byKey()
	ledger := f.findWrites(r.Operations, keys, "the restored store")
	if r.Final.Revision == 0 {
		f.fail("the final state could not be read")
	} else {
		final := r.Final.byKey()
		for _, key := range differingKeys(final, keys) {
			if !r.mayFollowFinal(outstanding, key, keys[key]) {
				f.violation("%s is %v in the restored store, and %v in the final state", key, keys[key], final[key])
			}
		}
	}
	f.atLeast(r.onceEvery(time.Minute), ledger, "keys that are never overwritten")
	return f.result(Restored, "%d keys, %d of them acknowledged and never overwritten", len(keys), ledger)
}

// mayFollowFinal returns whether a write that was still in flight at the end explains kv. A
// deletion leaves no revision to go by, so only those of the last requests are considered.
func (r *record) mayFollowFinal(outstanding []operation, key string, kv keyValue) bool {
	return slices.ContainsFunc(outstanding, func(o operation) bool {
		if kv.exists() {
			return kv.Mod > r.Final.Revision && kv.Value == o.Value
		}
		return o.Delete == key && o.Return.add(requestTimeout) > r.Operations[len(r.Operations)-1].Return
	})
}
