package main

import (
	"strings"
	"testing"
)

func TestReportOfFigures(t *testing.T) {
	for _, c := range []struct{ other, want string }{
		{theirs, "case figure etcd etcd-j wanted verdict idle ready, s 1.00 3.00 ≤ 2x missed case figure etcd-j / etcd idle ready 3.00"},
		// A ratio to etcd has no verdict in a run without etcd.
		{baseline, "case figure baseline etcd-j wanted verdict idle ready, s 1.00 3.00 ≤ 2x case figure etcd-j / baseline idle ready 3.00 " +
			"More than 10 % worse than the baseline: - idle, ready: 3.00"},
	} {
		row := &Row{
			Case:  Case{About: "idle", Wanted: map[string]Bound{"ready": {Max: 2, ByTheir: true}}},
			Sides: map[string]*Result{c.other: {}, us: {}},
		}
		row.Sides[c.other].Add(Sample{Extras: []Extra{{Name: "ready", Unit: "s", Value: 1}}})
		row.Sides[us].Add(Sample{Extras: []Extra{{Name: "ready", Unit: "s", Value: 3}}})
		var out strings.Builder
		sides := []Side{{Name: c.other}, {Name: us}}
		Report(&out, []*Row{row}, sides, false)
		ratioTable(&out, []*Row{row}, sides, false)
		if got := strings.Join(strings.Fields(strings.Replace(out.String(), ratioLegend, "", 1)), " "); got != c.want {
			t.Errorf("got %q, want %q", got, c.want)
		}
	}
}
