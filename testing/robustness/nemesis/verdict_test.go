package main

import (
	"reflect"
	"slices"
	"syscall"
	"testing"
)

func TestThreeRoundsHaveEveryKindAndUpgradeEachMember(t *testing.T) {
	for seed := range int64(100) {
		o := &options{seed: seed, members: 3 + int(seed%3), etcdMembers: int(seed % 2), faults: kindNames()}
		s, again := newSchedule(o), newSchedule(o)
		missing, upgraded := kindNames(), map[int]bool{}
		for range 3 {
			round := s.nextRound()
			if !reflect.DeepEqual(round, again.nextRound()) {
				t.Fatalf("seed %d gives two schedules", seed)
			}
			for _, f := range round {
				missing = slices.DeleteFunc(missing, func(name string) bool { return name == f.kind.name })
				if f.kind.name == upgrade {
					upgraded[f.targets(o.members, 0, -1)[0]] = true
				}
			}
		}
		if len(missing) > 0 || len(upgraded) != o.members-o.etcdMembers {
			t.Fatalf("seed %d lacks %v and upgrades %v", seed, missing, upgraded)
		}
	}
}

func TestEveryKindCanMeetAnUpgrade(t *testing.T) {
	missing := kindNames()
	for seed := range int64(10) {
		s := newSchedule(&options{seed: seed, members: 3, faults: kindNames()})
		for range upgradeRounds {
			for _, f := range s.nextRound() {
				missing = slices.DeleteFunc(missing, func(name string) bool { return name == f.kind.name })
			}
		}
	}
	if len(missing) > 0 {
		t.Errorf("no seed plays %v during the upgrade", missing)
	}
}

func TestFaultsThatArePlayedAloneTakeTurnsAndHitOneVoter(t *testing.T) {
	o := &options{members: 5, learner: true, faults: kindNames()}
	s := newSchedule(o)
	var played []string
	for range upgradeRounds + cycleRounds*len(aloneKinds) {
		if round := s.nextRound(); round[0].alone {
			played = append(played, round[0].kind.name)
			if hit := round[0].targets(o.members, -1, -1); len(round) != 1 || len(hit) != 1 || hit[0] >= o.voters() {
				t.Errorf("a round of %d faults hits %v", len(round), hit)
			}
		}
	}
	if !slices.Equal(played, aloneKinds) {
		t.Errorf("got %v, want %v", played, aloneKinds)
	}
}

func TestOnlyRestartsPassOverTheSparedMember(t *testing.T) {
	for restarts, want := range map[bool][]int{true: {2, 0}, false: {1, 2, 0}} {
		f := fault{kind: &kind{restarts: restarts}, atLeader: true, count: 3}
		if got := f.targets(3, 1, 1); !slices.Equal(got, want) {
			t.Errorf("restarts %v: got %v, want %v", restarts, got, want)
		}
	}
}

func TestAnExitNeedsItsCause(t *testing.T) {
	const status1, killed = syscall.WaitStatus(1 << 8), syscall.WaitStatus(syscall.SIGKILL)
	full := []byte("the disk of /data is full: 0 bytes free")
	failedShutdown := []byte(`{"msg":"the member has failed and stops","error":"event executor terminated"}`)
	for i, c := range []struct {
		exit exit
		want string
	}{
		{exit{status: killed, sent: syscall.SIGKILL}, "SIGKILL"},
		{exit{status: killed}, ""},
		{exit{status: status1, sent: syscall.SIGTERM, log: failedShutdown}, ""},
		{exit{status: status1, sent: syscall.SIGTERM}, ""},
		{exit{status: status1, diskFull: true, log: full}, "full disk"},
		{exit{status: status1, log: full}, ""},
		{exit{status: status1, diskFull: true, log: []byte("the WAL is damaged")}, ""},
		{exit{leaving: true}, "removal"},
		{exit{status: status1, leaving: true}, ""},
		{exit{}, ""},
	} {
		if got := exitCause(c.exit); got != c.want {
			t.Errorf("case %d: got %q, want %q", i, got, c.want)
		}
	}
}

