package hiccup

import (
	"os"
	"strings"
	"testing"
	"time"
)

func playsOf(item Item, values ...float64) (plays []Costs) {
	for _, value := range values {
		plays = append(plays, Costs{item: value})
	}
	return plays
}

func TestJudge(t *testing.T) {
	type values = []float64
	for _, test := range []struct {
		name                 string
		measure              Measure
		build, etcd, release values
		worseThan            string
	}{
		{"equal", failedCalls, values{5}, values{5, 5}, values{5}, ""},
		{"better", failedCalls, values{0}, values{9, 9}, values{9}, ""},
		{"within the margin", abnormalCalls, values{2}, values{0, 0}, values{0}, ""},
		{"worse than both", failedCalls, values{3}, values{0, 0}, values{0}, Etcd + Release},
		{"as bad as the release", timeToNormal, values{9}, values{1, 1}, values{9}, Etcd},
		{"as bad as etcd", timeToNormal, values{9}, values{9, 9}, values{1}, Release},
		{"no release", timeToNormal, values{9}, values{1, 1}, nil, Etcd},
		{"etcd differs from etcd as much", timeToNormal, values{9}, values{1, 8}, values{1}, ""},
		{"worse in one play only", timeToNormal, values{9, 1}, values{1, 1, 1, 1}, values{1, 1}, ""},
		{"the release was as bad once", timeToNormal, values{9, 9}, values{9, 9, 9, 9}, values{1, 9}, ""},
		{"one watch ends", endedWatches, values{1, 1}, values{0, 0, 0, 0}, values{1, 1}, Etcd},
		{"etcd lost the lease once", lostLeases, values{1, 1}, values{0, 0, 1, 0}, values{0, 0}, ""},
	} {
		item := Item{"Go", onlyFollower, put, test.measure}
		worse, deliberate := Judge(Draw(1), Plays{playsOf(item, test.build...), playsOf(item, test.etcd...), playsOf(item, test.release...)})
		baselines := ""
		for _, f := range worse {
			baselines += f.Baseline
		}
		if baselines != test.worseThan || len(deliberate) > 0 {
			t.Errorf("%s: worse %v, deliberate %v", test.name, worse, deliberate)
		}
	}
}

func TestASlowStartIsExcusedOnlyAgainstEtcdAndForClientsThatNeedTheMember(t *testing.T) {
	s := Schedule{Hiccups: []Hiccup{{Kind: "kill", Members: []int{Follower}}}}
	for route, excused := range map[Route]int{onlyFollower: 1, onlyLeader: 0, allEndpoints: 0, balanced: 0} {
		item := Item{"Java", route, put, timeToNormal}
		worse, deliberate := Judge(s, Plays{playsOf(item, 9), playsOf(item, 1, 1), playsOf(item, 1)})
		if len(deliberate) != excused || len(worse) != 2-excused || worse[len(worse)-1].Baseline != Release {
			t.Errorf("%s: worse %v, deliberate %v", route, worse, deliberate)
		}
	}
}

func TestTheAllowanceForARestartHasALimit(t *testing.T) {
	for _, test := range []struct {
		work        string
		measure     Measure
		down        time.Duration
		build, etcd float64
		excused     bool
	}{
		{put, timeToNormal, time.Second, 22, 4, true},
		{put, timeToNormal, time.Second, 23, 4, false},
		{put, timeToServe, time.Second, 23, 4, false},
		{put, failedCalls, time.Second, 8, 0, true},
		{put, failedCalls, time.Second, 9, 0, false},
		{put, abnormalCalls, time.Second, 10, 0, false},
		{session, lostLeases, time.Second, 1, 0, true},
		{manyLeases, lostLeases, 4 * time.Second, 1, 0, false},
		{manyLeases, lostLeases, 6 * time.Second, 1, 0, true},
	} {
		s := Schedule{Hiccups: []Hiccup{{Kind: "kill", Members: []int{Follower}, Lasts: test.down}}}
		item := Item{"Go", onlyFollower, test.work, test.measure}
		worse, deliberate := Judge(s, Plays{Build: playsOf(item, test.build), Etcd: playsOf(item, test.etcd)})
		if len(worse)+len(deliberate) != 1 || (len(worse) == 0) != test.excused {
			t.Errorf("%+v: worse %v, deliberate %v", test, worse, deliberate)
		}
	}
}

func TestLostWritesAfterAPartitionAreExcusedOnlyIfEtcdLosesOneToo(t *testing.T) {
	lost := Item{"Java", onlyFollower, grant, failedCalls}
	partition := Hiccup{Kind: "partition", Members: []int{Follower}, Lasts: 8 * time.Second}
	for _, test := range []struct {
		name    string
		hiccup  Hiccup
		item    Item
		etcdPut float64
		excused int
	}{
		{"etcd loses a put", partition, lost, 7.5, 1},
		{"etcd loses none", partition, lost, 1.5, 0},
		{"new calls are slow", partition, lost.with(timeToServe), 7.5, 0},
		{"a read", partition, Item{"Java", onlyFollower, get, failedCalls}, 7.5, 0},
		{"a client with a choice", partition, Item{"Java", allEndpoints, grant, failedCalls}, 7.5, 0},
		{"a short partition", Hiccup{Kind: "partition", Members: []int{Follower}, Lasts: 4 * time.Second}, lost, 7.5, 0},
		{"a pause", Hiccup{Kind: "pause", Members: []int{Follower}, Lasts: 8 * time.Second}, lost, 7.5, 0},
	} {
		etcd := []Costs{{}, {Item{"Go", onlyFollower, put, timeToNormal}: test.etcdPut}}
		worse, deliberate := Judge(Schedule{Hiccups: []Hiccup{test.hiccup}}, Plays{playsOf(test.item, 4), etcd, playsOf(test.item, 0)})
		if len(deliberate) != test.excused || len(worse) != 2-test.excused || worse[len(worse)-1].Baseline != Release {
			t.Errorf("%s: worse %v, deliberate %v", test.name, worse, deliberate)
		}
	}
}

func TestTheManualGivesTheReasonOfEachDifference(t *testing.T) {
	page, err := os.ReadFile("../README.md")
	if err != nil {
		t.Fatal(err)
	}
	for _, d := range differences {
		if !strings.Contains(string(page), d.reason) {
			t.Errorf("README.md lacks %q", d.reason)
		}
	}
}
