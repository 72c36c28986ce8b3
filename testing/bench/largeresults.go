package main

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"math"
	"os"
	"slices"
)

// largeResults is the file of --results. Each side and size is a column of one table.
type largeResults struct{ Columns []*largeColumn }

type largeColumn struct {
	Side, Machine, Command string
	GB                     float64
	Rounds                 int
	Figures                []largeFigure
	Notes                  []string
}

// largeFigure has a value for each round in which its step ran.
type largeFigure struct {
	Step, Name string
	Values     []float64
}

const failedWritesFigure = "writes refused, timed out or not sent"

// pageFigures are the figures that a page shows, with their names there. An entry with a step applies to that step alone.
var pageFigures = map[string]string{
	"time, s":                               "time, s",
	"load: file, MiB":                       "size of the store's file, MiB",
	"ready after, s":                        "time until ready, s",
	"limit, MiB":                            "memory limit, MiB",
	"list: MB/s":                            "MB/s",
	failedWritesFigure:                      "failed writes",
	"write p99, ms":                         "write p99, ms",
	"write p99 outside compaction, ms":      "write p99, ms",
	"write p99 during compaction, ms":       "write p99 during a compaction, ms",
	"replay: RSS without mapped files, MiB": "anonymous memory, MiB",
}

func (c *largeColumn) add(step, name string, value float64) {
	at := slices.IndexFunc(c.Figures, func(f largeFigure) bool { return f.Step == step && f.Name == name })
	if at < 0 {
		at, c.Figures = len(c.Figures), append(c.Figures, largeFigure{Step: step, Name: name})
	}
	// JSON has no infinity.
	c.Figures[at].Values = append(c.Figures[at].Values, min(value, math.MaxFloat64))
}

// text is the median of the rounds. Failed writes are their sum, which hides none.
func (f largeFigure) text() string {
	value := median(f.Values)
	if f.Name == failedWritesFigure {
		value = 0
		for _, failed := range f.Values {
			value += failed
		}
	}
	if value < 100 && value == float64(int(value)) {
		return fmt.Sprint(value)
	}
	if value >= math.MaxFloat64/2 {
		value = math.Inf(1)
	}
	return figure(value)
}

func readLargeResults(file string) (*largeResults, error) {
	results := &largeResults{}
	text, err := os.ReadFile(file)
	if errors.Is(err, fs.ErrNotExist) {
		return results, nil
	}
	if err == nil {
		err = json.Unmarshal(text, results)
	}
	if err != nil {
		return nil, fmt.Errorf("--results %s: %w", file, err)
	}
	return results, nil
}

func (r *largeResults) write(file string) error {
	if file == "" {
		return nil
	}
	text, err := json.MarshalIndent(r, "", " ")
	if err != nil {
		return err
	}
	return os.WriteFile(file, append(text, '\n'), 0o644)
}

// column adds an empty column, in place of one for the same side and size.
func (r *largeResults) column(side string, gb float64) *largeColumn {
	c := &largeColumn{Side: side, GB: gb, Machine: machine(), Command: commandLine(os.Args[1:])}
	r.Columns = append(slices.DeleteFunc(r.Columns, func(old *largeColumn) bool { return old.Side == side && old.GB == gb }), c)
	slices.SortFunc(r.Columns, func(a, b *largeColumn) int { return cmp.Or(cmp.Compare(a.GB, b.GB), cmp.Compare(a.Side, b.Side)) })
	return c
}

func (c *largeColumn) title() string { return fmt.Sprintf("%s, %g GB", c.Side, c.GB) }

func (c *largeColumn) note(step, text string) {
	if note := step + ": " + text; !slices.Contains(c.Notes, note) {
		c.Notes = append(c.Notes, note)
	}
}

// pageTable has the rows of one size after those of another.
func (r *largeResults) pageTable() *table {
	var sides []Side
	var labels []string
	names, values := map[string]string{}, map[string]bySide[float64]{}
	for _, c := range r.Columns {
		if !slices.ContainsFunc(sides, func(s Side) bool { return s.Name == c.Side }) {
			sides = append(sides, Side{Name: c.Side})
		}
		for _, f := range c.Figures {
			name := cmp.Or(pageFigures[f.Name], pageFigures[f.Step+": "+f.Name])
			if name == "" {
				continue
			}
			label := fmt.Sprintf("%g GB, %s: %s", c.GB, f.Step, name)
			if values[label] == nil {
				labels, names[label], values[label] = append(labels, label), f.Name, bySide[float64]{}
			}
			values[label][c.Side] = f.Values
		}
	}
	s := newSummary("", pageSides(sides))
	for _, label := range labels {
		s.row(label, func(side string) string {
			if values[label][side] == nil {
				return "-"
			}
			return largeFigure{Name: names[label], Values: values[label][side]}.text()
		}, func(p pair) string {
			if names[label] == failedWritesFigure || slices.Contains(slices.Concat(values[label][p.side], values[label][p.reference]), math.MaxFloat64) {
				return ""
			}
			return values[label].ratios(p, func(value float64) float64 { return value }).String()
		})
	}
	return &s.table
}

func (r *largeResults) fullTable() *table {
	heading := []string{"step", "figure"}
	var steps []string
	rows := map[string][][]string{}
	for i, c := range r.Columns {
		heading = append(heading, c.title())
		for _, f := range c.Figures {
			if rows[f.Step] == nil {
				steps = append(steps, f.Step)
			}
			at := slices.IndexFunc(rows[f.Step], func(row []string) bool { return row[1] == f.Name })
			if at < 0 {
				at = len(rows[f.Step])
				rows[f.Step] = append(rows[f.Step], append([]string{"", f.Name}, slices.Repeat([]string{"-"}, len(r.Columns))...))
			}
			rows[f.Step][at][2+i] = f.text()
		}
	}
	t := &table{}
	t.add(heading...)
	for _, step := range steps {
		rows[step][0][0] = step
		t.rows = append(t.rows, rows[step]...)
	}
	return t
}

func (r *largeResults) print(w io.Writer, markdown bool) {
	t := r.fullTable()
	if markdown {
		t = r.pageTable()
	}
	t.print(w, markdown)
	var commands []string
	for _, c := range r.Columns {
		for _, note := range c.Notes {
			fmt.Fprintf(w, "- %s, %s.\n", c.title(), note)
		}
		rounds := "One round"
		if c.Rounds > 1 {
			rounds = fmt.Sprintf("Medians of %d rounds, and sums of failed writes,", c.Rounds)
		}
		if line := fmt.Sprintf("%s on %s: `%s`", rounds, c.Machine, c.Command); !slices.Contains(commands, line) {
			commands = append(commands, line)
		}
	}
	for _, line := range commands {
		fmt.Fprintf(w, "\n%s\n", line)
	}
}
