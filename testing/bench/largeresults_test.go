package main

import (
	"path/filepath"
	"strings"
	"testing"
)

func TestRunsOfSeveralSizesMergeIntoOneTable(t *testing.T) {
	file := filepath.Join(t.TempDir(), "results.json")
	for _, run := range []struct {
		side    string
		gb      float64
		figures []largeFigure
	}{
		{us, 30, []largeFigure{{"load", "s", []float64{1}}}},
		{us, 30, []largeFigure{{"load", "s", []float64{900, 300, 200}}, {"restore", "s", []float64{90}}}},
		{theirs, 3, []largeFigure{{"load", "s", []float64{40}}}},
	} {
		results, err := readLargeResults(file)
		if err != nil {
			t.Fatal(err)
		}
		results.column(run.side, run.gb).Figures = run.figures
		if err := results.write(file); err != nil {
			t.Fatal(err)
		}
	}
	results, err := readLargeResults(file)
	if err != nil {
		t.Fatal(err)
	}
	var text strings.Builder
	results.print(&text, false)
	want := "step figure etcd, 3 GB etcd-j, 30 GB load s 40 300 restore s - 90 One round"
	if got := strings.Join(strings.Fields(text.String()), " "); !strings.HasPrefix(got, want) {
		t.Errorf("got %q, want it to begin with %q", got, want)
	}
}

func TestAPageShowsMediansAndEveryFailedWrite(t *testing.T) {
	results := &largeResults{}
	column := results.column(us, 3)
	column.Rounds = 3
	for _, value := range []float64{0, 7, 0} {
		column.add("backup", failedWritesFigure, value)
		column.add("backup", "time, s", 10+value)
		column.add("backup", "size, MiB", 3000)
	}
	var text strings.Builder
	results.print(&text, true)
	want := "| 3 GB, backup: failed writes | 7 | | 3 GB, backup: time, s | 10 | Medians of 3 rounds"
	if got := strings.Join(strings.Fields(text.String()), " "); !strings.Contains(got, want) {
		t.Errorf("got %q, want it to contain %q", got, want)
	}
}
