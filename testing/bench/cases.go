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
	// Secure asks for servers that are also reached by TLS.
	Secure bool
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

// cases in the order in which they run: as they come first, and those that fill the store late.
var cases = []Case{
	fresh("fresh-put100", "put, 100 clients", freshOps, puts(100)),
	fresh("fresh-put1", "put, 1 client", freshAlone, puts(1)),
	fresh("fresh-txn", "transaction of 4 puts, 100 clients", freshOps, txns(100)),
	fresh("fresh-get", "get linearizable, 100 clients", freshOps, gets(100, false)),
	fresh("fresh-sget", "get serializable, 100 clients", freshOps, gets(100, true)),
	fresh("fresh-keepalive", "lease keepalive, 100 clients", freshOps, keepAlives(100)),
	{Name: "fresh-fanout", About: "no warm-up: event to 1,000 watchers of one key", Fresh: true, Run: freshFanOut},
	fresh("fresh-list", "list of 1,000 keys, 16 clients", freshLists, lists("thousand", 1_000, 0, 16)),
	{Name: "put1", About: "put, 1 client", Load: puts(1), Factor: 3},
	{Name: "put100", About: "put, 100 clients", Load: puts(100), Factor: 4},
	{Name: "goput", About: "put, 100 clients, etcd's Go client", Run: goClientPuts},
	{Name: "put1000", About: "put, 1,000 clients", Load: puts(1000)},
	{Name: "txn", About: "transaction of 4 puts, 100 clients", Load: txns(100), Factor: 4},
	{Name: "get", About: "get linearizable, 100 clients", Load: gets(100, false), Factor: 5},
	{Name: "goget", About: "get linearizable, 100 clients, etcd's Go client", Run: goClientGets},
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
	{Name: "cold", About: "put, 100 clients, first 10 s after start", Run: coldPuts, Fresh: true},
	{Name: "coldget", About: "get linearizable, 100 clients, first 10 s after start", Run: coldGets, Fresh: true},
	{Name: "keepalive50k", About: "keepalives of 50,000 leases, 100 clients", Load: manyKeepAlives, Fresh: true, MaxCost: 0.4},
	{Name: "memory", About: "puts, transactions, gets and events, a minute each", Run: memoryUnderLoad, Fresh: true, Wanted: map[string]Bound{
		"RSS after the puts": {2, true}, "RSS after the transactions": {2, true}, "RSS after the gets": {2, true},
		"RSS after the events": {2, true}, "highest of these": {Max: 300}}},
	{Name: "token", About: "put of a user, 100 clients", Run: tokenPuts, Fresh: true, Wanted: map[string]Bound{moreByToken: {Max: 3}}},
	{Name: "tls", About: "put by TLS, 100 clients", Run: tlsPuts, Fresh: true, Secure: true, MaxCost: 1},
	{Name: "handshake", About: "TLS handshake, 4 clients", Run: handshakes, Fresh: true, Secure: true, MaxCost: 1},
	{Name: "lists", About: "8 clients list 10,000 keys of 10 KB", Run: bigLists, Fresh: true, Wanted: map[string]Bound{
		"RSS growth at peak": {Max: 512}, "list longest by median": {Max: 20}, "server CPU per list": {1, true}}},
	{Name: "uncached", About: "pages of 20 keys beside lists, from an evicted store", Run: uncachedPages, Fresh: true},
	{Name: "unread", About: "one client never reads a list of 100 MB, 4 do", Run: unreadList, Fresh: true, Wanted: map[string]Bound{
		"list median beside it by alone": {Max: 1.2}}},
	{Name: "late", About: "100 watchers start 200,000 revisions behind", Run: lateWatchers, Fresh: true, Wanted: map[string]Bound{
		"until all have caught up": {0.2, true}, "put p99 during by idle": {Max: 3}}},
	{Name: "snapshot", About: "backup", Run: bigSnapshot, Fresh: true, Wanted: map[string]Bound{
		"put p99 during by idle": {Max: 1.5}, "restored in": {1, true}}},
	{Name: "compact", About: "500,000 revisions are compacted", Run: compactAll, Headline: "compacted in", Fresh: true, Wanted: map[string]Bound{
		"put p99 during by idle": {Max: 1.5}, "put longest during": {Max: 20}, "RSS growth at peak": {Max: 128}}},
	{Name: "defrag", About: "defragmentation", Run: defragment, Page: defragPage, Headline: "defragmented in", Fresh: true, Wanted: map[string]Bound{
		"put longest during": {Max: 50}}},
	{Name: "expiry", About: "50,000 leases expire", Run: expireAll, Headline: "last one gone after its time", Fresh: true, Wanted: map[string]Bound{
		"last one gone after its time": {Max: 1}, "server CPU": {0.25, true}, "put p99 during by idle": {Max: 2}}},
	{Name: "revoke", About: "a lease with 30,000 keys is revoked", Run: revokeBig, Fresh: true, Wanted: map[string]Bound{
		"put p99 during by idle": {Max: 3}}},
	{Name: "squeeze", About: "puts of 1 MB, lists of 100 MB, 10,000 watchers", Run: squeeze, Fresh: true},
	{Name: "stalled", About: "1,000 watchers that never read", Run: stalledWatchers, Fresh: true, Wanted: map[string]Bound{
		"RSS growth at peak": {Max: 50}, "CPU after the puts by without watchers": {Max: 1.2}}},
	{Name: "failover", About: "the leader of three fails, in four ways", Run: failover, Page: failoverPage, Restarts: true, Rounds: failoverRounds, Wanted: failoverBounds(),
		Headline: anyPut + ".*, median|puts failed .*"},
	{Name: "follower", About: "a restarted follower lacks 2,000 entries of 100 KB", Run: followerCatchUp, Restarts: true, Rounds: 5, Headline: "from the follower.*"},
	{Name: "idle", About: "a member without clients", Run: idle, Page: idlePage, Fresh: true, Wanted: map[string]Bound{
		"ready after": {1.2, true}, "CPU until ready, per member": {Max: 1}, "idle CPU, per member": {Max: 0.6}}},
	{Name: "million", About: "1 million keys (40 B key, 256 B value)", Run: million, Fresh: true, Wanted: map[string]Bound{
		"RSS after the load, per member": {0.7, true}, "RSS after the restart": {0.7, true}, "restart after SIGKILL until healthy": {0.4, true}}},
	{Name: "tenmillion", About: "10 million keys (40 B key, 100 B value)", Run: tenMillion, Fresh: true},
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

// coldPuts and coldGets measure from the moment the servers are ready, without a warm-up.
func coldPuts(b *Bench) (Sample, error) { return b.cold(puts(100)) }
func coldGets(b *Bench) (Sample, error) { return b.cold(gets(100, false)) }

func (b *Bench) cold(load func(*Bench) (Load, error)) (Sample, error) {
	l, err := load(b)
	if err != nil {
		return Sample{}, err
	}
	return b.MeasureLoad(l, 0, coldFor)
}
