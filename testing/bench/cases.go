package main

import (
	"context"
	"fmt"
	"math/rand/v2"

	"dev.etcdj/testing/kit/launch"
	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"golang.org/x/sync/errgroup"
)

// Case is one row of the comparison.
type Case struct {
	Name  string
	About string
	// Load builds the case's closed loop, after putting in place the data that it needs.
	Load func(*Bench) (Load, error)
	// Run measures a case that is no plain closed loop.
	Run func(*Bench) (Sample, error)
	// Fresh asks for servers of its own, just started, in each turn.
	Fresh bool
	// Restarts says that the case restarts members, so it has no warm-up and shares its clusters with no other.
	Restarts bool
	// Rounds, if it is not 0, is how many rounds the case needs.
	Rounds int
	// Factor is how many times their operations per CPU-second we want at least; 0 asks for nothing.
	Factor float64
	// MaxCost is how many times their CPU time per operation we may take at most; 0 asks for nothing.
	MaxCost float64
	// Wanted bounds the case's own figures, by their names.
	Wanted map[string]Bound
	// Headline is a regular expression for the figures that a chart shows; empty for the CPU time per operation.
	Headline string
	// Page, if it is not nil, adds the case's rows to the table of a page.
	Page func(*Row, *summary)
}

// Bound is the highest value that is good enough for us: absolute, or as a multiple of theirs. The
// zero Bound asks for nothing.
type Bound struct {
	Max     float64
	ByTheir bool
}

func (b Bound) String() string {
	switch {
	case b.Max == 0:
		return ""
	case b.ByTheir:
		return fmt.Sprintf("≤ %gx", b.Max)
	default:
		return fmt.Sprintf("≤ %g", b.Max)
	}
}

const (
	keySpace  = 10_000
	pageSpace = 100_000
)

// cases in the order in which they run: those that fill the store come late.
var cases = []Case{
	{Name: "put1", About: "put, 1 client", Load: puts(1), Factor: 3},
	{Name: "put100", About: "put, 100 clients", Load: puts(100), Factor: 4},
	{Name: "put1000", About: "put, 1,000 clients", Load: puts(1000)},
	{Name: "txn", About: "transaction of 4 puts, 100 clients", Load: txns(100), Factor: 4},
	{Name: "get", About: "get linearizable, 100 clients", Load: gets(100, false), Factor: 5},
	{Name: "sget", About: "get serializable, 100 clients", Load: gets(100, true), Factor: 5},
	{Name: "mixed", About: "mixed 3:1 get:put, 100 clients", Load: mixes(100), Factor: 3},
	{Name: "keepalive", About: "lease keepalive, 100 clients", Load: keepAlives(100), Factor: 3},
	{Name: "list1k", About: "list of 1,000 keys, 16 clients", Load: lists("thousand", 1_000, 0, 16), Factor: 3},
	{Name: "list10k", About: "list of 10,000 keys, 4 clients", Load: lists("get", keySpace, 0, 4)},
	{Name: "page", About: "page of 1,000 out of 100,000 keys, 16 clients", Load: lists("page", pageSpace, 1_000, 16), Factor: 20},
	{Name: "keys", About: "keys-only list of 10,000 keys, 4 clients", Load: keyLists(4)},
	{Name: "fanout", About: "event to 1,000 watchers of one key", Run: fanOut, Factor: 5},
	{Name: "fanout10k", About: "event to one of 10,000 watchers of 10,000 keys", Run: fanOutWide, Factor: 3,
		Wanted: map[string]Bound{"put p99": {1, true}}},
	{Name: "watchlat", About: "put to event, 1 watcher, 200 puts/s", Run: watchLatency},
	{Name: "keepalive50k", About: "keepalives of 50,000 leases, 100 clients", Load: manyKeepAlives, Fresh: true, MaxCost: 0.4},
	{Name: "uncached", About: "pages of 20 keys beside lists, from an evicted store", Run: uncachedPages, Fresh: true},
	{Name: "compact", About: "500,000 revisions are compacted", Run: compactAll, Headline: "compacted in", Fresh: true, Wanted: map[string]Bound{
		"put p99 during by idle": {Max: 1.5}, "put longest during": {Max: 20}, "RSS growth at peak": {Max: 128}}},
	{Name: "defrag", About: "defragmentation", Run: defragment, Page: defragPage, Headline: "defragmented in", Fresh: true, Wanted: map[string]Bound{
		"put longest during": {Max: 50}}},
	{Name: "expiry", About: "50,000 leases expire", Run: expireAll, Headline: "last one gone after its time", Fresh: true, Wanted: map[string]Bound{
		"last one gone after its time": {Max: 1}, "server CPU": {0.25, true}, "put p99 during by idle": {Max: 2}}},
	{Name: "revoke", About: "a lease with 30,000 keys is revoked", Run: revokeBig, Fresh: true, Wanted: map[string]Bound{
		"put p99 during by idle": {Max: 3}}},
	{Name: "failover", About: "the leader of three fails, in four ways", Run: failover, Page: failoverPage, Restarts: true, Rounds: failoverRounds, Wanted: failoverBounds(),
		Headline: anyPut + ".*, median|puts failed .*"},
	{Name: "idle", About: "a member without clients", Run: idle, Page: idlePage, Fresh: true, Wanted: map[string]Bound{
		"ready after": {1.2, true}, "CPU until ready, per member": {Max: 1}, "idle CPU, per member": {Max: 0.6}}},
}

