package main

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"dev.etcdj/testing/kit/verdict"
)

const (
	putsMembers     = 3
	putsConnections = 100
	putsClients     = 1000
	putsKeys        = 100_000
	putsPrefix      = "/puts/"
	// putsTurn spans about a hundred commits of the store, and several garbage collections.
	putsTurn = 10 * time.Second
	// putsWarmupTurns is for etcd-j, which compiles meanwhile. etcd gets one.
	putsWarmupTurns = 9
	// agreementPercent is how far a round's ratio may be from the median.
	agreementPercent = 20
)

// putsCommand measures the rate of small puts that warm members sustain on many keys.
func putsCommand(args []string) error {
	s := &setup{paired: true, rounds: 5, section: "puts"}
	flags, finish := s.someFlags("puts", pairedFlags)
	if err := errors.Join(flags.Parse(args), finish()); err != nil {
		return err
	}
	benches := map[string]*Bench{}
	for _, side := range s.sides {
		b, err := s.newBench(side, putsMembers)
		if err != nil {
			return err
		}
		defer b.Cluster.Stop()
		benches[side.Name] = b
		if err := warmForPuts(b, side); err != nil {
			return fmt.Errorf("%s: the warm-up: %w", side.Name, err)
		}
	}
	all, err := alternate(s, s.rounds, func(side Side, _ int) (metered, error) {
		m, err := playPuts(benches[side.Name], s.profileFile("puts", putsMembers))
		if err == nil {
			side.Say("%s", m)
		}
		return m, err
	})
	if err != nil {
		return err
	}
	fmt.Print(putsSummary(all, s.sides).text())
	if err := s.publish(putsSummary(all, pageSides(s.sides)).markdown(), nil, nil); err != nil {
		return err
	}
	checks := verdict.About(us, failuresOf(all[us]).check())
	if r := all.ratios(usToEtcd, metered.rate); len(r) > 0 {
		checks = append(checks, r.agreement())
	}
	return verdict.Conclude(checks)
}

// warmForPuts also creates every key, so that the sides have the same store.
func warmForPuts(b *Bench, side Side) error {
	c, err := connect(putsConnections, b.Endpoints...)
	if err != nil {
		return err
	}
	defer c.close()
	turns := putsWarmupTurns
	if isEtcd(side) {
		turns = 1
	}
	put := putsBelow(putsPrefix, putsKeys, valueBytes)
	return errors.Join(c.send(putsKeys, putsClients, put).firstError,
		c.sendFor(time.Duration(turns)*putsTurn, putsClients, scattered(put)).firstError,
		dropHistory(c[0], "none"), failure(awaitQuiet(b.Cluster)))
}

func playPuts(b *Bench, profile string) (metered, error) {
	if err := cacheStores(b.Cluster); err != nil {
		return metered{}, err
	}
	c, err := connect(putsConnections, b.Endpoints...)
	if err != nil {
		return metered{}, err
	}
	defer c.close()
	m, err := b.meterThreads(profile, func() counted {
		return c.sendFor(putsTurn, putsClients, scattered(putsBelow(putsPrefix, putsKeys, valueBytes)))
	})
	return m, errors.Join(err, dropHistory(c[0], "none"), failure(awaitQuiet(b.Cluster)))
}

func putsSummary(all bySide[metered], sides []Side) *summary {
	s := newSummary(countMembers(putsMembers), sides)
	all.addRate(s, "puts per second", metered.rate)
	all.addMedian(s, "put p99, ms", metered.p99Millis)
	all.addMedian(s, "CPU per put, all members, µs", metered.cpuMicros)
	all.addSum(s, "failed puts", func(m metered) int { return m.failed })
	return s
}

// agreement says whether the median can stand for the rounds.
func (r ratios) agreement() verdict.Check {
	middle := median(r)
	furthest := max(slices.Max(r)-middle, middle-slices.Min(r))
	return verdict.Must(fmt.Sprintf("each round's ratio is within %d %% of the median", agreementPercent),
		100*furthest <= agreementPercent*middle, "they are %s", r)
}
