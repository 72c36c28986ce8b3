package main

import (
	"slices"
	"testing"
)

func TestDistanceJudgesPutsByEtcdAndDefragmentationByItsIdleTime(t *testing.T) {
	turn := func(puts, defrag, idle float64, failed int) []distanceTurn {
		return []distanceTurn{{failures{failed: failed}, map[distanceKey]float64{{"puts", 30}: puts, {defragStep, 30}: defrag, {idleDefragStep, 30}: idle}}}
	}
	o := &distanceOptions{steps: distanceSteps, roundTrips: []int{30}}
	for _, c := range []struct {
		ours []distanceTurn
		want []string
	}{
		{turn(6, 15, 10, 0), nil},
		{turn(6.1, 15, 10, 0), []string{"30 ms: the step puts takes at most 1.25 times etcd's time plus 1 s"}},
		{turn(6, 0.8, 0.5, 0), []string{"30 ms: the step defrag takes at most 1.5 times its idle time"}},
		{turn(6, 15, 10, 1), []string{"no request fails"}},
	} {
		var got []string
		for _, check := range o.checks(bySide[distanceTurn]{theirs: turn(4, 1, 1, 0), us: c.ours}) {
			if check.Problem != "" {
				got = append(got, check.Name)
			}
		}
		if !slices.Equal(got, c.want) {
			t.Errorf("%v: got %q, want %q", c.ours, got, c.want)
		}
	}
}
