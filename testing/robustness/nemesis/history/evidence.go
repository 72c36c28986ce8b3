package history

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"dev.etcdj/testing/robustness/nemesis/check"
)

// The names of the results.
const (
	Linearizable = "linearizable"
	RealTime     = "revisions follow real time"
	NoLostWrite  = "no acknowledged write lost"
	NoStrayWrite = "refused writes have no effect"
	AppliedOnce  = "each write is applied once"
	Watches      = "watches complete"
	Leases       = "leases"
	Locks        = "locks"
	Restored     = "the backup has every acknowledged write"
)

// ErrViolation marks a result for which the record proves that a guarantee was broken. A result
// also fails, with another error, if there was too little to check.
var ErrViolation = errors.New("violation")

// evidence is a record whose writes of unknown outcome have been looked up in the changelog.
type evidence struct {
	*record
	log changelog
	// effective has the acknowledged operations, and the unknown writes that the changelog has.
	// The latter have the revision of their change, and return when a watcher received it.
	effective []operation
	// outstanding has the other unknown writes.
	outstanding []operation
	// stray has the changes that no effective operation accounts for.
	stray []change
}

func newEvidence(r *record) *evidence {
	e := &evidence{record: r, log: newChangelog(r.Sessions)}
	claimed := map[int64]bool{}
	for _, o := range r.Operations {
		if o.Outcome == acknowledged {
			e.effective = append(e.effective, o)
			claimed[o.Revision] = claimed[o.Revision] || o.Wrote
		}
	}
	// A put is known by its value. A delete has none, but all deletes of a key are alike, so the
	// earliest call may take the earliest event.
	candidates := map[string][]operation{}
	byCall := func(a, b operation) int { return cmp.Compare(a.Call, b.Call) }
	for _, o := range slices.SortedFunc(slices.Values(r.Operations), byCall) {
		if o.Outcome == unknown && !o.isRead() {
			identity := cmp.Or(o.Value, o.Delete)
			candidates[identity] = append(candidates[identity], o)
		}
	}
	for _, c := range e.log.changes {
		first := c.events[0].KV
		// The mutex and the end of a lease make changes that are not recorded as operations.
		if claimed[c.revision] || strings.HasPrefix(first.Key, lockPrefix) || strings.HasPrefix(first.Key, leasePrefix) && !first.exists() {
			continue
		}
		identity := cmp.Or(first.Value, first.Key)
		if len(candidates[identity]) == 0 || candidates[identity][0].Call > c.seen {
			e.stray = append(e.stray, c)
			continue
		}
		o := candidates[identity][0]
		candidates[identity] = candidates[identity][1:]
		o.Revision, o.Return, o.Wrote = c.revision, c.seen, true
		o.Deleted = !c.events[len(c.events)-1].KV.exists()
		e.effective = append(e.effective, o)
	}
	for _, rest := range candidates {
		e.outstanding = append(e.outstanding, rest...)
	}
	return e
}

func (e *evidence) checkAll(folder string) []check.Result {
	return []check.Result{
		e.checkLinearizable(folder, searchTimeout),
		e.checkRealTime(),
		e.checkNoLostWrite(),
		e.checkNoStrayWrite(),
		e.checkWatches(),
		e.checkLeases(),
		e.checkLocks(),
	}
}

// onceEvery returns how often something must have happened that is due once an interval.
func (r *record) onceEvery(interval time.Duration) int { return max(1, int(r.Duration/interval)) }

// share returns a fraction of the operations that the rate asks for.
func (r *record) share(fraction float64) int {
	return max(1, int(fraction*r.Rate*r.Duration.Seconds()))
}

// findings collects what one check finds.
type findings struct {
	violations int
	errors     []error
}

// violation keeps the text of the first few violations, and counts the rest.
func (f *findings) violation(format string, arguments ...any) {
	if f.violations++; f.violations <= 3 {
		f.fail("%w: %s", ErrViolation, fmt.Sprintf(format, arguments...))
	}
}

func (f *findings) fail(format string, arguments ...any) {
	f.errors = append(f.errors, fmt.Errorf(format, arguments...))
}

func (f *findings) atLeast(least, count int, what string) {
	if count < least {
		f.fail("too little work: %d %s, and at least %d are needed", count, what, least)
	}
}

func (f *findings) result(name, format string, counts ...any) check.Result {
	if f.violations > 1 {
		f.fail("%d violations in all", f.violations)
	}
	return check.Result{Name: name, Err: errors.Join(f.errors...), Detail: fmt.Sprintf(format, counts...)}
}
