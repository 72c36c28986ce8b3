package history

import (
	"cmp"
	"maps"
	"slices"
	"sort"
)

// change is the events of one revision, as the first watcher received them.
type change struct {
	revision int64
	events   []event
	watcher  string
	seen     instant
	term     uint64
}

// segment is a run of revisions, each of which at least one watcher has passed. There is more than
// one only if all watchers lost the same revisions to a compaction.
type segment struct {
	start listing
	end   int64
}

// changelog is the union of what the watchers received.
type changelog struct {
	changes  []change // ascending
	segments []segment
}

func newChangelog(sessions []*watchSession) changelog {
	first := map[int64]change{}
	for _, session := range sessions {
		for _, response := range session.Responses {
			for _, events := range byRevision(response.Events) {
				revision := events[0].KV.Mod
				if other, ok := first[revision]; !ok || response.At < other.seen {
					first[revision] = change{revision, events, session.Watcher, response.At, response.Term}
				}
			}
		}
	}
	var log changelog
	log.changes = slices.SortedFunc(maps.Values(first), func(a, b change) int { return cmp.Compare(a.revision, b.revision) })
	byStart := func(a, b *watchSession) int { return cmp.Compare(a.List.Revision, b.List.Revision) }
	for _, session := range slices.SortedFunc(slices.Values(sessions), byStart) {
		if last := len(log.segments) - 1; last >= 0 && session.List.Revision <= log.segments[last].end {
			log.segments[last].end = max(log.segments[last].end, session.position())
		} else {
			log.segments = append(log.segments, segment{session.List, session.position()})
		}
	}
	return log
}

// byRevision splits events where the revision changes.
func byRevision(events []event) [][]event {
	var runs [][]event
	for from, to := 0, 1; to <= len(events); to++ {
		if to == len(events) || events[to].KV.Mod != events[from].KV.Mod {
			runs, from = append(runs, events[from:to]), to
		}
	}
	return runs
}

// within returns the changes above the revision after, up to and including last.
func (l changelog) within(after, last int64) []change {
	above := func(revision int64) int {
		return sort.Search(len(l.changes), func(i int) bool { return l.changes[i].revision > revision })
	}
	return l.changes[above(after):above(max(after, last))]
}

// segmentOf returns the index of the segment in which o was served, or -1.
func (l changelog) segmentOf(o operation) int {
	return slices.IndexFunc(l.segments, func(s segment) bool {
		return o.Revision <= s.end && (o.Revision > s.start.Revision || o.Revision == s.start.Revision && !o.Wrote)
	})
}

// replay calls visit for each change with the keys as they were before it.
func (l changelog) replay(visit func(c change, before map[string]keyValue)) {
	for _, s := range l.segments {
		keys := s.start.byKey()
		for _, c := range l.within(s.start.Revision, s.end) {
			visit(c, keys)
			c.applyTo(keys)
		}
	}
}

// stateAt returns the keys at a revision, or false if no segment has it.
func (l changelog) stateAt(revision int64) (map[string]keyValue, bool) {
	i := l.segmentOf(operation{Revision: revision})
	if i < 0 {
		return nil, false
	}
	keys := l.segments[i].start.byKey()
	for _, c := range l.within(l.segments[i].start.Revision, revision) {
		c.applyTo(keys)
	}
	return keys, true
}

func (c change) applyTo(keys map[string]keyValue) {
	for _, e := range c.events {
		if e.KV.exists() {
			keys[e.KV.Key] = e.KV
		} else {
			delete(keys, e.KV.Key)
		}
	}
}

// differingKeys returns the keys whose versions differ between a and b, sorted.
func differingKeys(a, b map[string]keyValue) []string {
	differing := map[string]bool{}
	for _, side := range []map[string]keyValue{a, b} {
		for key := range side {
			if a[key] != b[key] {
				differing[key] = true
			}
		}
	}
	return slices.Sorted(maps.Keys(differing))
}
