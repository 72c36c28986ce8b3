package main

import (
	"errors"
	"flag"
	"fmt"
	"os"
	"slices"
	"strings"

	"dev.etcdj/testing/bench/neighbour"
	"dev.etcdj/testing/kit/launch"
	"dev.etcdj/testing/kit/verdict"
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
	percent int  // of its size
	limited bool // the members have a CPU quota
	tallies []neighbour.Tally
}

// neighboursCommand plays the replay alone, and beside each neighbour in turn.
func neighboursCommand(args []string) error {
	var names, parent string
	var percent int
	var cpus float64
	var cold bool
	o, err := parseStaged("neighbours", "--nodes 1000 --rounds 3 --warmup 30 --seconds 10", args, func(flags *flag.FlagSet) {
		help := "all, none, or some of these, separated by commas:"
		for _, k := range neighbour.Kinds {
			help += fmt.Sprintf("\n  %-15s %s", k.Name, k.About)
		}
		flags.StringVar(&names, "neighbours", "all", help+"\n")
		flags.IntVar(&percent, "neighbour-size", 100, "the neighbours' writers, listers, listed keys and watchers, in `percent`")
		flags.Float64Var(&cpus, "cpus", 0, "limit the members together to this many `cores`, by a cgroup's quota; the limits in milliseconds then do not apply")
		flags.StringVar(&parent, "cgroup", "", "a delegated cgroup `directory` with the cpu controller, below which --cpus makes its own (default: the bench's)")
		flags.BoolVar(&cold, "cold", false, "each neighbour meets a new cluster in each round, which only the replay has warmed, at its own rate")
	})
	if err != nil {
		return err
	}
	kinds, err := neighboursNamed(names)
	if err != nil {
		return err
	}
	if percent < 1 || cpus < 0 {
		return errors.New("--neighbour-size must be positive, and --cpus must not be negative")
	}
	if cold && len(kinds) == 0 {
		return errors.New("--cold needs a neighbour")
	}
	title := o.title(o.members[0], o.nodes[0])
	if percent != 100 {
		title += fmt.Sprintf("; neighbours at %d %% of their size", percent)
	}
	var cgroup string
	if cpus > 0 {
		if cgroup, err = newCPUQuota(parent, cpus); err != nil {
			return fmt.Errorf("--cpus cannot make its cgroup; name a delegated one with --cgroup: %w", err)
		}
		defer os.Remove(cgroup)
		title += fmt.Sprintf("; limited to %g cores", cpus)
	}
	play := o.playNeighbours
	if cold {
		play = o.playColdNeighbours
		title += "; not warmed by a neighbour"
	}
	t := &table{}
	t.add(slices.Concat([]string{"neighbour", "server"}, roundsHeading, []string{"neighbour's work", "its p99, ms", "its errors", "aim", "verdict"})...)
	page := &table{labels: 1}
	page.add("neighbour", "write p99, ms", "watch lag p99, ms", "failed requests", "ended watches", "the neighbour's work")
	addToPage := func(side Side, name string, r rounds, work string) {
		if len(pageSides(o.sides)) > 1 {
			name = side.Name + ": " + name
		}
		if side.Name != baseline {
			page.add(name, figure(r.median(played.writeP99)), figure(r.median(played.lagP99)),
				grouped(r.failedWrites()+r.failedRenewals()+r.failedGets()), grouped(r.endedWatches()), work)
		}
	}
	return o.judge(title, t, page, func(side Side) (checks []verdict.Check, err error) {
		side.Command = launch.InCgroup(cgroup, side.Command)
		all := make([]beside, len(kinds))
		for i, kind := range kinds {
			all[i] = beside{kind: kind, percent: percent, limited: cpus > 0}
		}
		quiet, err := play(side, all)
		if len(quiet) == 0 {
			return nil, err
		}
		checks = quietChecks(quiet, cpus > 0)
		t.add(slices.Concat([]string{"none", side.Name}, quiet.cells(), []string{"", "", "", "", verdictOf(checks)})...)
		addToPage(side, "none", quiet, "")
		for _, b := range all {
			if len(b.rounds) > 0 {
				t.add(slices.Concat([]string{b.kind.Name, side.Name}, b.cells(), []string{b.work(), b.ownP99(), b.errors(), b.aim(quiet), verdictOf(b.checks())})...)
				addToPage(side, b.kind.About, b.rounds, b.work())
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

// playNeighbours plays all rounds on one warm cluster.
func (o *replayOptions) playNeighbours(side Side, all []beside) (quiet rounds, err error) {
	return o.playOnNewCluster(side, all, warmFactor*o.nodes[0], o.rounds)
}

func (o *replayOptions) playColdNeighbours(side Side, all []beside) (quiet rounds, err error) {
	for range o.rounds {
		for one := range slices.Chunk(all, 1) {
			more, err := o.playOnNewCluster(side, one, o.nodes[0], 1)
			if quiet = append(quiet, more...); err != nil {
				return quiet, err
			}
		}
	}
	return quiet, nil
}

// playOnNewCluster adds rounds to all neighbours. It returns those that it has played alone, also with an error.
func (o *replayOptions) playOnNewCluster(side Side, all []beside, warmupNodes, count int) (quiet rounds, err error) {
	s, err := o.openStage(side, o.nodes[0])
	if err != nil {
		return nil, err
	}
	defer s.Close()
	if err := s.warm(warmupNodes); err != nil {
		return nil, err
	}
	for range count {
		result, err := s.round("alone", o.nodes[0], nil)
		if err != nil {
			return quiet, err
		}
		quiet = append(quiet, result)
		for i := range all {
			if err := all[i].play(s); err != nil {
				return quiet, err
			}
		}
	}
	return quiet, nil
}

// play adds a round. The neighbour begins with the measurement, so that its onset counts.
func (b *beside) play(s *stage) (err error) {
	if b.kind.Name == "backup" {
		if err := s.shrink(); err != nil {
			return err
		}
	}
	var running neighbour.Running
	if b.kind.Shared {
		running, err = b.kind.Prepare(s.Plane.BusyClients(), b.percent)
	} else {
		order := neighbour.Order{Name: b.kind.Name, Percent: b.percent, Endpoints: s.URLs}
		if pki := s.Cluster.Side.PKI; pki != nil {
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
	return s.Tidy(b.kind.Prefix)
}

func quietChecks(quiet rounds, limited bool) []verdict.Check {
	if limited {
		return verdict.About("alone", quiet.noWriteFails(), quiet.noRenewalFails(), quiet.delivered())
	}
	above := quiet.median(func(p played) float64 { return p.getP99() - p.lagP99() })
	return verdict.About("alone", quiet.carried("the size is carried"),
		verdict.Must(fmt.Sprintf("GET p99 is at most %d ms above lag p99", getAboveLagMillis), above <= getAboveLagMillis, "%s ms above", figure(above)))
}

// checks judges no latency on shared connections, where requests queue in the client.
func (b beside) checks() []verdict.Check {
	checks := []verdict.Check{b.noWriteFails(), b.noRenewalFails(), b.delivered()}
	if !b.kind.Shared && b.kind.Runaway {
		checks = append(checks, b.neighbourWaitsLonger())
	}
	if !b.kind.Shared && !b.limited {
		checks = append(checks, b.below("write p99", played.writeP99, besideLimitMillis), b.below("lag p99", played.lagP99, besideLimitMillis))
	}
	starved := slices.ContainsFunc(b.tallies, func(t neighbour.Tally) bool {
		return t.Done == 0 && !(b.kind.Bulk && float64(t.Received) >= bulkFloor*t.Elapsed.Seconds())
	})
	return verdict.About(b.kind.Name, append(checks, verdict.Must("the neighbour gets work done", !starved, "it got nothing done in a round"))...)
}

func (b beside) neighbourWaitsLonger() verdict.Check {
	check := verdict.Check{Name: "write p99 is below the neighbour's own"}
	for i, round := range b.rounds {
		if round.WriteLatency.P99 >= b.tallies[i].P99 {
			check.Problem = fmt.Sprintf("%s ms, and the neighbour's is %s ms", millis(round.WriteLatency.P99), millis(b.tallies[i].P99))
		}
	}
	return check
}

func (b beside) ownP99() string {
	var all []float64
	for _, t := range b.tallies {
		all = append(all, 1000*t.P99.Seconds())
	}
	return figure(median(all))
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