func TestOnlyNetworkExceptionsAreExpected(t *testing.T) {
	for line, want := range map[string]string{
		`{"msg":"peer became inactive","error":"java.net.ConnectException: refused"}`:                       "",
		`{"stacktrace":"java.net.SocketException\n\tat io.netty.Errors.newError(Errors.java:1)\n"}`:         "",
		`{"stacktrace":"java.net.SocketException\nCaused by: java.lang.NullPointerException: peer"}`:        "java.lang.NullPointerException",
		`{"msg":"failed to fetch hash from remote peer","error":"java.io.IOException: Broken pipe"}`:        "",
		`{"msg":"failed to purge","error":"java.util.concurrent.CompletionException: java.io.IOException"}`: "java.io.IOException",
		`{"msg":"failed to save incoming database snapshot","error":"java.io.EOFException: went away"}`:     "",
		`{"msg":"failed to read the WAL","error":"java.io.EOFException"}`:                                   "java.io.EOFException",
		`Terminating due to java.lang.OutOfMemoryError: Java heap space`:                                    "java.lang.OutOfMemoryError",
		`{"msg":"found data inconsistency with peers"}`:                                                     "corruption",
	} {
		if got := unexpectedIn(line, logContext{}); got != want {
			t.Errorf("%s: got %q, want %q", line, got, want)
		}
	}
}

func TestOnlyAStoppingMemberMayInterruptItsUpload(t *testing.T) {
	line := `{"msg":"failed to upload the last entries","error":"java.nio.channels.ClosedByInterruptException"}`
	if unexpectedIn(line, logContext{stopping: true}) != "" || unexpectedIn(line, logContext{}) == "" {
		t.Errorf("got %q while stopping, and %q before", unexpectedIn(line, logContext{stopping: true}), unexpectedIn(line, logContext{}))
	}
}

func TestAnErrorNeedsNoExceptionToFailARun(t *testing.T) {
	for line, want := range map[string]string{
		`{"level":"error","msg":"no memory for a response"}`:                  `the error "no memory for a response"`,
		`{"level":"warn","msg":"slow fdatasync"}`:                             "",
		`{"level":"error","msg":"failed to save incoming database snapshot"}`: "",
	} {
		if got := unexpectedIn(line, logContext{diskFull: true}); got != want {
			t.Errorf("%s: got %q, want %q", line, got, want)
		}
	}
}

func TestAFullDiskIsExpectedOnlyDuringThatFault(t *testing.T) {
	m := &member{fullDiskSpans: []*logSpan{{logPosition{"001.log", 50}, &logPosition{"002.log", 20}}, {start: logPosition{"004.log", 0}}}}
	for position, expected := range map[logPosition]bool{
		{"001.log", 49}: false, {"001.log", 50}: true, {"002.log", 19}: true, {"002.log", 20}: false, {"005.log", 0}: true,
	} {
		got := unexpectedIn(`{"level":"warn","error":"No space left on device"}`, logContext{diskFull: m.hadFullDiskAt(position)})
		if (got == "") != expected {
			t.Errorf("%v: got %q", position, got)
		}
	}
}

func TestGrowthIsALastingRise(t *testing.T) {
	for _, c := range []struct {
		descriptors []int
		passes      bool
	}{
		{[]int{80, 82, 80, 81, 80, 83, 80, 200, 81}, true},
		{[]int{80, 82, 84, 86, 88, 90, 92, 94, 96}, false},
		{[]int{80, 80}, false},
	} {
		var series []usage
		for _, count := range c.descriptors {
			series = append(series, usage{descriptors: count})
		}
		if err := checkGrowth(series).Err; (err == nil) != c.passes {
			t.Errorf("%v: got %v", c.descriptors, err)
		}
	}
}
