package main

import (
	"math/rand/v2"
	"slices"
	"time"

	"dev.etcdj/testing/robustness/nemesis/service"
)

// The kinds of fault, as --faults names them.
const (
	partition   = "partition"
	oneWay      = "one-way"
	unplug      = "unplug"
	peerReset   = "peer-reset"
	clientReset = "client-reset"
	disconnect  = "disconnect"
	delay       = "delay"
	kill        = "kill"
	terminate   = "terminate"
	pause       = "pause"
	depose      = "depose"
	clockJump   = "clock"
	slowDisk    = "slow-disk"
	stalledDisk = "stalled-disk"
	fullDisk    = "full-disk"
	replace     = "replace"
	defragment  = "defrag"
	upgrade     = "upgrade"
)

// kind describes how often a fault occurs, and to how many members.
type kind struct {
	name string
	// cards is how often the kind is in a deck. A new JVM costs most of a run's CPU, so restarts are rare.
	cards int
	// several is true if the fault may hit two or all members at once.
	several bool
	// restarts is true if the fault may end the process.
	restarts bool
	// harm is what the service check allows a member with this fault.
	harm   service.Harm
	inject func(*nemesis, fault, []*member) (hadEffect bool, err error)
}

var kinds = []kind{
	{partition, 4, true, false, service.BlocksCalls, (*nemesis).partition},
	{oneWay, 3, false, false, service.BlocksCalls, (*nemesis).partitionOneWay},
	{unplug, 1, true, false, service.BlocksWatches, (*nemesis).unplug},
	{peerReset, 2, true, false, service.BlocksWatches, (*nemesis).resetPeers},
	{clientReset, 1, true, false, service.BlocksWatches, (*nemesis).resetClients},
	{disconnect, 2, false, false, service.BlocksCalls, (*nemesis).disconnect},
	{delay, 3, true, false, service.ShedsClients, (*nemesis).delay},
	{kill, 2, true, true, service.ShedsClients, (*nemesis).kill},
	{terminate, 1, true, true, service.ShedsClients, (*nemesis).terminate},
	{pause, 2, true, false, service.BlocksWatches, (*nemesis).pause},
	{depose, 4, false, false, service.BlocksWatches, (*nemesis).depose},
	{clockJump, 3, false, false, service.None, (*nemesis).jumpClock},
	{slowDisk, 2, true, false, service.BlocksWatches, (*nemesis).slowDisk},
	{stalledDisk, 1, true, false, service.ShedsClients, (*nemesis).stallDisk},
	{fullDisk, 1, true, true, service.ShedsClients, (*nemesis).fillDisk},
	{replace, 1, false, true, service.BlocksWatches, (*nemesis).replace},
	{defragment, 3, true, false, service.BlocksWatches, (*nemesis).defragment},
	{upgrade, 0, false, true, service.BlocksWatches, (*nemesis).upgrade},
}

// aloneKinds are played alone, in this order.
var aloneKinds = []string{fullDisk, stalledDisk, partition, kill, oneWay, pause, unplug, slowDisk}

func kindNamed(name string) *kind { return &kinds[slices.Index(kindNames(), name)] }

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
	// upgradeRounds is the number of rounds over which the upgrades are spread.
	upgradeRounds = 2
	// Overlapping faults leave little time with a healthy quorum, which the service check needs, and with
	// writes for a reset to hit. So each cycle of rounds has one of network faults only, and one with a
	// single fault of one voter.
	cycleRounds  = 4
	networkRound = 2
	aloneRound   = 3
	aloneLasts   = 24 * time.Second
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
	// alone is true if the fault has a round to itself.
	alone bool
	// seed decides the details.
	seed uint64
}

func (f fault) random() *rand.Rand { return rand.New(rand.NewPCG(f.seed, 0)) }

// targets returns the positions of the members that are hit. leader and spared are positions, or -1.
func (f fault) targets(members, leader, spared int) []int {
	first := f.first
	if f.atLeader && leader >= 0 {
		first = leader
	}
	var positions []int
	for i := range members {
		if position := (first + i) % members; len(positions) < f.count && !(f.kind.restarts && position == spared) {
			positions = append(positions, position)
		}
	}
	return positions
}

