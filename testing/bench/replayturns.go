package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"time"

	"dev.etcdj/testing/kit/replay"
)

// played is one turn of the replay on one side, with what the processes used after the turn's warm-up.
type played struct {
	*replay.Result
	servers      Usage
	cpuAfter     time.Duration // of the members, from the last write until they were quiet
	generatorCPU time.Duration
	diskBytes    int64        // of all members, at the end
	counts       kernelCounts // with --counts
	collections  collections
	// In a turn that starts members, these are the times from that start until they served, and until the load began.
	serves, loadBegins time.Duration
	// partlyMetered is true if the usage covers only the end of the turn.
	partlyMetered bool
}

// replayResults are the turns at one size. A part that was not played is nil.
type replayResults struct {
	warmup, warm                                   bySide[played]
	newCluster, apiServerStart, oneStart, allStart bySide[played]
	capacity                                       bySide[capacity]
}

// warmupTurn is far below the minute after which an idle member of etcd-j shrinks its heap.
const warmupTurn = 10 * time.Second

// playTurns starts a cluster of each side, and plays all parts on them. The parts that leave members
// cold come last.
func (o *replayOptions) playTurns() (r replayResults, err error) {
	stages := map[string]*stage{}
	var ours *Bench
	for _, side := range o.sides {
		s, err := o.openStage(side, o.nodes[0])
		if err != nil {
			return r, fmt.Errorf("%s: %w", side.Name, err)
		}
		defer s.Close()
		if stages[side.Name] = s; side.Name == us {
			ours = s.bench
		}
	}
	play := func(rounds int, turn func(*stage) (played, error)) (bySide[played], error) {
		return alternate(&o.setup, rounds, func(side Side, _ int) (played, error) {
			s := stages[side.Name]
			if err := cacheStores(s.Cluster); err != nil {
				return played{}, err
			}
			return turn(s)
		})
	}
	if r.warmup, err = o.warmInTurns(stages); err != nil {
		return r, err
	}
	err = profiled(ours, o.profileFile(fmt.Sprint("replay-", o.nodes[0]), o.members[0]), func() (err error) {
		r.warm, err = play(o.rounds, func(s *stage) (played, error) { return s.turn("warm", o.roundOf(lead, o.seconds), nil) })
		return err
	})
	repeats := o.repeatRounds()
	if err == nil && (o.config.Restart || o.config.Behind > 0) {
		r.apiServerStart, err = play(repeats, func(s *stage) (played, error) {
			return s.turn("clients catch up", o.catchUpRound(lead, o.startWindow()), nil)
		})
	}
	if err == nil && o.capacitySteps > 0 {
		r.capacity, err = alternate(&o.setup, repeats, func(side Side, _ int) (capacity, error) {
			s := stages[side.Name]
			if err := cacheStores(s.Cluster); err != nil {
				return capacity{}, err
			}
			c, err := s.findCapacity(o.nodes[0], inDuration(o.step))
			if err == nil {
				_, err = awaitQuiet(s.Cluster)
			}
			return c, err
		})
	}
	if err == nil && o.restartMember {
		r.oneStart, err = play(repeats, (*stage).restartOne)
	}
	if err == nil && o.kill {
		r.allStart, err = play(repeats, (*stage).restartAll)
	}
	return r, err
}

// repeatRounds is the number of rounds of each part that follows the warm one.
func (o *replayOptions) repeatRounds() int { return cmp.Or(o.repeats, min(o.rounds, startRounds)) }

// warmInTurns makes all warm-ups end together: a side with a shorter one begins later.
func (o *replayOptions) warmInTurns(stages map[string]*stage) (bySide[played], error) {
	all := bySide[played]{}
	etcdWarmup := cmp.Or(inDuration(o.etcdWarmup), o.warmup)
	for later := max(o.warmup, etcdWarmup).Truncate(warmupTurn); later >= 0; later -= warmupTurn {
		for _, side := range o.sides {
			length := o.warmup - later
			if isEtcd(side) {
				length = etcdWarmup - later
			}
			if length <= 0 {
				continue
			}
			s := stages[side.Name]
			if err := cacheStores(s.Cluster); err != nil {
				return nil, fmt.Errorf("%s: %w", side.Name, err)
			}
			round := o.roundOf(0, min(length, warmupTurn))
			round.Rates = replay.SizeOf(cmp.Or(o.warmupNodes, o.nodes[0]))
			p, err := s.turn("warm-up", round, nil)
			if err != nil {
				return nil, fmt.Errorf("%s: %w", side.Name, err)
			}
			all[side.Name] = append(all[side.Name], p)
		}
	}
	return all, nil
}

// roundOf has the rates of --nodes, and --compactions in its measured time.
func (o *replayOptions) roundOf(warmup, measured time.Duration) replay.Round {
	round := replay.Round{Rates: replay.SizeOf(o.nodes[0]), Warmup: warmup, Duration: measured}
	if o.compactions > 0 {
		// Rounded up, so that no further compaction is due just before the end.
		round.CompactEvery = measured/time.Duration(o.compactions) + 1
	}
	return round
}

// catchUpRound adds the API server of --restart and the watch of --behind.
func (o *replayOptions) catchUpRound(warmup, measured time.Duration) replay.Round {
	round := o.roundOf(warmup, measured)
	round.Restart, round.Behind = o.config.Restart, o.config.Behind
	return round
}

// turn plays one round, and returns when the members are quiet again. begin, if it is not nil, runs
// beside the load from the end of the round's warm-up. The processes' usage counts from its return.
func (s *stage) turn(name string, round replay.Round, begin func(*played) error) (p played, err error) {
	var measuring error
	var atEnd Usage
	round.Measure = func() func() {
		if begin != nil {
			if measuring = begin(&p); measuring != nil {
				return func() {}
			}
		}
		stop := s.meter(&p)
		return func() { atEnd, measuring = stop() }
	}
	result, err := s.Plane.Play(context.Background(), round)
	if err = errors.Join(s.Cluster.Exited(), err, measuring); err != nil {
		return p, fmt.Errorf("%s: %w", name, err)
	}
	quiet, err := awaitQuiet(s.Cluster)
	p.Result, p.cpuAfter = result, quiet.CPU-atEnd.CPU
	s.log(name, p)
	return p, err
}

// meter records in p what the processes use until stop is called, which returns the members' total usage.
func (s *stage) meter(p *played) (stop func() (Usage, error)) {
	cluster := s.Cluster
	stopCounts := func() (kernelCounts, error) { return kernelCounts{}, nil }
	if s.counts {
		var err error
		if stopCounts, err = startCounts(cluster); err != nil {
			return func() (Usage, error) { return Usage{}, err }
		}
	}
	servers, err1 := usageOf(cluster)
	generator, err2 := processUsage(os.Getpid())
	collected, err7 := collectionsOf(cluster)
	return func() (Usage, error) {
		serversAfter, err3 := usageOf(cluster)
		generatorAfter, err4 := processUsage(os.Getpid())
		p.servers, p.generatorCPU = serversAfter.Minus(servers), generatorAfter.CPU-generator.CPU
		var err5, err6 error
		p.counts, err5 = stopCounts()
		p.diskBytes, err6 = allocated(cluster.Dir)
		collectedAfter, err8 := collectionsOf(cluster)
		p.collections = collectedAfter.minus(collected)
		return serversAfter, errors.Join(err1, err2, err3, err4, err5, err6, err7, err8)
	}
}
