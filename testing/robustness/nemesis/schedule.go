package main

import (
	"math/rand/v2"
	"time"
)

// The kinds of fault, as --faults names them.
const (
	partition  = "partition"
	oneWay     = "one-way"
	kill       = "kill"
	terminate  = "terminate"
	pause      = "pause"
	clockJump  = "clock"
	slowDisk   = "slow-disk"
	fullDisk   = "full-disk"
	replace    = "replace"
	defragment = "defrag"
	upgrade    = "upgrade"
)

// kind describes how often a fault occurs, and to how many members.
type kind struct {
	name string
	// cards is how often the kind is in the first deck.
	cards int
	// several is true if the fault may hit two or three members at once.
	several bool
	// restarts is true if the fault may end the process.
	restarts bool
	inject   func(*nemesis, fault, []*member) (hadEffect bool, err error)
}

var kinds = []kind{
	{partition, 3, true, false, (*nemesis).partition},
	{oneWay, 2, false, false, (*nemesis).partitionOneWay},
	{kill, 2, true, true, (*nemesis).kill},
	{terminate, 1, true, true, (*nemesis).terminate},
	{pause, 2, true, false, (*nemesis).pause},
	{clockJump, 2, false, false, (*nemesis).jumpClock},
	{slowDisk, 2, true, false, (*nemesis).slowDisk},
	{fullDisk, 1, true, true, (*nemesis).fillDisk},
	{replace, 1, false, true, (*nemesis).replace},
	{defragment, 2, true, false, (*nemesis).defragment},
	{upgrade, 0, false, true, (*nemesis).upgrade},
}

func kindNames() []string {
	var names []string
	for _, k := range kinds {
		names = append(names, k.name)
	}
	return names
}

const (
	faultsPerRound = 6
	// roundStarts is the time within which the faults of a round begin.
	roundStarts = 24 * time.Second
)

// fault is one planned fault.
type fault struct {
	kind *kind
	// at is the time from the start of the round to the start of the fault.
	at, lasts time.Duration
	// first is the position of the first member that is hit, unless atLeader is true and a leader is known.
	first    int
	atLeader bool
	count    int
	// seed decides the details.
	seed uint64
}

func (f fault) random() *rand.Rand { return rand.New(rand.NewPCG(f.seed, 0)) }

// targets returns the positions of the members that are hit. leader and spared are positions, or -1.
func (f fault) targets(leader, spared int) []int {
	first := f.first
	if f.atLeader && leader >= 0 {
		first = leader
	}
	var positions []int
	for i := range 3 {
		if position := (first + i) % 3; len(positions) < f.count && !(f.kind.restarts && position == spared) {
			positions = append(positions, position)
		}
	}
	return positions
}

// schedule deals faults from a shuffled deck, so that each kind occurs every few rounds. Its rounds
// depend only on the seed and the kinds.
type schedule struct {
	random *rand.Rand
	// deck has the cards that are still to be dealt; cards has those of each later deck.
	deck, cards []*kind
	// upgrades are the faults that upgrade a member. Each of the first rounds has one.
	upgrades []fault
}

func newSchedule(o *options) *schedule {
	s := &schedule{random: rand.New(rand.NewPCG(uint64(o.seed), 0))}
	for i := range kinds {
		k := &kinds[i]
		if !o.includes(k.name) {
			continue
		}
		for range k.cards {
			s.deck, s.cards = append(s.deck, k), append(s.cards, k)
			// A new JVM costs most of a run's CPU, so restarts are rarer in the later decks.
			if !k.restarts {
				s.cards = append(s.cards, k)
			}
		}
		if k.name == upgrade {
			for _, position := range s.random.Perm(3) {
				f := s.plan(k)
				f.first, f.atLeader = position, false
				s.upgrades = append(s.upgrades, f)
			}
		}
	}
	s.deck = s.shuffled(s.deck)
	return s
}

func (s *schedule) shuffled(cards []*kind) []*kind {
	var deck []*kind
	for _, i := range s.random.Perm(len(cards)) {
		deck = append(deck, cards[i])
	}
	return deck
}

func (s *schedule) nextRound() []fault {
	var round []fault
	if len(s.upgrades) > 0 {
		round, s.upgrades = append(round, s.upgrades[0]), s.upgrades[1:]
	}
	for range min(faultsPerRound, len(s.cards)) {
		if len(s.deck) == 0 {
			s.deck = s.shuffled(s.cards)
		}
		round, s.deck = append(round, s.plan(s.deck[0])), s.deck[1:]
	}
	return round
}

func (s *schedule) plan(k *kind) fault {
	f := fault{kind: k, at: between(s.random, 0, roundStarts), lasts: between(s.random, time.Second, 12*time.Second),
		first: s.random.IntN(3), atLeader: s.random.IntN(2) == 0, count: 1, seed: s.random.Uint64()}
	if k.several {
		f.count = oneOf(s.random, 1, 1, 1, 1, 1, 1, 2, 3)
	}
	return f
}

func between(random *rand.Rand, low, high time.Duration) time.Duration {
	return (low + time.Duration(random.Int64N(int64(high-low)))).Round(time.Millisecond)
}

func oneOf[T any](random *rand.Rand, choices ...T) T { return choices[random.IntN(len(choices))] }
