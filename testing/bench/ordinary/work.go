// Package ordinary draws ordinary work from a seed, and runs it on a cluster. A run on etcd is the
// reference for the responses and the time of a run on etcd-j. No request is retried.
//
// Read in this order: work, run, responses, transport, watchers; then the kinds in bursts, many and large.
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
	Members     int
	// draw chooses the sizes, and returns the function that runs the steps.
	draw func(*dice) func(*run)
}

// Kinds take turns, from seed 1 on.
var Kinds = []Kind{
	{"kv-burst", "bursts of ranges, puts, transactions and deletes", 1, kvBurst},
	{"other-burst", "bursts of maintenance, lock, election and auth requests", 1, otherBurst},
	{"watchers", "many watchers", 1, manyWatchers},
	{"leases", "many leases", 1, manyLeases},
	{"connections", "many connections", 1, manyConnections},
	{"prefix-delete", "a prefix delete under many watchers", 1, prefixDelete},
	{"expiry", "leases with many keys expire under many watchers", 1, expiry},
	{"large-values", "large values", 1, largeValues},
	{"slow-readers", "lists, watches and a backup over slow links", 1, slowReaders},
	{"follower-away", "a follower misses writes", 3, followerAway},
}

// passes change after each turn of all kinds, so any 50 seeds in a row have every kind in every pass.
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
	seed  int
	dice  dice
	steps func(*run)
}

// Draw returns the work of a seed, which must be positive.
func Draw(seed int) Work {
	w := Work{Kind: Kinds[(seed-1)%len(Kinds)], seed: seed, dice: passes[(seed-1)/len(Kinds)%len(passes)]}
	w.dice.random = rand.New(rand.NewPCG(uint64(seed), 0))
	w.steps = w.draw(&w.dice)
	return w
}

func (w Work) String() string {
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
