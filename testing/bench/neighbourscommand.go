package main

import (
	"errors"
	"flag"
	"fmt"
	"slices"
	"strings"

	"dev.etcdj/bench/neighbour"
	"dev.etcdj/bench/replay"
)

const (
	// besideLimitMillis bounds the p99 of writes and of the lag beside a neighbour.
	besideLimitMillis = 500
	// getAboveLagMillis is how far the p99 of a GET from the cache may be above that of the lag.
	getAboveLagMillis = 10
	// bulkFloor is the rate, in bytes per second, from which an unfinished response counts as work.
	bulkFloor = 1e6
	// warmFactor speeds up the warm-up, because a JIT compiler counts calls and not seconds.
	warmFactor = 4
)

// beside has the rounds beside one neighbour.
type beside struct {
	rounds
	kind    neighbour.Kind
	tallies []neighbour.Tally
}

// neighboursCommand plays the replay on one warm cluster: alone, and beside each neighbour in turn.
func neighboursCommand(args []string) error {
	var names string
	var percent int
	o, err := parseStaged("neighbours", "--nodes 1000 --rounds 3 --warmup 30 --seconds 10", args, func(flags *flag.FlagSet) {
		help := "all, none, or some of these, separated by commas:"
		for _, k := range neighbour.Kinds {
			help += fmt.Sprintf("\n  %-15s %s", k.Name, k.About)
		}
		flags.StringVar(&names, "neighbours", "all", help+"\n")
		flags.IntVar(&percent, "neighbour-size", 100, "the neighbours' writers, listers, listed keys and watchers, in `percent`")
	})
	if err != nil {
		return err
	}
	kinds, err := neighboursNamed(names)
	if err != nil {
		return err
	}
	if percent < 1 {
		return errors.New("--neighbour-size must be positive")
	}
	title := o.title(o.members[0], o.nodes[0])
	if percent != 100 {
		title += fmt.Sprintf("; neighbours at %d %% of their size", percent)
	}
	t := &table{}
	t.add(slices.Concat([]string{"neighbour", "server"}, roundsHeading, []string{"neighbour's work", "its errors", "aim", "verdict"})...)
	return o.judge(title, t, func(side Side) (checks []replay.Check, err error) {
		quiet, all, err := o.playNeighbours(side, kinds, percent)
		if len(quiet) == 0 {
			return nil, err
		}
		checks = quietChecks(quiet)
		t.add(slices.Concat([]string{"none", side.Name}, quiet.cells(), []string{"", "", "", verdictOf(checks)})...)
		for _, b := range all {
			if len(b.rounds) > 0 {
				t.add(slices.Concat([]string{b.kind.Name, side.Name}, b.cells(), []string{b.work(), b.errors(), b.aim(quiet), verdictOf(b.checks())})...)
				checks = append(checks, b.checks()...)
			}
		}
		return checks, err
	})
}

func neighboursNamed(names string) (kinds []neighbour.Kind, err error) {
	switch names {
	case "all":
		return neighbour.Kinds, nil
	case "none":
		return nil, nil
	}
	for name := range strings.SplitSeq(names, ",") {
		kind, err := neighbour.Named(name)
		if err != nil {
			return nil, err
		}
		kinds = append(kinds, kind)
	}
	return kinds, nil
}

// playNeighbours returns the rounds that it has played, also with an error.
func (o *replayOptions) playNeighbours(side Side, kinds []neighbour.Kind, percent int) (quiet rounds, all []beside, err error) {
	s, err := o.openStage(side, o.nodes[0])
	if err != nil {
		return nil, nil, err
	}
	defer s.close()
	if err := s.warm(warmFactor * o.nodes[0]); err != nil {
		return nil, nil, err
	}
	for _, kind := range kinds {
		all = append(all, beside{kind: kind})
	}
	for range o.rounds {
		result, err := s.round("alone", o.nodes[0], nil)
		if err != nil {
			return quiet, all, err
		}
		quiet = append(quiet, result)
		for i := range all {
			if err := all[i].play(s, percent); err != nil {
				return quiet, all, err
			}
		}
	}
	return quiet, all, nil
}

