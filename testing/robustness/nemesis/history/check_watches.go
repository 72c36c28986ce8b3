package history

import (
	"maps"
	"slices"
	"time"

	"dev.etcdj/testing/robustness/nemesis/check"
)

// checkWatches checks that each watcher received exactly the changelog. checkNoLostWrite and
// checkNoStrayWrite tie the changelog to the requests.
func (e *evidence) checkWatches() check.Result {
	var f findings
	type version struct {
		key      string
		revision int64
	}
	previous := map[version]keyValue{}
	e.log.replay(func(c change, before map[string]keyValue) {
		for _, event := range c.events {
			kv, prev := event.KV, before[event.KV.Key]
			previous[version{kv.Key, c.revision}] = prev
			if kv.exists() && kv != prev.overwritten(kv.Key, kv.Value, c.revision, kv.Lease) || !kv.exists() && !prev.exists() {
				f.violation("%s received %v, which cannot follow %v", c.watcher, kv, prev)
			}
		}
	})
	var events, prevs, notifications, watches, compactions int
	for _, session := range e.Sessions {
		watches += session.Watches
		if session.Compacted {
			compactions++
		}
		if expected, ok := e.log.stateAt(session.List.Revision); ok {
			for _, key := range differingKeys(expected, session.List.byKey()) {
				f.violation("the list of %s at revision %d differs in %s from the watched changes", session.Watcher, session.List.Revision, key)
			}
		}
		e.checkSequence(&f, session)
		for _, response := range session.Responses {
			if len(response.Events) == 0 {
				notifications++
			}
			events += len(response.Events)
			for _, event := range response.Events {
				expected := previous[version{event.KV.Key, event.KV.Mod}]
				if !session.PrevKV || event.PrevCompacted {
					expected = keyValue{}
				}
				if event.Prev != expected {
					f.violation("%s received %v with prev_kv %v instead of %v", session.Watcher, event.KV, event.Prev, expected)
				} else if expected.exists() {
					prevs++
				}
			}
		}
	}
	if behind := e.watchersBehind(e.Final.Revision); len(behind) > 0 {
		f.fail("these watchers did not reach the final revision %d: %v", e.Final.Revision, behind)
	}
	f.atLeast(e.share(0.1), events, "events")
	f.atLeast(e.onceEvery(10*time.Second), notifications, "progress notifications")
	return f.result(Watches, "%d events, %d with prev_kv, %d progress notifications, %d watches, %d lists after a compaction, %d stretches that all watchers missed",
		events, prevs, notifications, watches, compactions, len(e.log.segments)-1)
}

// checkSequence reports the first response that is not the next part of the changelog.
func (e *evidence) checkSequence(f *findings, session *watchSession) {
	position := session.List.Revision
	for _, response := range session.Responses {
		name, at := session.Watcher, response.At
		for _, events := range byRevision(response.Events) {
			revision := events[0].KV.Mod
			if revision <= position {
				f.violation("%s received revision %d at %v, when it had already passed %d", name, revision, at, position)
				return
			}
			due := e.log.within(position, revision)[0]
			if due.revision != revision {
				f.violation("%s missed revision %d: it received %d after %d at %v", name, due.revision, revision, position, at)
				return
			}
			if !slices.EqualFunc(events, due.events, func(a, b event) bool { return a.KV == b.KV }) {
				f.violation("at revision %d %s received %v, and %s received %v", revision, name, events, due.watcher, due.events)
				return
			}
			position = revision
		}
		if response.position() < position {
			f.violation("%s received progress %d at %v, when it had already passed %d", name, response.Revision, at, position)
			return
		}
		if missed := e.log.within(position, response.position()); len(missed) > 0 {
			f.violation("%s received progress %d at %v without the events of revision %d", name, response.Revision, at, missed[0].revision)
			return
		}
		position = response.position()
	}
}

func (r *record) watchersBehind(revision int64) []string {
	positions := map[string]int64{}
	for _, session := range r.Sessions {
		positions[session.Watcher] = session.position()
	}
	maps.DeleteFunc(positions, func(_ string, position int64) bool { return position >= revision })
	return slices.Sorted(maps.Keys(positions))
}
