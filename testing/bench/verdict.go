package main

import (
	"cmp"
	"fmt"
	"slices"

	"dev.etcdj/testing/kit/replay"
	"dev.etcdj/testing/kit/verdict"
)

// rounds are the results of one setting. A condition holds only if it holds in each of them.
type rounds []*replay.Result

func (r rounds) sum(count func(*replay.Result) int) (sum int) {
	for _, result := range r {
		sum += count(result)
	}
	return sum
}

func (r rounds) failedWrites() int { return r.sum((*replay.Result).FailedWrites) }
func (r rounds) endedWatches() int { return r.sum((*replay.Result).EndedWatches) }
func (r rounds) failedGets() int   { return r.sum(func(r *replay.Result) int { return r.Gets.Failed }) }
func (r rounds) failedRenewals() int {
	return r.sum(func(r *replay.Result) int { return r.Renewals.Failed })
}

func (r rounds) all(figure func(played) float64) (all []float64) {
	for _, result := range r {
		all = append(all, figure(played{Result: result}))
	}
	return all
}

func (r rounds) median(figure func(played) float64) float64 { return median(r.all(figure)) }
func (r rounds) worst(figure func(played) float64) float64  { return slices.Max(r.all(figure)) }

// roundsHeading names the cells of rounds.cells.
var roundsHeading = []string{"failed writes", "failed renewals", "longest gap, s", "ended watches", "failed GETs", "write p99, ms", "lag p99, ms", "GET p99, ms"}

const roundsLegend = "Counts are sums over the rounds. A p99 is the median of the rounds, with the worst in parentheses.\n\n"

func (r rounds) cells() []string {
	renewals := r.failedRenewals() + r.sum(func(r *replay.Result) int { return r.Renewals.Succeeded })
	cells := []string{grouped(r.failedWrites()), fmt.Sprintf("%d of %d", r.failedRenewals(), renewals),
		short(r.worst(func(p played) float64 { return p.RenewalGap.Seconds() })), grouped(r.endedWatches()), grouped(r.failedGets())}
	for _, p99 := range []func(played) float64{played.writeP99, played.lagP99, played.getP99} {
		cell := figure(r.median(p99))
		if len(r) > 1 {
			cell += " (" + figure(r.worst(p99)) + ")"
		}
		cells = append(cells, cell)
	}
	return cells
}

func (r rounds) noWriteFails() verdict.Check {
	c := verdict.Must("no write fails", r.failedWrites() == 0, "%d were refused, timed out or not sent", r.failedWrites())
	for _, result := range r {
		if err := cmp.Or(result.WarmupWrites.FirstError, result.Writes.FirstError); err != nil {
			c.Example = err.Error()
		}
	}
	return c
}

func (r rounds) noRenewalFails() verdict.Check {
	const name = "no leader renewal fails"
	for _, result := range r {
		if err := result.Renewals.FirstError; err != nil {
			return verdict.Check{Name: name, Problem: fmt.Sprintf("%d failed", r.failedRenewals()), Example: err.Error()}
		}
	}
	return verdict.Must(name, !slices.ContainsFunc(r, func(r *replay.Result) bool { return r.Renewals.Succeeded == 0 }), "a round was too short for one")
}

func (r rounds) below(name string, p99 func(played) float64, millis float64) verdict.Check {
	return verdict.Must(fmt.Sprintf("%s is below %g ms", name, millis), r.worst(p99) < millis, "%s ms", figure(r.worst(p99)))
}

// carried says why the first of the rounds that was not carried was not.
func (r rounds) carried(name string) verdict.Check {
	var runs []played
	for _, result := range r {
		runs = append(runs, played{Result: result})
	}
	return verdict.Check{Name: name, Problem: reasonsOf(runs)}
}

func verdictOf(checks []verdict.Check) string {
	if slices.ContainsFunc(checks, func(c verdict.Check) bool { return c.Problem != "" }) {
		return "failed"
	}
	return "passed"
}

// judge runs a command's measurement on each side, prints the table and concludes. Only the last
// side is judged, which is etcd-j if it is measured. The others are there for comparison. A page gets
// the same table, if page is nil.
func (o *replayOptions) judge(title string, t, page *table, measure func(Side) ([]verdict.Check, error)) error {
	var checks []verdict.Check
	for _, side := range o.sides {
		var err error
		if checks, err = measure(side); err != nil {
			fmt.Printf("%s did not finish: %v\n\n", side.Name, err)
			checks = append(checks, verdict.Check{Name: "all rounds run", Problem: err.Error()})
		}
	}
	fmt.Printf("%s:\n\n%s%s", title, t.text(), roundsLegend)
	content := fmt.Sprintf("%s:\n\n%s%s", title, t.markdown(), roundsLegend)
	if page != nil {
		content = o.pageTitle(o.seconds) + page.markdown()
	}
	if err := o.publish(content, nil, nil); err != nil {
		return err
	}
	return verdict.Conclude(checks)
}

func (r rounds) delivered() verdict.Check { return replay.Delivered(r...) }
