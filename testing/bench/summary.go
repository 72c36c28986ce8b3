package main

import (
	"slices"
	"strings"
)

// summary is a table with a row for each figure, and a column for each side and each ratio.
type summary struct {
	table
	sides []Side
	worse regressions
	// heading tells apart rows with the same label in the list of regressions.
	heading string
}

func newSummary(corner string, sides []Side) *summary {
	s := &summary{table: table{labels: 1}, sides: sides}
	s.row(corner, func(side string) string { return side }, pair.String)
	return s
}

// pageSides leaves out the control and the baseline, which only the terminal shows.
func pageSides(sides []Side) []Side {
	return slices.DeleteFunc(slices.Clone(sides), func(s Side) bool { return s.Name == control || s.Name == baseline })
}

func noRatio(pair) string { return "" }

func (s *summary) row(label string, cell func(side string) string, ratio func(pair) string) {
	cells := []string{label}
	for _, side := range s.sides {
		cells = append(cells, cell(side.Name))
	}
	for _, p := range pairsOf(s.sides) {
		cells = append(cells, ratio(p))
	}
	s.add(cells...)
}

// addMedian adds a row with the median of the turns, and the paired ratios. Less is better.
func (all bySide[T]) addMedian(s *summary, label string, value func(T) float64) {
	all.addFigure(s, label, value, false)
}

// addRate is addMedian for a figure of which more is better.
func (all bySide[T]) addRate(s *summary, label string, value func(T) float64) {
	all.addFigure(s, label, value, true)
}

func (all bySide[T]) addFigure(s *summary, label string, value func(T) float64, isRate bool) {
	s.row(label, func(side string) string { return figure(medianOf(all[side], value)) },
		func(p pair) string { return all.ratios(p, value).String() })
	s.worse.check(s.heading+label, all.ratios(usToBaseline, value), isRate)
}

// text is the table for the terminal, followed by what is worse than the baseline.
func (s *summary) text() string { return s.table.text() + s.worse.String() }

// addSum adds a row with a count of all turns. A count may be zero, so it has no ratio.
func (all bySide[T]) addSum(s *summary, label string, count func(T) int) {
	s.row(label, func(side string) string { return grouped(total(all[side], count)) }, noRatio)
}

func total[T any, N int | float64](turns []T, count func(T) N) (sum N) {
	for _, turn := range turns {
		sum += count(turn)
	}
	return sum
}

func (t *table) render(markdown bool) string {
	var text strings.Builder
	t.print(&text, markdown)
	return text.String()
}

func (t *table) text() string     { return t.render(false) }
func (t *table) markdown() string { return t.render(true) }
