package main

import (
	"strings"
	"testing"
)

func TestReportOfFigures(t *testing.T) {
	for _, c := range []struct{ other, want string }{
		{theirs, "case figure etcd etcd-j factor wanted verdict idle ready, s 1.00 3.00 3.00x ≤ 2x missed"},
		// A ratio to etcd has no verdict in a run without etcd.
		{baseline, "case figure baseline etcd-j factor wanted verdict idle ready, s 1.00 3.00 ≤ 2x"},
	} {
		row := &Row{
			Case:  Case{About: "idle", Wanted: map[string]Bound{"ready": {Max: 2, ByTheir: true}}},
			Sides: map[string]*Result{c.other: {}, us: {}},
		}
		row.Sides[c.other].Add(Sample{Extras: []Extra{{Name: "ready", Unit: "s", Value: 1}}})
		row.Sides[us].Add(Sample{Extras: []Extra{{Name: "ready", Unit: "s", Value: 3}}})
		var out strings.Builder
		Report(&out, []*Row{row}, []Side{{Name: c.other}, {Name: us}}, false)
		if got := strings.Join(strings.Fields(out.String()), " "); got != c.want {
			t.Errorf("got %q, want %q", got, c.want)
		}
	}
}
