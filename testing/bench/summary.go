package main

import (
	"slices"
	"strings"
)

// summary is a table with a row for each figure, and a column for each side and each ratio.
type summary struct {
	table
	sides []Side
}

func newSummary(corner string, sides []Side) *summary {
	s := &summary{table{labels: 1}, sides}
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

// addMedian adds a row with the median of the turns, and the paired ratios.
func (all bySide[T]) addMedian(s *summary, label string, value func(T) float64) {
	s.row(label, func(side string) string { return figure(medianOf(all[side], value)) },
		func(p pair) string { return all.ratios(p, value).String() })
}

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