func caseNamed(name string) (Case, error) {
	for _, c := range cases {
		if c.Name == name {
			return c, nil
		}
	}
	return Case{}, fmt.Errorf("no case %q", name)
}

// clientsPerConn is how clients share connections.
const clientsPerConn = 10

func closedLoop(clients int, source func(client int) Source) Load {
	return Load{Clients: clients, Conns: max(1, clients/clientsPerConn), Source: source}
}

// seeded is the client's own random source: the same on both sides and in every run.
func seeded(client int) *rand.Rand { return rand.New(rand.NewPCG(uint64(client), 3707)) }

func puts(clients int) func(*Bench) (Load, error) {
	return func(*Bench) (Load, error) {
		return closedLoop(clients, func(i int) Source { return putSource("put", keySpace, seeded(i)) }), nil
	}
}

func txns(clients int) func(*Bench) (Load, error) {
	return func(*Bench) (Load, error) {
		return closedLoop(clients, func(i int) Source { return txnSource("txn", keySpace, seeded(i)) }), nil
	}
}

func gets(clients int, serializable bool) func(*Bench) (Load, error) {
	return func(b *Bench) (Load, error) {
		load := closedLoop(clients, func(i int) Source { return getSource("get", keySpace, serializable, seeded(i)) })
		load.ReplyBytes = keyBytes + valueBytes
		return load, b.Fill("get", keySpace, valueBytes)
	}
}

func mixes(clients int) func(*Bench) (Load, error) {
	return func(b *Bench) (Load, error) {
		return closedLoop(clients, func(i int) Source {
			random := seeded(i)
			return &mixed{getSource("get", keySpace, false, random), putSource("get", keySpace, random), 0.75, random}
		}), b.Fill("get", keySpace, valueBytes)
	}
}

func lists(folder string, keys int, limit int64, clients int) func(*Bench) (Load, error) {
	return func(b *Bench) (Load, error) {
		load := closedLoop(clients, func(int) Source { return listSource(folder, limit) })
		load.Conns = clients
		shown := keys
		if limit > 0 {
			shown = int(limit)
		}
		load.ReplyBytes = int64(shown * (keyBytes + valueBytes))
		return load, b.Fill(folder, keys, valueBytes)
	}
}

func keyLists(clients int) func(*Bench) (Load, error) {
	return func(b *Bench) (Load, error) {
		load := closedLoop(clients, func(int) Source { return keyListSource("get") })
		load.Conns, load.ReplyBytes = clients, keySpace*keyBytes
		return load, b.Fill("get", keySpace, valueBytes)
	}
}

func keepAlives(clients int) func(*Bench) (Load, error) {
	return func(b *Bench) (Load, error) {
		return b.renewing(clients, clients, 600)
	}
}

func manyKeepAlives(b *Bench) (Load, error) { return b.renewing(100, leases, leaseTTL) }

// renewing grants leases. Each client keeps its share of them alive, by turns.
func (b *Bench) renewing(clients, leases int, ttl int64) (Load, error) {
	conn, err := launch.Dial(b.Endpoints[0])
	if err != nil {
		return Load{}, err
	}
	defer conn.Close()
	shares := make([]byTurns, clients)
	var granting errgroup.Group
	for i := range shares {
		granting.Go(func() error {
			for range leases / clients {
				lease, err := pb.NewLeaseClient(conn).LeaseGrant(context.Background(), &pb.LeaseGrantRequest{TTL: ttl})
				if err != nil {
					return err
				}
				shares[i].sources = append(shares[i].sources, keepAliveSource(lease.ID))
			}
			return nil
		})
	}
	load := closedLoop(clients, func(i int) Source { return &shares[i] })
	load.Streams = true
	return load, granting.Wait()
}
