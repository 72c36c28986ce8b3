package main

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"dev.etcdj/testing/kit/verdict"
	clientv3 "go.etcd.io/etcd/client/v3"
)

const (
	loadsMembers = 3
	loadsKey     = "00000000"
	freshState   = "fresh"
	warmState    = "warm"
)

// publishedLoad is one of the loads on etcd's performance page.
type publishedLoad struct {
	name, about                    string
	requests, connections, clients int
	members                        int // that get requests, from the leader on
	call                           numberedCall
}

var publishedLoads = []publishedLoad{
	{"put-one", "puts, 1 client", 10_000, 1, 1, 1, putLoadsKey},
	{"put-leader", "puts to the leader, 1,000 clients", 100_000, 100, 1000, 1, putLoadsKey},
	{"put-all", "puts to all members, 1,000 clients", 100_000, 100, 1000, loadsMembers, putLoadsKey},
	{"get-one", "linearizable reads, 1 client", 10_000, 1, 1, loadsMembers, getLoadsKey()},
	{"sget-one", "serializable reads, 1 client", 10_000, 1, 1, loadsMembers, getLoadsKey(clientv3.WithSerializable())},
	{"get-all", "linearizable reads, 1,000 clients", 100_000, 100, 1000, loadsMembers, getLoadsKey()},
	{"sget-all", "serializable reads, 1,000 clients", 100_000, 100, 1000, loadsMembers, getLoadsKey(clientv3.WithSerializable())},
}

func putLoadsKey(ctx context.Context, client *clientv3.Client, n int) error {
	return failure(client.Put(ctx, loadsKey, randomValue(n, valueBytes)))
}

func getLoadsKey(options ...clientv3.OpOption) numberedCall {
	return func(ctx context.Context, client *clientv3.Client, _ int) error {
		response, err := client.Get(ctx, loadsKey, options...)
		if err == nil && len(response.Kvs) != 1 {
			return fmt.Errorf("a get returned %d keys", len(response.Kvs))
		}
		return err
	}
}

type loadsRun struct {
	setup
	loads                              []publishedLoad
	states                             []string
	freshScale, warmupScale, warmScale float64
	benches                            map[string]*Bench // the newest cluster of each side
	ourFailures                        failures
}

// loadsResults has the turns of each load.
type loadsResults map[string]bySide[metered]

// loadsCommand runs the loads on new clusters. It then warms the last cluster of each side, and runs them again.
func loadsCommand(args []string) error {
	r, err := parseLoads(args)
	if err != nil {
		return err
	}
	defer func() {
		for _, b := range r.benches {
			b.Cluster.Stop()
		}
	}()
	for _, state := range r.states {
		measure := r.measureFresh
		if state == warmState {
			measure = r.measureWarm
		}
		results := loadsResults{}
		if err := measure(results); err != nil {
			return err
		}
		if err := r.report(state, results); err != nil {
			return err
		}
	}
	if r.benches[us] == nil {
		return nil
	}
	return verdict.Conclude(verdict.About(us, r.ourFailures.check()))
}

func parseLoads(args []string) (*loadsRun, error) {
	r := &loadsRun{setup: setup{paired: true, rounds: startRounds, section: "loads"}, loads: publishedLoads,
		states: []string{freshState, warmState}, benches: map[string]*Bench{}}
	flags, finish := r.someFlags("loads", pairedFlags)
	flags.Lookup("section").Usage += ", before the suffixes -fresh, -warm and -cpu"
	selectFlag(flags, "loads", &r.loads, func(l publishedLoad) string { return l.name })
	selectFlag(flags, "states", &r.states, func(state string) string { return state })
	const scale = "`factor` for the published numbers of requests, "
	flags.Float64Var(&r.freshScale, "fresh-scale", 1, scale+"in a turn on fresh members")
	flags.Float64Var(&r.warmupScale, "warmup-scale", 2, scale+"in the warm-up; etcd and single clients get a tenth of it")
	flags.Float64Var(&r.warmScale, "warm-scale", 0.2, scale+"in a turn on warm members")
	flags.Parse(args)
	if !(min(r.freshScale, r.warmupScale, r.warmScale) > 0) {
		return nil, errors.New("--fresh-scale, --warmup-scale and --warm-scale must be positive")
	}
	for _, state := range r.states {
		r.suffixes = append(r.suffixes, "-"+state)
	}
	if slices.Contains(r.states, warmState) {
		r.suffixes = append(r.suffixes, "-cpu")
	}
	return r, finish()
}

// start replaces the side's cluster, and puts the key through each member, so that each can read it.
func (r *loadsRun) start(side Side) error {
	if old := r.benches[side.Name]; old != nil {
		old.Cluster.Stop()
	}
	b, err := r.newBench(side, loadsMembers)
	if err != nil {
		return err
	}
	r.benches[side.Name] = b
	c, err := connect(loadsMembers, b.Endpoints...)
	if err != nil {
		return err
	}
	defer c.close()
	return c.send(len(c), 1, func(ctx context.Context, _ *clientv3.Client, n int) error { return putLoadsKey(ctx, c[n], n) }).firstError
}