// schedule deals faults from a shuffled deck, so that each kind occurs every few rounds. Its rounds
// depend only on the options, and are the same for etcd and etcd-j.
type schedule struct {
	options *options
	random  *rand.Rand
	// deck has the cards that are still to be dealt, at first one of each kind; cards has those of each later deck.
	deck, cards []*kind
	// alone has the kinds that are played alone, with the next one first.
	alone []*kind
	// upgrades has the faults that upgrade a member, for each of the first rounds.
	upgrades [][]fault
	// rounds counts the rounds since the upgrades.
	rounds int
}

func newSchedule(o *options) *schedule {
	s := &schedule{options: o, random: rand.New(rand.NewPCG(uint64(o.seed), 0))}
	for i := range kinds {
		if k := &kinds[i]; o.includes(k.name) && k.cards > 0 {
			s.deck, s.cards = append(s.deck, k), append(s.cards, slices.Repeat([]*kind{k}, k.cards)...)
		}
	}
	for _, name := range aloneKinds {
		if o.includes(name) {
			s.alone = append(s.alone, kindNamed(name))
		}
	}
	if o.includes(upgrade) {
		var upgrades []fault
		for _, position := range s.random.Perm(o.members - o.etcdMembers) {
			f := s.plan(kindNamed(upgrade))
			f.first, f.atLeader = position, false
			upgrades = append(upgrades, f)
		}
		s.upgrades = slices.Collect(slices.Chunk(upgrades, (len(upgrades)+upgradeRounds-1)/upgradeRounds))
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
	if len(s.upgrades) > 0 {
		round := append(s.deal(), s.upgrades[0]...)
		s.upgrades = s.upgrades[1:]
		return round
	}
	s.rounds++
	switch place := s.rounds % cycleRounds; {
	case len(s.alone) > 0 && (s.options.alone || place == aloneRound):
		f := s.planAlone(s.alone[0])
		s.alone = append(s.alone[1:], s.alone[0])
		return []fault{f}
	case place == networkRound && s.options.includes(peerReset):
		return s.planBadNetwork()
	default:
		return s.deal()
	}
}

// planBadNetwork breaks the leader's connections for a whole round, beside the other faults of connections.
func (s *schedule) planBadNetwork() []fault {
	round := s.roundOf(slices.DeleteFunc([]string{clientReset, disconnect, delay}, func(name string) bool { return !s.options.includes(name) }))
	const lasts = roundStarts / 3
	for at := time.Duration(0); at < roundStarts; at += lasts {
		f := s.plan(kindNamed(peerReset))
		f.at, f.lasts, f.atLeader = at, lasts, true
		round = append(round, f)
	}
	return round
}

// deal plans overlapping faults.
func (s *schedule) deal() (round []fault) {
	for range min(faultsPerRound, len(s.cards)) {
		if len(s.deck) == 0 {
			s.deck = s.shuffled(s.cards)
		}
		round, s.deck = append(round, s.plan(s.deck[0])), s.deck[1:]
	}
	return round
}

// roundOf plans one fault of each of the kinds.
func (s *schedule) roundOf(names []string) (round []fault) {
	for _, name := range names {
		round = append(round, s.plan(kindNamed(name)))
	}
	return round
}

func (s *schedule) plan(k *kind) fault {
	f := fault{kind: k, at: between(s.random, 0, roundStarts), lasts: between(s.random, time.Second, 12*time.Second),
		first: s.random.IntN(s.options.members), atLeader: s.random.IntN(2) == 0 || k.name == depose, count: 1, seed: s.random.Uint64()}
	if k.several {
		f.count = oneOf(s.random, 1, 1, 1, 1, 1, 1, 2, s.options.members)
	}
	return f
}

func (s *schedule) planAlone(k *kind) fault {
	f := s.plan(k)
	f.alone, f.at, f.lasts, f.count, f.first = true, time.Second, aloneLasts, 1, s.random.IntN(s.options.voters())
	return f
}

func between(random *rand.Rand, low, high time.Duration) time.Duration {
	return (low + time.Duration(random.Int64N(int64(high-low)))).Round(time.Millisecond)
}

func oneOf[T any](random *rand.Rand, choices ...T) T { return choices[random.IntN(len(choices))] }
