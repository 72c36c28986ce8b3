// Package hiccup checks that a short fault costs the clients of a build no more than those of etcd or of
// the last release. The nemesis starts the clusters and injects the faults.
//
// A seed draws a Schedule (schedule.go). A Load (load.go) runs clients on one cluster: etcd's
// (goclient.go), ours (javaclient.go) and plain ones (jsonclient.go), some behind a balancer (balancer.go),
// beside many leases (leases.go). It ends with the Costs of the clients (costs.go). Judge (verdict.go)
// compares the costs on the clusters, except for the deliberate differences (differences.go).
package hiccup

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"time"
)

// The positions of the members. Leadership is moved to the first before each play, so a position is a role.
const (
	Leader = iota
	Follower
	OtherFollower
	Members
)

var roleNames = [Members]string{"the leader", "the follower", "the other follower"}

const (
	shortest = 500 * time.Millisecond
	longest  = 15 * time.Second
	// longestSecond limits the second hiccup of a schedule.
	longestSecond = 4 * time.Second
)

// The bands of lengths and the sets of members take turns too, so that few seeds have them all. The bands
// are: beyond an election, beyond the server's timeout of a request, and about an election timeout.
var (
	bands   = [3][2]time.Duration{{3 * time.Second, 7 * time.Second}, {7 * time.Second, longest}, {shortest, 3 * time.Second}}
	several = [3][]int{{Leader, Follower}, {Leader, Follower, OtherFollower}, {Follower, OtherFollower}}
)

// Kinds are faults of the nemesis. They take turns, from seed 1 on.
var Kinds = []string{"stalled-link", "stalled-disk", "pause", restart, "partition", "one-way", "slow-disk", "unplug"}

// restart stands for the restartKinds, which alternate. New JVMs cost much CPU, so they share a turn.
const restart = "restart"

var restartKinds = []string{"terminate", "kill"}

// Hiccup is one short fault.
type Hiccup struct {
	Kind string
	// Members has the positions that are hit, in ascending order.
	Members []int
	// At is the time from the start of the schedule's first hiccup.
	At, Lasts time.Duration
	// Seed decides the details, such as the direction of a one-way fault.
	Seed uint64
}

// Schedule is what one seed draws.
type Schedule struct {
	Seed    int64
	Hiccups []Hiccup
	// SessionTTL is the TTL of each client's own lease, in seconds.
	SessionTTL int
}

// Draw returns the schedule of a seed, which must be positive. The first turn of all kinds hits a follower,
// the second the leader, and the third several members.
func Draw(seed int64) Schedule {
	random := rand.New(rand.NewPCG(uint64(seed), 0))
	between := func(low, high time.Duration) time.Duration {
		return (low + time.Duration(random.Float64()*float64(high-low))).Round(100 * time.Millisecond)
	}
	turn, place := (seed-1)/int64(len(Kinds)), (seed-1)%int64(len(Kinds))
	kind, band := Kinds[place], bands[(place+turn+turn/3)%3]
	if kind == restart {
		kind = restartKinds[turn%2]
	}
	first := Hiccup{Kind: kind, Lasts: between(band[0], band[1]), Seed: random.Uint64()}
	first.Members = [][]int{{Follower}, {Leader}, several[(place+turn/9)%3]}[turn%3]
	s := Schedule{Seed: seed, Hiccups: []Hiccup{first}, SessionTTL: []int{5, 10, 20}[random.IntN(3)]}
	if random.IntN(3) > 0 || s.restarts() {
		return s
	}
	kinds := slices.DeleteFunc(slices.Clone(Kinds), func(kind string) bool { return kind == restart })
	second := Hiccup{Kind: kinds[random.IntN(len(kinds))], Members: []int{random.IntN(Members)},
		At: between(0, first.Lasts), Lasts: between(shortest, longestSecond), Seed: random.Uint64()}
	// Two hiccups overlap only on different members.
	if first.hits(second.Members[0]) {
		second.At = first.Lasts + between(shortest, longestSecond)
	}
	s.Hiccups = append(s.Hiccups, second)
	return s
}

func (h Hiccup) hits(position int) bool { return slices.Contains(h.Members, position) }

func (s Schedule) restarts() bool { return slices.Contains(restartKinds, s.Hiccups[0].Kind) }

// home is the member on which the streams of a client with a choice begin, so that a hiccup meets them.
func (s Schedule) home() int { return s.Hiccups[0].Members[0] }

func (s Schedule) String() string {
	var parts []string
	for _, h := range s.Hiccups {
		var roles []string
		for _, position := range h.Members {
			roles = append(roles, roleNames[position])
		}
		part := fmt.Sprintf("%s of %s for %v", h.Kind, strings.Join(roles, " and "), h.Lasts)
		if len(parts) > 0 {
			part = fmt.Sprintf("after %v %s", h.At, part)
		}
		parts = append(parts, part)
	}
	return fmt.Sprintf("seed %d (%s, sessions of %ds)", s.Seed, strings.Join(parts, ", "), s.SessionTTL)
}
