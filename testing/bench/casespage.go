package main

import (
	"fmt"
	"io"
	"regexp"
	"slices"
)

// pageTables writes the rows for the documentation: measured figures only, without the targets.
func pageTables(w io.Writer, rows []*Row, sides []Side) {
	common, special := &table{}, &table{}
	common.add("case", "server", "ops/s", "p50 ms", "p99 ms", "p99.9 ms", "CPU µs/op", "RSS MiB")
	header := []string{"case", "figure"}
	for _, side := range sides {
		header = append(header, side.Name)
	}
	special.add(header...)
	for _, row := range rows {
		if row.Case.Table != nil {
			row.Case.Table(row, sides).print(w, true)
			continue
		}
		about := row.Case.About
		for _, side := range sides {
			if r := row.Sides[side.Name]; r.Sum.Ops > 0 {
				common.add(about, side.Name, figure(r.Rate()), millis(r.Quantile(0.5)), millis(r.Quantile(0.99)),
					millis(r.Quantile(0.999)), figure(r.MicrosPerOp()), figure(r.RSSMiB()))
				about = ""
			}
		}
		about = row.Case.About
		for _, e := range row.extras(sides) {
			cells := []string{about, e.Name + ", " + e.Unit}
			for _, side := range sides {
				cell := ""
				if value, ok := row.Sides[side.Name].Extra(e.Name); ok {
					cell = figure(value)
				}
				cells = append(cells, cell)
			}
			special.add(cells...)
			about = ""
		}
	}
	for _, t := range []*table{common, special} {
		if len(t.rows) > 1 {
			t.print(w, true)
		}
	}
	for _, row := range rows {
		for _, side := range sides {
			if failure := row.Sides[side.Name].Sum.Failure; failure != nil {
				fmt.Fprintf(w, "Requests to %s failed in the case `%s`: `%v`\n\n", side.Name, row.Case.Name, failure)
			}
		}
	}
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
