package ordinary

import (
	"fmt"
	"regexp"
	"strings"
	"testing"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"
)

func checkDrawn(t *testing.T, seeds int, patterns []string) {
	t.Helper()
	var all strings.Builder
	for seed := 1; seed <= seeds; seed++ {
		fmt.Fprintln(&all, Draw(seed))
	}
	for _, pattern := range patterns {
		if !regexp.MustCompile(pattern).MatchString(all.String()) {
			t.Errorf("none of %d seeds has %q", seeds, pattern)
		}
	}
}

func TestThirtySeedsCoverAllKindsAndConditions(t *testing.T) {
	wanted := []string{" 2 ms between members", "30 ms between members", "200 ms to clients", "fsync of 5 ms", "ms pauses", "10 s pause",
		"compactions", "100000 versions", "2000000 keys of 500 B", "400 watchers, 400 KB", `renewals .*100 clients, 30 s`, "over JSON", "over WebSocket"}
	for _, kind := range Kinds {
		wanted = append(wanted, ", "+kind.Name+" over")
	}
	checkDrawn(t, 30, wanted)
}

func TestAllSeedsCoverAllKindsTransportsAndTheLargestSizes(t *testing.T) {
	wanted := []string{`prefix-delete .*\(1000000 keys`, `expiry .*\(1000000 keys`, `\(100000 watchers`,
		`10000 requests, 300 wide`, `6 listers, 12 Mbit/s, 20000 KB`, ` 1 Mbit/s`, `puts, killed`, `puts(\)|, [^k])`}
	for _, kind := range Kinds {
		for _, over := range []transport{overGRPC, overJSON, overWebSocket} {
			wanted = append(wanted, fmt.Sprintf("%s over %s", kind.Name, over))
		}
	}
	checkDrawn(t, FullSeeds, wanted)
}

func TestOneMoreRoundTripFails(t *testing.T) {
	reference := Result{{fastest: 205 * time.Millisecond}}
	for millis, passes := range map[time.Duration]bool{260: true, 402: false} {
		if err := (Result{{fastest: millis * time.Millisecond}}).Compare(reference); (err == nil) != passes {
			t.Errorf("%d ms: %v", millis, err)
		}
	}
}

func TestCompare(t *testing.T) {
	result := func(seconds time.Duration, content int, ordered, unordered int64) Result {
		r := &run{current: &Step{Took: seconds * time.Second}}
		r.lastOrdered.Store(10)
		r.note("get", &pb.RangeResponse{Kvs: []*mvccpb.KeyValue{{Value: value(content, 500), CreateRevision: ordered, ModRevision: unordered}}})
		return Result{r.current}
	}
	reference := result(1, 1, 10, 11)
	if err := result(8, 1, 10, 12).Compare(reference); err != nil {
		t.Error(err)
	}
	for name, wrong := range map[string]Result{"time": result(9, 1, 10, 11), "value": result(1, 2, 10, 11), "revision": result(1, 1, 9, 11)} {
		if wrong.Compare(reference) == nil {
			t.Errorf("a wrong %s passes", name)
		}
	}
}

func TestARevisionMayBeSplitOnlyIntoRequestedFragments(t *testing.T) {
	for _, asked := range []bool{false, true} {
		for _, marked := range []bool{false, true} {
			w := items.watcher(2, &pb.WatchCreateRequest{Fragment: asked})
			takes := func(fragment bool) bool {
				return w.take(&run{}, &pb.WatchResponse{Fragment: fragment, Events: []*mvccpb.Event{{Kv: &mvccpb.KeyValue{ModRevision: 5}}}}) == nil
			}
			if passes := takes(marked) && takes(false); passes != (asked && marked) {
				t.Errorf("asked %v, marked %v: passes is %v", asked, marked, passes)
			}
		}
	}
}
