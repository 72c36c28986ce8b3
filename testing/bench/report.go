package main

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"
)

// Row is a case on all sides, over all rounds.
type Row struct {
	Case    Case
	Members int
	Sides   map[string]*Result
}

// Result has the samples of one side. Its figures are medians of the rounds.
type Result struct {
	Samples []Sample
	Sum     Sample // of the counts
}

// Add takes in a round's sample.
func (r *Result) Add(s Sample) {
	r.Samples = append(r.Samples, s)
	r.Sum.Ops += s.Ops
	r.Sum.Errors += s.Errors
	if r.Sum.Failure == nil {
		r.Sum.Failure = s.Failure
	}
	r.Sum.Usage.Switches += s.Usage.Switches
	r.Sum.Usage.Syncs += s.Usage.Syncs
}

// Rate is operations per second.
func (r *Result) Rate() float64 {
	return medianOf(r.Samples, Sample.rate)
}

// MicrosPerOp is the servers' CPU time per operation.
func (r *Result) MicrosPerOp() float64 {
	return medianOf(r.Samples, Sample.microsPerOp)
}

// Quantile is the latency below which the share q of a round's operations lies.
func (r *Result) Quantile(q float64) time.Duration {
	return time.Duration(medianOf(r.Samples, func(s Sample) float64 { return float64(s.Latency.Quantile(q)) }))
}

// RSSMiB is the resident memory of all members at the end of a round.
func (r *Result) RSSMiB() float64 {
	return medianOf(r.Samples, Sample.rssMiB)
}

// Extra summarizes a figure over the rounds.
func (r *Result) Extra(name string) (float64, bool) {
	values := r.extraValues(name)
	if len(values) == 0 {
		return 0, false
	}
	if strings.HasSuffix(name, worstSuffix) {
		return slices.Max(values), true
	}
	return median(values), true
}

func (r *Result) extraValues(name string) (values []float64) {
	for _, s := range r.Samples {
		for _, e := range s.Extras {
			if e.Name == name {
				values = append(values, e.Value)
			}
		}
	}
	return values
}

func per(a, b float64) float64 {
	if b == 0 {
		return 0
	}
	return a / b
}

// table is printed as aligned text or as Markdown.
type table struct {
	rows   [][]string
	labels int // columns that are aligned left; 0 for two
}

func (t *table) add(cells ...string) { t.rows = append(t.rows, cells) }

func (t *table) print(w io.Writer, markdown bool) {
	labels := cmp.Or(t.labels, 2)
	widths := make([]int, len(t.rows[0]))
	for _, row := range t.rows {
		for i, cell := range row {
			widths[i] = max(widths[i], len([]rune(cell)))
		}
	}
	for n, row := range t.rows {
		var line []string
		for i, cell := range row {
			pad := strings.Repeat(" ", widths[i]-len([]rune(cell)))
			if i < labels {
				line = append(line, cell+pad)
			} else {
				line = append(line, pad+cell)
			}
		}
		if !markdown {
			fmt.Fprintln(w, strings.TrimRight(strings.Join(line, "  "), " "))
			continue
		}
		fmt.Fprintln(w, "| "+strings.Join(line, " | ")+" |")
		if n == 0 {
			fmt.Fprintln(w, "|"+strings.Repeat("---|", labels)+strings.Repeat("--:|", len(row)-labels))
		}
	}
	fmt.Fprintln(w)
}

// Report prints the rows of one cluster size: first the figures that every case has, then the rest.
func Report(w io.Writer, rows []*Row, sides []Side, markdown bool) {
	common, special := &table{}, &table{}
	common.add("case", "server", "ops/s", "p50 ms", "p99 ms", "p99.9 ms", "CPU µs/op", "RSS MiB", "syncs/op",
		"sleeps/op", "errors", "verdict")
	heading := []string{"case", "figure"}
	for _, side := range sides {
		heading = append(heading, side.Name)
	}
	special.add(append(heading, "wanted", "verdict")...)
	for _, row := range rows {
		for _, side := range sides {
			if r := row.Sides[side.Name]; r != nil && r.Sum.Ops > 0 {
				common.add(append(commonCells(row, side.Name, r), row.verdict(side.Name))...)
			}
		}
		specialRows(special, row, sides)
	}
	if len(common.rows) > 1 {
		common.print(w, markdown)
	}
	if len(special.rows) > 1 {
		special.print(w, markdown)
	}
	for _, row := range rows {
		for name, r := range row.Sides {
			if r.Sum.Failure != nil {
				fmt.Fprintf(w, "%s on %s: %d errors, the first: %v\n", row.Case.Name, name, r.Sum.Errors, r.Sum.Failure)
			}
		}
	}
}

