package main

import (
	"fmt"
	"regexp"
	"slices"
)

// casesPage is the table of a page: the main figures, without the targets.
func casesPage(rows []*Row, sides []Side) string {
	s := newSummary(countMembers(rows[0].Members), pageSides(sides))
	for _, row := range rows {
		if row.Case.Page != nil {
			row.Case.Page(row, s)
		} else {
			row.addMainFigures(s)
		}
	}
	return s.markdown()
}

func (row *Row) addMainFigures(s *summary) {
	about := row.Case.About + ": "
	if row.hasOps() {
		row.samples().addRate(s, about+"operations per second", Sample.rate)
		row.samples().addMedian(s, about+"CPU per operation, µs", Sample.microsPerOp)
		row.samples().addMedian(s, about+"p99, ms", func(s Sample) float64 { return inMillis(s.Latency.Quantile(0.99)) })
	}
	for _, e := range row.extras(s.sides) {
		if row.Case.isHeadline(e) || row.Case.Headline == "" && !row.hasOps() {
			row.addExtra(s, about+e.Name+", "+e.Unit, e.Name)
		}
	}
	row.addFailures(s, about+"failed requests")
}

func (row *Row) addExtra(s *summary, label, name string) {
	s.row(label, func(side string) string {
		if value, ok := row.Sides[side].Extra(name); ok {
			return figure(value)
		}
		return ""
	}, func(p pair) string { return row.extraRatios(p, name).String() })
}

func (row *Row) addFailures(s *summary, label string) {
	s.row(label, func(side string) string {
		sum := row.Sides[side].Sum
		if sum.Failure != nil && sum.Errors == 0 {
			return "at least 1" // The case keeps only its first error.
		}
		return grouped(int(sum.Errors))
	}, noRatio)
}

func defragPage(row *Row, s *summary) {
	row.addExtra(s, "time to defragment, s", "defragmented in")
	row.addExtra(s, "put p99 before, ms", "put p99 idle")
	row.addExtra(s, "put p99 meanwhile, ms", "put p99 during")
	s.row("the same in the worst round, ms", func(side string) string {
		return figure(slices.Max(row.Sides[side].extraValues("put p99 during")))
	}, noRatio)
	row.addFailures(s, "failed requests")
	row.addExtra(s, "growth of the resident memory, MiB", "RSS growth at peak")
}

func idlePage(row *Row, s *summary) {
	row.addExtra(s, "time until a new member is ready, s", "ready after")
	row.addExtra(s, "CPU time until then, s", "CPU until ready, per member")
	row.addExtra(s, "CPU without clients, % of a core", "idle CPU, per member")
	row.addExtra(s, "resident memory without clients, MiB", "idle RSS, per member")
}

// extras lists each figure that any side has, once.
func (row *Row) extras(sides []Side) (all []Extra) {
	for _, side := range sides {
		if r := row.Sides[side.Name]; r != nil {
			for _, e := range r.Samples[0].Extras {
				if !slices.ContainsFunc(all, func(known Extra) bool { return known.Name == e.Name }) {
					all = append(all, e)
				}
			}
		}
	}
	return all
}

func (c Case) isHeadline(e Extra) bool {
	return regexp.MustCompile("^(" + c.Headline + ")$").MatchString(e.Name)
}

// headlines are the figures that the case names, or else the CPU time per operation.
func (row *Row) headlines(sides []Side) (all []comparison) {
	about := fmt.Sprintf("%s (%s)", row.Case.About, countMembers(row.Members))
	for _, e := range row.extras(sides) {
		if row.Case.isHeadline(e) {
			all = append(all, compareSides(about+": "+e.Name, e.Unit, sides, func(side string) (float64, bool) { return row.Sides[side].Extra(e.Name) }))
		}
	}
	if len(all) > 0 {
		return all
	}
	return []comparison{compareSides(about+": CPU per operation", "µs", sides, func(side string) (float64, bool) {
		return row.Sides[side].MicrosPerOp(), row.Sides[side].Sum.Ops > 0
	})}
}
