// Package ordinary draws ordinary work from a seed, and runs it on a cluster. A run on etcd is the
// reference for the responses and the time of a run on etcd-j. No request is retried.
//
// Read in this order: work, hosts, run, responses, transport, watchers; then the kinds in bursts, many,
// large, remote and stores; then framing and shapes.
package ordinary

import (
	"fmt"
	"math"
	"math/rand/v2"
	"strings"
)

// MemberFlags are for both servers. They shorten the fills and the logins.
var MemberFlags = []string{"--max-txn-ops", fmt.Sprint(fillKeysPerTxn), "--bcrypt-cost", "4"}

// Kind is one kind of work.
type Kind struct {
	Name, About string
	members     int
	// firstPass is an index into passes. The kinds begin in different ones, so that few seeds have all of them.
	firstPass  int
	conditions condition
	// farthestMillis bounds the round trip to the clients. It is low where they send many requests in a row.
	farthestMillis int
	// draw chooses the sizes, and returns the function that runs the steps.
	draw func(*dice) func(*run)
}

// Kinds take turns, from seed 1 on. A kind does not draw the pauses or compactions that it makes itself.
var Kinds = []Kind{
	{"kv-burst", "bursts of ranges, puts, transactions and deletes", 1, 0, anyCondition, 200, kvBurst},
	// etcd syncs its store for each auth request, so a burst of them would time out on a slow disk.
	{"other-burst", "bursts of maintenance, lock, election and auth requests", 1, 1, distantMembers | pauses, 20, otherBurst},
	{"watchers", "many watchers", 1, 2, anyCondition, 200, manyWatchers},
	{"leases", "many leases", 1, 0, anyCondition, 20, manyLeases},
	{"connections", "many connections", 1, 1, anyCondition, 200, manyConnections},
	{"prefix-delete", "a prefix delete under many watchers", 1, 0, anyCondition, 200, prefixDelete},
	{"expiry", "leases with many keys expire under many watchers", 1, 1, anyCondition, 200, expiry},
	{"large-values", "large values", 1, 0, anyCondition, 200, largeValues},
	{"slow-readers", "lists, watches and a backup over slow links", 1, 0, anyCondition, 50, slowReaders},
	{"follower-away", "a follower misses writes", 3, 0, anyCondition, 10, followerAway},
	{"paused-watchers", "watchers pause during a compaction", 1, 2, distantMembers | slowDisk, 200, pausedWatchers},
	{"frozen-watchers", "many watchers stop reading beside a healthy one", 1, 2, anyCondition &^ pauses, 200, frozenWatchers},
	{"versions", "many versions of a key, and their compaction", 1, 2, anyCondition &^ compactions, 20, manyVersions},
	{"distant-client", "the round trips of large puts and gets", 1, 0, distantMembers | slowDisk, 0, distantClient},
	{"slow-uploads", "large puts over a slow link", 1, 3, anyCondition, 200, slowUploads},
	{"renewals", "leases are granted and renewed on new members", 3, 3, distantMembers | slowDisk, 200, renewals},
	{"large-store", "small ranges beside paused lists, and maintenance beside writers", 1, 3, distantMembers | slowDisk, 200, largeStore},
}

// FullSeeds is the number of seeds in a row that have every kind in every pass.
var FullSeeds = len(Kinds) * len(passes)

// passes change after each turn of all kinds.
var passes = []dice{
	{transport: overGRPC},
	{transport: overJSON},
	{transport: overWebSocket},
	{transport: overGRPC, largest: true},
	{transport: overJSON, largest: true},
}

// Work is what one seed draws.
type Work struct {
	Kind
	Hosts
	seed  int
	dice  dice
	steps func(*run)
	// The time of an untimed work is not compared.
	untimed bool
}

// Draw returns the work of a seed, which must be positive.
func Draw(seed int) Work {
	w := Work{Kind: Kinds[(seed-1)%len(Kinds)], seed: seed}
	w.dice = passes[(w.firstPass+(seed-1)/len(Kinds))%len(passes)]
	w.dice.random = rand.New(rand.NewPCG(uint64(seed), 0))
	w.steps = w.draw(&w.dice)
	w.Hosts = w.dice.drawHosts(w.Kind)
	return w
}

func (w Work) String() string {
	if w.seed == 0 {
		return w.Name
	}
	return fmt.Sprintf("seed %d, %s over %s (%s)", w.seed, w.Name, w.dice.transport, strings.Join(w.dice.drawn, ", "))
}

// dice draws the parameters of a work, and keeps them for its description.
type dice struct {
	transport transport
	largest   bool
	random    *rand.Rand
	drawn     []string
}

// number draws from a log-uniform distribution, so that each order of magnitude is equally likely.
func (d *dice) number(unit string, lowest, highest int) int {
	n := int(math.Round(float64(lowest) * math.Pow(float64(highest)/float64(lowest), d.random.Float64())))
	d.drawn = append(d.drawn, fmt.Sprint(n, " ", unit))
	return n
}

// size is like number, but returns highest in a pass of the largest sizes.
func (d *dice) size(unit string, lowest, highest int) int {
	if d.largest {
		lowest = highest
	}
	return d.number(unit, lowest, highest)
}

func (d *dice) option(name string) bool {
	set := d.random.IntN(2) == 0
	if set {
		d.drawn = append(d.drawn, name)
	}
	return set
}

// byTransport chooses a bound. Over JSON, each open call and each watcher takes a connection.
func (d *dice) byTransport(grpc, json, webSocket int) int {
	return map[transport]int{overGRPC: grpc, overJSON: json, overWebSocket: webSocket}[d.transport]
}
