package ordinary

import (
	"fmt"
	"io"
	"net"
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

func TestOnlyATraitThatEtcdLacksFails(t *testing.T) {
	reference := Result{{}, {traits: map[string]string{"cut": "here"}}}
	for trait, passes := range map[string]bool{"cut": true, "joined": false} {
		if err := (Result{{traits: map[string]string{trait: "there"}}, {}}).Compare(reference); (err == nil) != passes {
			t.Errorf("%s: %v", trait, err)
		}
	}
}

func TestAHeaderMayRunAheadOnlyOfAFullBatch(t *testing.T) {
	for revisions, noted := range map[int64]bool{etcdBatchRevisions - 1: true, etcdBatchRevisions: false} {
		r, w := &run{}, items.watcher(2*etcdBatchRevisions, &pb.WatchCreateRequest{})
		for _, part := range [][2]int64{{1, revisions}, {revisions + 1, revisions + 1}} {
			response := &pb.WatchResponse{Header: &pb.ResponseHeader{Revision: revisions + 1}}
			for revision := part[0]; revision <= part[1]; revision++ {
				response.Events = append(response.Events, &mvccpb.Event{Kv: &mvccpb.KeyValue{ModRevision: revision}})
			}
			if err := w.take(r, response); err != nil {
				t.Fatal(err)
			}
		}
		if traits := r.traits.take(); (len(traits) > 0) != noted {
			t.Errorf("a first part of %d revisions: %v", revisions, traits)
		}
	}
}

func TestTheTapFindsCutAndJoinedResponses(t *testing.T) {
	const chunked = "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n"
	const upgraded = "HTTP/1.1 101 Switching Protocols\r\n\r\n"
	const message = "\x00\x00\x00\x00\x02ab"
	data := func(payload string) string {
		return "\x00\x00" + string(rune(len(payload))) + "\x00\x00\x00\x00\x00\x01" + payload
	}
	for _, c := range []struct {
		over        transport
		wire, trait string
	}{
		{overJSON, chunked + "3\r\n{}\n\r\n2\r\n{}\r\n0\r\n\r\n", ""},
		{overJSON, chunked + "1\r\n{\r\n2\r\n}\n\r\n", "a response of up to 4 KiB spans several chunks"},
		{overJSON, chunked + "6\r\n{}\n{}\n\r\n", "several responses share a chunk"},
		{overWebSocket, upgraded + "\x81\x02{}\x89\x00\x81\x7e\x00\x02{}", ""},
		{overWebSocket, upgraded + "\x01\x01{\x80\x01}", "a response of up to 4 KiB spans several frames"},
		{overGRPC, data(message) + data(message), ""},
		{overGRPC, data(message[:3]) + data(message[3:]), "a response of up to 4 KiB spans several DATA frames"},
		{overGRPC, data(message + message), "several responses share a DATA frame"},
	} {
		client, server := net.Pipe()
		go func() {
			io.WriteString(server, c.wire)
			server.Close()
		}()
		found := ""
		read, err := io.ReadAll(tapped(client, c.over, func(trait, _ string) { found += trait }))
		if err != nil || string(read) != c.wire || found != c.trait {
			t.Errorf("%q: read %q, found %q, %v", c.wire, read, found, err)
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
