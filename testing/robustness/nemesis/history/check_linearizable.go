package history

import (
	"cmp"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/anishathalye/porcupine"

	"dev.etcdj/testing/robustness/nemesis/check"
)

// searchTimeout limits Porcupine's search in all groups together.
const searchTimeout = 2 * time.Minute

// groupState is the model's state: the registers of one group.
type groupState struct {
	keys [keysPerGroup]keyValue
	// revision is the highest that a response has shown. Other keys also advance the store's
	// revision, so the model only knows that it never decreases and that a write increases it.
	revision int64
}

func slot(key string) int { return int(key[len(key)-1] - '0') }

// step returns whether a store in state s can give o's response, and its next state.
func (s groupState) step(o *operation) (bool, groupState) {
	if o.Revision < s.revision || o.Wrote && o.Revision == s.revision {
		return false, s
	}
	s.revision = o.Revision
	switch {
	case o.Kind == kindGet:
		return matches(o.Read, s.keys[slot(o.Key):slot(o.Key)+1]), s
	case o.Kind == kindRange:
		return matches(o.Read, s.keys[:]), s
	case o.Kind == kindSwap && s.keys[slot(o.Key)].Mod != o.Expected:
		return !o.Wrote && matches(o.Read, s.keys[:]), s
	}
	for _, key := range o.Puts {
		s.keys[slot(key)] = s.keys[slot(key)].overwritten(key, o.Value, o.Revision, 0)
	}
	deleted := o.Delete != "" && s.keys[slot(o.Delete)].exists()
	if deleted {
		s.keys[slot(o.Delete)] = keyValue{}
	}
	return o.Deleted == deleted && o.Wrote == (deleted || len(o.Puts) > 0), s
}

// matches returns whether read is exactly the existing keys among keys.
func matches(read, keys []keyValue) bool {
	for _, kv := range keys {
		if kv.exists() {
			if len(read) == 0 || read[0] != kv {
				return false
			}
			read = read[1:]
		}
	}
	return len(read) == 0
}

func newModel(start listing, group string) porcupine.Model {
	initial := groupState{revision: start.Revision}
	for _, kv := range start.Keys {
		if groupOf(kv.Key) == group {
			initial.keys[slot(kv.Key)] = kv
		}
	}
	return porcupine.Model{
		Init:              func() any { return initial },
		Step:              func(state, input, _ any) (bool, any) { return state.(groupState).step(input.(*operation)) },
		DescribeOperation: func(input, _ any) string { return fmt.Sprint(input, input.(*operation).Read) },
	}
}

// checkLinearizable searches each group in each segment. Every write in the search has a revision
// and a return time, which keeps the search short however many requests timed out.
func (e *evidence) checkLinearizable(folder string, timeout time.Duration) check.Result {
	var f findings
	var reads, writes, resolved, unwatched int
	histories := make([]map[string][]porcupine.Operation, len(e.log.segments))
	for i := range histories {
		histories[i] = map[string][]porcupine.Operation{}
	}
	for i := range e.effective {
		o := &e.effective[i]
		if !strings.HasPrefix(o.Key, registerPrefix) {
			continue
		}
		segment := e.log.segmentOf(*o)
		switch {
		case segment < 0:
			unwatched++
			continue
		case o.Outcome == unknown:
			resolved++
		case o.Wrote:
			writes++
		default:
			reads++
		}
		group := groupOf(o.Key)
		histories[segment][group] = append(histories[segment][group], porcupine.Operation{Input: o, Call: int64(o.Call), Return: int64(o.Return)})
	}
	began := time.Now()
	for segment, byGroup := range histories {
		for _, group := range slices.Sorted(maps.Keys(byGroup)) {
			model := newModel(e.log.segments[segment].start, group)
			verdict := porcupine.Unknown
			// Porcupine takes a timeout of 0 for none.
			if left := timeout - time.Since(began); left > 0 {
				verdict = porcupine.CheckOperationsTimeout(model, byGroup[group], left)
			}
			switch {
			case verdict == porcupine.Unknown:
				f.fail("the search in %s did not end within %v", group, timeout)
			case verdict == porcupine.Illegal && f.violations == 0:
				f.violation("%s is not linearizable: %s", group, explain(model, byGroup[group], folder))
			case verdict == porcupine.Illegal:
				f.violation("%s is not linearizable", group)
			}
		}
	}
	f.atLeast(e.share(0.05), reads, "reads")
	f.atLeast(e.share(0.02), writes, "writes")
	if unwatched > (reads+writes)/10 {
		f.fail("%d operations were not checked, because no watcher passed their revisions", unwatched)
	}
	return f.result(Linearizable, "%d reads, %d writes, %d writes of unknown outcome that took effect, %d operations at unwatched revisions; search %v",
		reads, writes, resolved, unwatched, time.Since(began).Round(time.Millisecond))
}

// explain names the operation at which the longest linearization ends, and draws the history.
func explain(model porcupine.Model, history []porcupine.Operation, folder string) string {
	_, info := porcupine.CheckOperationsVerbose(model, history, searchTimeout/4)
	ordered := map[int]bool{}
	for _, partition := range info.PartialLinearizations() {
		if len(partition) > 0 {
			for _, i := range slices.MaxFunc(partition, func(a, b []int) int { return cmp.Compare(len(a), len(b)) }) {
				ordered[i] = true
			}
		}
	}
	var stuck *operation
	for i, entry := range history {
		if o := entry.Input.(*operation); !ordered[i] && (stuck == nil || o.Return < stuck.Return) {
			stuck = o
		}
	}
	picture := filepath.Join(folder, "linearization.html")
	if err := porcupine.VisualizePath(model, info, picture); err != nil {
		picture = err.Error()
	}
	return fmt.Sprintf("no order has a place for %v (%s)", stuck, picture)
}

// checkRealTime checks across all keys that no operation is served at a revision below one that
// some client had received before the call.
func (e *evidence) checkRealTime() check.Result {
	var f findings
	received := slices.Clone(e.effective)
	for _, c := range e.log.changes {
		received = append(received, operation{Kind: "watch event", Client: c.watcher, Key: c.events[0].KV.Key,
			Call: c.seen, Return: c.seen, Outcome: acknowledged, Revision: c.revision})
	}
	slices.SortFunc(received, func(a, b operation) int { return cmp.Compare(a.Return, b.Return) })
	var highest operation
	for _, o := range slices.SortedFunc(slices.Values(e.effective), func(a, b operation) int { return cmp.Compare(a.Call, b.Call) }) {
		for ; len(received) > 0 && received[0].Return < o.Call; received = received[1:] {
			if received[0].Revision > highest.Revision {
				highest = received[0]
			}
		}
		if o.Revision < highest.Revision || o.Wrote && o.Revision == highest.Revision {
			f.violation("%v came after %v", o, highest)
		}
	}
	f.atLeast(e.share(0.1), len(e.effective), "operations")
	return f.result(RealTime, "%d operations, %d watched revisions", len(e.effective), len(e.log.changes))
}
