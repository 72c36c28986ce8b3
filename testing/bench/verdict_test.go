package main

import (
	"errors"
	"strings"
	"testing"
	"time"

	"dev.etcdj/testing/bench/neighbour"
	"dev.etcdj/testing/kit/replay"
	"dev.etcdj/testing/kit/verdict"
)

// Each case spoils one thing in the last of three good rounds, and exactly that check must fail.

func p99(millis time.Duration) replay.Percentiles {
	return replay.Percentiles{P99: millis * time.Millisecond, Max: time.Second}
}

func goodRounds(millis time.Duration) (all rounds) {
	for range 3 {
		all = append(all, &replay.Result{Writes: replay.Calls{Succeeded: 100}, Renewals: replay.Calls{Succeeded: 10},
			ExpectedEvents: 300, WriteLatency: p99(millis), Lag: p99(millis), GetLatency: p99(millis + 10)})
	}
	return all
}

func failedNames(checks []verdict.Check) string {
	var names []string
	for _, c := range checks {
		if c.Problem != "" {
			names = append(names, c.Name)
		}
	}
	return strings.Join(names, "; ")
}

var failedOnce = replay.Calls{Succeeded: 9, Failed: 1, FirstError: errors.New("too many requests")}

func TestVerdictBesideANeighbour(t *testing.T) {
	type round struct {
		*replay.Result
		*neighbour.Tally
	}
	for _, c := range []struct {
		neighbour string
		spoil     func(round)
		want      string
	}{
		{"runaway", func(round) {}, ""},
		{"runaway", func(r round) { r.Writes = failedOnce }, "runaway: no write fails"},
		{"runaway", func(r round) { r.WarmupWrites = failedOnce }, "runaway: no write fails"},
		{"runaway", func(r round) { r.NotSent = 1 }, "runaway: no write fails"},
		{"runaway", func(r round) { r.Renewals = failedOnce }, "runaway: no leader renewal fails"},
		{"runaway", func(r round) { r.Renewals = replay.Calls{} }, "runaway: no leader renewal fails"},
		{"runaway", func(r round) { r.ExpectedEvents = 0 }, "runaway: no watch ends, and every event arrives"},
		{"runaway", func(r round) { r.WriteLatency = p99(500) }, "runaway: write p99 is below 500 ms"},
		{"runaway", func(r round) { r.Lag = p99(500) }, "runaway: lag p99 is below 500 ms"},
		{"runaway", func(r round) { r.Lag = replay.Percentiles{} }, "runaway: lag p99 is below 500 ms"},
		{"runaway", func(r round) { r.P99 = 499 * time.Millisecond }, "runaway: write p99 is below the neighbour's own"},
		{"runaway", func(r round) { r.Errors = 1000 }, ""},
		{"runaway", func(r round) { r.Done, r.Received = 0, 1e9 }, "runaway: the neighbour gets work done"},
		{"backup", func(r round) { r.Done, r.Received = 0, 10e6 }, ""},
		{"backup", func(r round) { r.Done, r.Received = 0, 9e6 }, "backup: the neighbour gets work done"},
		{"runaway-shared", func(r round) { r.WriteLatency, r.Lag = p99(900), p99(900) }, ""},
		{"runaway-shared", func(r round) { r.Writes = failedOnce }, "runaway-shared: no write fails"},
	} {
		kind, err := neighbour.Named(c.neighbour)
		if err != nil {
			t.Fatal(err)
		}
		good := neighbour.Tally{Elapsed: 10 * time.Second, Done: 1, P99: time.Second}
		b := beside{rounds: goodRounds(499), kind: kind, tallies: []neighbour.Tally{good, good, good}}
		c.spoil(round{b.rounds[2], &b.tallies[2]})
		if got := failedNames(b.checks()); got != c.want {
			t.Errorf("%q failed, want %q", got, c.want)
		}
	}
}

func TestAimIsTwiceTheQuietValuePlus20(t *testing.T) {
	for millis, want := range map[time.Duration]string{80: "met", 81: "missed"} {
		if got := (beside{rounds: goodRounds(millis)}).aim(goodRounds(30)); got != want {
			t.Errorf("%d ms: the aim is %s, want %s", millis, got, want)
		}
	}
}

func TestGetMayTake10MillisLongerThanTheLag(t *testing.T) {
	quiet := goodRounds(30)
	if got := failedNames(quietChecks(quiet, false)); got != "" {
		t.Errorf("%q failed", got)
	}
	quiet[0].GetLatency, quiet[1].GetLatency = p99(41), p99(41)
	if got := failedNames(quietChecks(quiet, false)); got != "alone: GET p99 is at most 10 ms above lag p99" {
		t.Errorf("%q failed", got)
	}
}
