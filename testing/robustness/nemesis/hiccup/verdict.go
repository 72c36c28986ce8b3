package hiccup

import (
	"fmt"
	"maps"
	"slices"
	"strings"
)

// The baselines.
const (
	Etcd    = "etcd"
	Release = "the release"
)

// relativeMargin is the share of a baseline's cost that is added to a measure's own margin.
const relativeMargin = 0.25

// Plays has the costs of all plays of one schedule. Etcd may have more plays than the build.
// Release is empty if there is no release to compare with.
type Plays struct{ Build, Etcd, Release []Costs }

// Finding is a cost that was above a baseline's in every play.
type Finding struct {
	Item
	Baseline string
	// Reason is empty unless the difference is deliberate.
	Reason          string
	build, baseline []float64
	limit           float64
}

func (f Finding) String() string {
	return fmt.Sprintf("%v: %.3g, on %s %.3g, limit %.3g", f.Item, f.build, f.Baseline, f.baseline, f.limit)
}

// Judge compares the build's best play with each baseline's worst. Elections and timers
// make single plays differ, but they do not pick the same cluster each time. A baseline's range counts as
// at least as wide as that of etcd against etcd.
func Judge(s Schedule, p Plays) (worse, deliberate []Finding) {
	byName := func(a, b Item) int { return strings.Compare(a.String(), b.String()) }
	for _, item := range slices.SortedFunc(maps.Keys(p.Build[0]), byName) {
		build, control := valuesOf(item, p.Build), valuesOf(item, p.Etcd)
		spread := slices.Max(control) - slices.Min(control)
		for _, f := range []Finding{{Baseline: Etcd, baseline: control}, {Baseline: Release, baseline: valuesOf(item, p.Release)}} {
			if len(f.baseline) == 0 {
				continue
			}
			worst := max(slices.Max(f.baseline), slices.Min(f.baseline)+spread)
			f.Item, f.build, f.limit = item, build, worst*(1+relativeMargin)+item.Measure.margin
			if slices.Min(build) <= f.limit {
				continue
			}
			if f.Reason = reasonFor(s, p, f); f.Reason == "" {
				worse = append(worse, f)
			} else {
				deliberate = append(deliberate, f)
			}
		}
	}
	return worse, deliberate
}

func valuesOf(item Item, plays []Costs) (values []float64) {
	for _, costs := range plays {
		values = append(values, costs[item])
	}
	return values
}
