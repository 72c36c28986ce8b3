package main

import (
	"errors"
	"flag"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"dev.etcdj/testing/kit/replay"
)

func itself(v float64) float64 { return v }

func TestRatiosArePairedByRound(t *testing.T) {
	never := math.Inf(1)
	for _, c := range []struct {
		ours, theirs []float64
		want         string
	}{
		// The ratio of the medians would be 1.5.
		{[]float64{5, 30, 50}, []float64{10, 20, 100}, "0.50 (0.50 to 1.50)"},
		{[]float64{3}, []float64{2}, "1.50"},
		{[]float64{1, 1, never}, []float64{1, 1, 1}, "1.00 (1.00 to +Inf)"},
		{[]float64{1, 1}, []float64{1, 0}, ""},
		{[]float64{1, never}, []float64{1, never}, ""},
		{[]float64{1}, nil, ""},
	} {
		if got := (bySide[float64]{us: c.ours, theirs: c.theirs}).ratios(usToEtcd, itself).String(); got != c.want {
			t.Errorf("%v by %v: got %q, want %q", c.ours, c.theirs, got, c.want)
		}
	}
}

func TestControlHoldsOnAHostThatSlowsDown(t *testing.T) {
	for cost, wantFailed := range map[float64]bool{1: false, 1.07: true, 0.93: true} {
		slowness := 1.0
		all, err := alternate(&setup{sides: []Side{{Name: theirs}, {Name: control}, {Name: us}}}, pairedRounds,
			func(side Side, _ int) (float64, error) {
				if slowness *= 1.1; side.Name == control {
					return cost * slowness, nil
				}
				return slowness, nil
			})
		if verdict, failed := controlVerdict(all, "CPU", itself); err != nil || failed != wantFailed {
			t.Errorf("at a cost of %g: %s%v", cost, verdict, err)
		}
	}
}

func TestOnlyEtcdJGetsWhatIsTried(t *testing.T) {
	s := setup{paired: true, rounds: 1, seconds: turnLength}
	flags := flag.NewFlagSet("", flag.ContinueOnError)
	choose := s.registerSides(flags)
	err := flags.Parse(strings.Fields("--etcd e --us j --control --java-options -Xa --try-java-options -Xb --try-flags --c"))
	if err = errors.Join(err, choose()); err != nil {
		t.Fatal(err)
	}
	var got []string
	for _, side := range s.sides {
		got = append(got, fmt.Sprint(side.Name, side.Command, side.Env, side.PortOffset))
	}
	want := []string{"etcd[e] [] 0", "control[e] [] 30", "baseline[j] [ETCDJ_JAVA_OPTIONS=-Xa] 60", "etcd-j[j --c] [ETCDJ_JAVA_OPTIONS=-Xa -Xb] 90"}
	if !slices.Equal(got, want) {
		t.Errorf("got %q", got)
	}
}

func TestReplayReportCountsFailuresOfTheWarmup(t *testing.T) {
	turn := func(cpu time.Duration, failed int) []played {
		return []played{{Result: &replay.Result{Writes: replay.Calls{Succeeded: 1000, Failed: failed}}, servers: Usage{CPU: cpu}}}
	}
	o := &replayOptions{setup: setup{sides: []Side{{Name: theirs}, {Name: us}}, members: []int{3}, seconds: turnLength}, nodes: []int{1000}}
	o.sides = append(o.sides, Side{Name: baseline})
	results := replayResults{warmup: bySide[played]{us: turn(time.Minute, 7)},
		warm:     bySide[played]{theirs: turn(2*time.Second, 0), us: turn(time.Second, 1), baseline: turn(time.Second, 0)},
		allStart: bySide[played]{theirs: turn(time.Second, 0), us: turn(time.Second, 4), baseline: turn(time.Second, 0)}}
	var out strings.Builder
	o.report(&out, results)
	wantText(t, out.String(), "renewals, all rounds 0 8 0")
	wantText(t, o.loadPage(results), "| | etcd | etcd-j | etcd-j / etcd |", "failed requests | 0 | 8 | |", "CPU per write, all members, µs | 2,000 | 1,000 | 0.50 |")
	wantText(t, o.restartsPage(results), "all members are killed: failed requests | 0 | 4 | |")
}

func TestASmallRatioKeepsItsDigits(t *testing.T) {
	wantText(t, ratios{0.00127, 0.0009, 0.034}.String(), "0.0013 (0.00090 to 0.034)")
}

func TestCacheStoresReadsEvictedStoresBack(t *testing.T) {
	cluster := &Cluster{Members: []*Member{{}, {}}}
	for _, m := range cluster.Members {
		m.DataDir = t.TempDir()
		if err := os.MkdirAll(filepath.Dir(m.StoreFile()), 0o700); err != nil {
			t.Fatal(err)
		}
		file, err := os.Create(m.StoreFile())
		if err != nil {
			t.Fatal(err)
		}
		_, err = file.Write(make([]byte, mib))
		if err := errors.Join(err, file.Sync(), file.Close(), (&memoryLimit{file: m.StoreFile()}).dropCache()); err != nil {
			t.Fatal(err)
		}
	}
	if err := cacheStores(cluster); err != nil {
		t.Fatal(err)
	}
	for i, m := range cluster.Members {
		if cached, err := (&memoryLimit{file: m.StoreFile()}).cachedBytes(); cached != mib || err != nil {
			t.Errorf("member %d has %d of %d bytes in the page cache: %v", i, cached, mib, err)
		}
	}
}
