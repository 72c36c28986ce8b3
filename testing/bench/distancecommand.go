package main

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"dev.etcdj/testing/kit/verdict"
)

type distanceOptions struct {
	setup
	steps                  []distanceStep
	roundTrips             []int // in milliseconds
	clientRoundTrip, fsync time.Duration
	storeMB, warmPuts      int
}

// distanceKey names a step at one round trip.
type distanceKey struct {
	step   string
	millis int
}

// distanceTurn has one side's results of one round.
type distanceTurn struct {
	failures
	seconds map[distanceKey]float64
}

func (k distanceKey) of(turn distanceTurn) float64 { return turn.seconds[k] }

// distanceCommand checks that the time which members spend waiting for the network holds up no other work.
func distanceCommand(args []string) error {
	o, err := parseDistance(args)
	if err != nil {
		return err
	}
	clusters := map[string]*distantCluster{}
	for _, side := range o.sides {
		side.PeerRoundTrip, side.SyncDelay = time.Duration(slices.Min(o.roundTrips))*time.Millisecond, o.fsync
		b, err := o.newBench(side, distanceMembers)
		if err != nil {
			return err
		}
		defer b.Cluster.Stop()
		c := &distantCluster{distanceOptions: o, bench: b}
		defer c.disconnect()
		if err := c.warm(); err != nil {
			return fmt.Errorf("%s: the warm-up: %w", side.Name, errors.Join(b.Cluster.Exited(), err))
		}
		clusters[side.Name] = c
	}
	all, err := alternate(&o.setup, o.rounds, func(side Side, _ int) (distanceTurn, error) { return clusters[side.Name].turn() })
	if err != nil {
		return err
	}
	title := fmt.Sprintf("Three warm members hold %s MB of random values, of which the large puts write %s MB:\n\n", grouped(o.storeMB), grouped(o.largePuts()/10))
	fmt.Print(title, o.summary(all, o.sides).text())
	return errors.Join(o.publish(title+o.summary(all, pageSides(o.sides)).markdown(), nil, nil), verdict.Conclude(o.checks(all)))
}

func parseDistance(args []string) (o *distanceOptions, err error) {
	o = &distanceOptions{setup: setup{paired: true, rounds: startRounds, section: "distance"}, steps: distanceSteps}
	flags, finish := o.someFlags("distance", pairedFlags)
	selectFlag(flags, "steps", &o.steps, func(s distanceStep) string { return s.name })
	roundTrips := flags.String("round-trips", "2,30", "round trips between the members, in `milliseconds`")
	flags.DurationVar(&o.clientRoundTrip, "client-round-trip", 0, "round trip between the clients and the members, e.g. 200ms")
	flags.DurationVar(&o.fsync, "fsync", 0, "time that is added to each fsync, e.g. 5ms")
	flags.IntVar(&o.storeMB, "store-mb", 320, "megabytes of values; the step puts writes five eighths of them")
	flags.IntVar(&o.warmPuts, "warm-puts", 50_000, "small puts of the warm-up")
	flags.Parse(args)
	if o.roundTrips, err = numbers("round-trips", *roundTrips, 1, 500); err != nil {
		return nil, err
	}
	if o.storeMB < 1 || o.warmPuts < 0 || o.clientRoundTrip < 0 || o.fsync < 0 {
		return nil, errors.New("--store-mb must be positive, and --warm-puts, --client-round-trip and --fsync must not be negative")
	}
	return o, finish()
}

func (o *distanceOptions) largePuts() int { return o.storeMB * 1_000_000 * 5 / 8 / largePutBytes }

func (o *distanceOptions) summary(all bySide[distanceTurn], sides []Side) *summary {
	s := newSummary("", sides)
	for _, millis := range o.roundTrips {
		for _, step := range o.steps {
			all.addMedian(s, fmt.Sprintf("%d ms apart: %s, s", millis, step.about), distanceKey{step.name, millis}.of)
		}
	}
	all.addSum(s, "failed puts", func(t distanceTurn) int { return t.failed })
	return s
}

// checks compares each turn with the limit from its own round, and judges the median round. It leaves out
// a step whose reference was not measured.
func (o *distanceOptions) checks(all bySide[distanceTurn]) (checks []verdict.Check) {
	if len(all[us]) == 0 {
		return nil
	}
	for _, millis := range o.roundTrips {
		for _, step := range o.steps {
			key, idle := distanceKey{step.name, millis}, distanceKey{idleDefragStep, millis}
			rule, limit := "1.25 times etcd's time plus 1 s", func(round int) float64 { return 1.25*key.of(all[theirs][round]) + 1 }
			if step.name == defragStep && idle.of(all[us][0]) > 0 {
				rule, limit = "1.5 times its idle time", func(round int) float64 { return 1.5 * idle.of(all[us][round]) }
			} else if step.name == defragStep || step.name == idleDefragStep || len(all[theirs]) == 0 {
				continue
			}
			var shares ratios
			for round, turn := range all[us] {
				shares = append(shares, key.of(turn)/limit(round))
			}
			checks = append(checks, verdict.Must(fmt.Sprintf("%d ms: the step %s takes at most %s", millis, step.name, rule),
				median(shares) <= 1, "it takes %s times that limit", shares))
		}
	}
	var sum failures
	for _, turn := range all[us] {
		sum.merge(turn.failures)
	}
	return append(checks, sum.check())
}
