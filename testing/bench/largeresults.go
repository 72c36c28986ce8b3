package main

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"slices"
)

// largeResults is the file of --results. Each side and size is a column of one table.
type largeResults struct{ Columns []*largeColumn }

type largeColumn struct {
	Side, Machine, Command string
	GB                     float64
	Figures                []largeFigure
	Notes                  []string
}

type largeFigure struct{ Step, Name, Value string }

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

func (c *largeColumn) note(step, text string) { c.Notes = append(c.Notes, step+": "+text) }

func (r *largeResults) print(w io.Writer, markdown bool) {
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
			rows[f.Step][at][2+i] = f.Value
		}
	}
	t := &table{}
	t.add(heading...)
	for _, step := range steps {
		rows[step][0][0] = step
		t.rows = append(t.rows, rows[step]...)
	}
	t.print(w, markdown)
	var commands []string
	for _, c := range r.Columns {
		for _, note := range c.Notes {
			fmt.Fprintf(w, "- %s, %s.\n", c.title(), note)
		}
		if line := fmt.Sprintf("One round on %s: `%s`", c.Machine, c.Command); !slices.Contains(commands, line) {
			commands = append(commands, line)
		}
	}
	for _, line := range commands {
		fmt.Fprintf(w, "\n%s\n", line)
	}
}