func commonCells(row *Row, side string, r *Result) []string {
	ops := float64(r.Sum.Ops)
	return []string{
		row.Case.About, side, fmt.Sprintf("%.0f", r.Rate()),
		millis(r.Quantile(0.5)), millis(r.Quantile(0.99)), millis(r.Quantile(0.999)),
		short(r.MicrosPerOp()), fmt.Sprintf("%.0f", r.RSSMiB()),
		fmt.Sprintf("%.3f", float64(r.Sum.Usage.Syncs)/ops), fmt.Sprintf("%.2f", float64(r.Sum.Usage.Switches)/ops),
		fmt.Sprint(r.Sum.Errors),
	}
}

func (row *Row) samples() bySide[Sample] {
	all := bySide[Sample]{}
	for side, r := range row.Sides {
		all[side] = r.Samples
	}
	return all
}

func (row *Row) hasOps() bool {
	for _, r := range row.Sides {
		if r.Sum.Ops > 0 {
			return true
		}
	}
	return false
}

func (row *Row) extraRatios(p pair, name string) ratios {
	all := bySide[float64]{}
	for side, r := range row.Sides {
		all[side] = r.extraValues(name)
		if worst, ok := r.Extra(name); ok && strings.HasSuffix(name, worstSuffix) {
			all[side] = []float64{worst}
		}
	}
	return all.ratios(p, func(value float64) float64 { return value })
}

// ratioTable has a column for each pair of sides.
func ratioTable(w io.Writer, rows []*Row, sides []Side, markdown bool) {
	t, pairs := &table{}, pairsOf(sides)
	var worse regressions
	add := func(about, figure string, cell func(pair) string) {
		var cells []string
		for _, p := range pairs {
			cells = append(cells, cell(p))
		}
		if strings.Join(cells, "") != "" {
			t.add(append([]string{about, figure}, cells...)...)
		}
	}
	add("case", "figure", pair.String)
	for _, row := range rows {
		common := func(name string, figure func(Sample) float64) {
			add(row.Case.About, name, func(p pair) string { return row.samples().ratios(p, figure).String() })
			worse.check(row.Case.About+", "+name, row.samples().ratios(usToBaseline, figure), name == "ops/s")
		}
		if row.hasOps() {
			common("ops/s", Sample.rate)
			common("p50", Sample.p50)
			common("p99", Sample.p99)
			common("CPU per operation", Sample.microsPerOp)
			common("RSS", Sample.rssMiB)
		}
		for _, e := range row.extras(sides) {
			add(row.Case.About, e.Name, func(p pair) string { return row.extraRatios(p, e.Name).String() })
			worse.check(row.Case.About+", "+e.Name, row.extraRatios(usToBaseline, e.Name), e.isRate())
		}
	}
	if len(t.rows) > 1 {
		t.print(w, markdown)
		fmt.Fprint(w, ratioLegend, worse.String())
	}
}

// verdict names, on our line, what misses its target. The target of the p99 is etcd's.
func (row *Row) verdict(side string) string {
	costs, p99s := row.samples().ratios(usToEtcd, Sample.microsPerOp), row.samples().ratios(usToEtcd, Sample.p99)
	if side != us || len(costs) == 0 {
		return ""
	}
	factor := per(1, median(costs))
	var missed []string
	if factor < row.Case.Factor {
		missed = append(missed, fmt.Sprintf("CPU misses %gx", row.Case.Factor))
	}
	if row.Case.MaxCost > 0 && factor*row.Case.MaxCost < 1 {
		missed = append(missed, fmt.Sprintf("CPU above %gx", row.Case.MaxCost))
	}
	if len(p99s) > 0 && median(p99s) > 1 {
		missed = append(missed, "p99 worse")
	}
	return cmp.Or(strings.Join(missed, ", "), "met")
}

func specialRows(t *table, row *Row, sides []Side) {
	for _, e := range row.extras(sides) {
		cells := []string{row.Case.About, e.Name + ", " + e.Unit}
		values := map[string]float64{}
		for _, side := range sides {
			cell := ""
			if r := row.Sides[side.Name]; r != nil {
				if v, ok := r.Extra(e.Name); ok {
					values[side.Name], cell = v, short(v)
				}
			}
			cells = append(cells, cell)
		}
		wanted := row.Case.Wanted[e.Name]
		value, known := values[us]
		if wanted.ByTheir {
			r := row.extraRatios(usToEtcd, e.Name)
			if known = len(r) > 0; known {
				value = median(r)
			}
		}
		verdict := ""
		switch {
		case wanted.Max == 0 || !known:
		case value <= wanted.Max:
			verdict = "met"
		default:
			verdict = "missed"
		}
		t.add(append(cells, wanted.String(), verdict)...)
	}
}

func millis(d time.Duration) string { return short(float64(d.Microseconds()) / 1000) }

// short shows three digits that matter.
func short(v float64) string {
	switch {
	case v >= 100 || v <= -100:
		return fmt.Sprintf("%.0f", v)
	case v >= 10:
		return fmt.Sprintf("%.1f", v)
	default:
		return fmt.Sprintf("%.2f", v)
	}
}