// play adds a round. The neighbour begins with the measurement, so that its onset counts.
func (b *beside) play(s *stage, percent int) (err error) {
	if b.kind.Name == "backup" {
		if err := s.shrink(); err != nil {
			return err
		}
	}
	var running neighbour.Running
	if b.kind.Shared {
		running, err = b.kind.Prepare(s.plane.BusyClients(), percent)
	} else {
		order := neighbour.Order{Name: b.kind.Name, Percent: percent, Endpoints: s.endpoints}
		if pki := s.bench.Cluster.Side.PKI; pki != nil {
			order.CAFile, order.CertFile, order.KeyFile = pki.CAFile, pki.CertFile, pki.KeyFile
		}
		running, err = neighbour.Spawn(order)
	}
	if err != nil {
		return err
	}
	var tally neighbour.Tally
	var ending error
	result, err := s.round("beside "+b.kind.Name, s.nodes[0], func() func() {
		running.Begin()
		return func() { tally, ending = running.End() }
	})
	if err = errors.Join(err, ending); err != nil {
		return err
	}
	if tally.Errors > 0 {
		s.say("  the neighbour had %d errors (%s)", tally.Errors, tally.FirstError)
	}
	b.rounds, b.tallies = append(b.rounds, result), append(b.tallies, tally)
	return s.tidy(b.kind.Prefix)
}

func quietChecks(quiet rounds) []replay.Check {
	above := quiet.median(func(p played) float64 { return p.getP99() - p.lagP99() })
	return about("alone", quiet.carried("the size is carried"),
		must(fmt.Sprintf("GET p99 is at most %d ms above lag p99", getAboveLagMillis), above <= getAboveLagMillis, "%s ms above", figure(above)))
}

// checks judges no latency on shared connections, where requests queue in the client.
func (b beside) checks() []replay.Check {
	checks := []replay.Check{b.noWriteFails(), b.noRenewalFails(), b.delivered()}
	if !b.kind.Shared {
		checks = append(checks, b.below("write p99", played.writeP99, besideLimitMillis), b.below("lag p99", played.lagP99, besideLimitMillis))
	}
	starved := slices.ContainsFunc(b.tallies, func(t neighbour.Tally) bool {
		return t.Done == 0 && !(b.kind.Bulk && float64(t.Received) >= bulkFloor*t.Elapsed.Seconds())
	})
	return about(b.kind.Name, append(checks, must("the neighbour gets work done", !starved, "it got nothing done in a round"))...)
}

// aim is met if the p99 of writes and of the lag are at most twice their quiet values plus 20 ms.
func (b beside) aim(quiet rounds) string {
	for _, p99 := range []func(played) float64{played.writeP99, played.lagP99} {
		if b.median(p99) > 2*quiet.median(p99)+20 {
			return "missed"
		}
	}
	return "met"
}

func (b beside) total() (sum neighbour.Tally) {
	for _, t := range b.tallies {
		sum = neighbour.Tally{Elapsed: sum.Elapsed + t.Elapsed, Done: sum.Done + t.Done, Errors: sum.Errors + t.Errors,
			Events: sum.Events + t.Events, Received: sum.Received + t.Received}
	}
	return sum
}

func (b beside) work() string {
	t := b.total()
	rate := func(count int64) float64 { return per(float64(count), t.Elapsed.Seconds()) }
	switch {
	case b.kind.Bulk:
		return fmt.Sprintf("%s MB/s, %d finished", figure(rate(t.Received)/1e6), t.Done)
	case t.Events > 0:
		return fmt.Sprintf("%s writes/s, %s events/s", figure(rate(t.Done)), figure(rate(t.Events)))
	default:
		return figure(rate(t.Done)) + " writes/s"
	}
}

func (b beside) errors() string { return grouped(int(b.total().Errors)) }
