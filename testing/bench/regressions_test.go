package main

import (
	"strings"
	"testing"
)

func TestSummaryListsWhatIsWorseThanTheBaseline(t *testing.T) {
	s := newSummary("", []Side{{Name: theirs}, {Name: baseline}, {Name: us}})
	turns := func(ours ...float64) bySide[float64] {
		return bySide[float64]{theirs: {1, 1, 1}, baseline: {100, 100, 100}, us: ours}
	}
	turns(111, 120, 90).addMedian(s, "more memory", itself)
	turns(109, 300, 109).addMedian(s, "one slow round", itself)
	turns(50, 50, 50).addMedian(s, "less CPU", itself)
	turns(80, 80, 80).addRate(s, "fewer puts", itself)
	turns(200, 200, 200).addRate(s, "more reads", itself)

	want := "More than 10 % worse than the baseline:\n\n- more memory: 1.11 (0.90 to 1.20)\n- fewer puts: 0.80 (0.80 to 0.80)\n\n"
	if got := s.text(); !strings.HasSuffix(got, want) {
		t.Errorf("got %q, want it to end with %q", got, want)
	}
}

func TestSummaryWithoutABaselineListsNothing(t *testing.T) {
	s := newSummary("", []Side{{Name: theirs}, {Name: us}})
	bySide[float64]{theirs: {1}, us: {3}}.addMedian(s, "memory", itself)
	if got := s.text(); strings.Contains(got, "worse") {
		t.Errorf("got %q", got)
	}
}