func (r *loadsRun) measureFresh(results loadsResults) error {
	for _, load := range r.loads {
		results[load.name] = bySide[metered]{}
	}
	return failure(alternate(&r.setup, r.rounds, func(side Side, round int) (_ struct{}, err error) {
		if err = r.start(side); err != nil {
			return
		}
		for _, load := range r.loads {
			var m metered
			if m, err = r.play(side, freshState, load, r.freshScale); err != nil {
				return
			}
			results[load.name][side.Name] = append(results[load.name][side.Name], m)
		}
		// A cluster that still compiles would slow the next turn.
		if cluster := r.benches[side.Name].Cluster; round < r.rounds-1 || !slices.Contains(r.states, warmState) {
			cluster.Kill()
		} else {
			_, err = awaitQuiet(cluster)
		}
		return
	}))
}

func (r *loadsRun) measureWarm(results loadsResults) (err error) {
	for _, side := range r.sides {
		if err := r.warm(side); err != nil {
			return fmt.Errorf("%s: the warm-up: %w", side.Name, err)
		}
	}
	for _, load := range r.loads {
		results[load.name], err = alternate(&r.setup, r.rounds, func(side Side, _ int) (metered, error) {
			m, err := r.play(side, warmState, load, r.warmScale)
			if err == nil && !isEtcd(side) {
				_, err = awaitQuiet(r.benches[side.Name].Cluster)
			}
			return m, err
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// warm ends with a compaction, so that the sides have the same store after warm-ups of different lengths.
func (r *loadsRun) warm(side Side) error {
	if r.benches[side.Name] == nil {
		if err := r.start(side); err != nil {
			return err
		}
	}
	for _, load := range r.loads {
		scale := r.warmupScale
		if isEtcd(side) || load.clients == 1 {
			scale /= 10
		}
		if _, err := r.play(side, "warm-up", load, scale); err != nil {
			return err
		}
	}
	b := r.benches[side.Name]
	c, err := connect(1, b.Endpoints[0])
	if err != nil {
		return err
	}
	defer c.close()
	return errors.Join(dropHistory(c[0], "none"), failure(awaitQuiet(b.Cluster)))
}

func (r *loadsRun) play(side Side, state string, load publishedLoad, scale float64) (m metered, err error) {
	b := r.benches[side.Name]
	if b.Endpoints, err = b.Cluster.Endpoints(); err != nil {
		return m, err
	}
	c, err := connect(load.connections, b.Endpoints[:load.members]...)
	if err != nil {
		return m, err
	}
	defer c.close()
	m, err = b.meterThreads(r.profileFile(state+"-"+load.name, loadsMembers), func() counted {
		return c.send(max(1, int(scale*float64(load.requests))), load.clients, load.call)
	})
	if err == nil {
		side.Say("%s, %s: %s", state, load.name, m)
	}
	if side.Name == us {
		r.ourFailures.merge(m.failures)
	}
	return m, err
}

func (r *loadsRun) report(state string, results loadsResults) error {
	of := func(corner string, sides []Side, value func(metered) float64, isRate bool) *summary {
		s := newSummary(state+" members: "+corner, sides)
		for _, load := range r.loads {
			results[load.name].addFigure(s, load.about, value, isRate)
		}
		return s
	}
	rates := func(sides []Side) *summary {
		s := of("requests per second", sides, metered.rate, true)
		s.row("failed requests", func(side string) string {
			return grouped(total(r.loads, func(l publishedLoad) int { return failuresOf(results[l.name][side]).failed }))
		}, noRatio)
		return s
	}
	costs := func(sides []Side) *summary {
		s := of("CPU per request, µs", sides, metered.cpuMicros, false)
		// Goroutines move between threads, so the busiest thread of etcd bounds nothing.
		for _, side := range slices.DeleteFunc(slices.Clone(sides), isEtcd) {
			s.rows[0] = append(s.rows[0], "busiest thread of "+side.Name)
			for i, load := range r.loads {
				s.rows[1+i] = append(s.rows[1+i], busiestThread(results[load.name][side.Name]))
			}
		}
		return s
	}
	fmt.Print(rates(r.sides).text(), of("p99, ms", r.sides, metered.p99Millis, false).text(), costs(r.sides).text())
	err := r.publishPart(r.section+"-"+state, r.rounds, rates(pageSides(r.sides)).markdown())
	if err == nil && state == warmState {
		err = r.publishPart(r.section+"-cpu", r.rounds, costs(pageSides(r.sides)).markdown())
	}
	return err
}
