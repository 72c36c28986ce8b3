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
		{us, 30, []largeFigure{{"load", "s", "replaced"}}},
		{us, 30, []largeFigure{{"load", "s", "300"}, {"restore", "s", "90"}}},
		{theirs, 3, []largeFigure{{"load", "s", "40"}}},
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
