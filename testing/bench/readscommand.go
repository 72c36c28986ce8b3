package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"math"
	"os"
	"slices"
	"sync"
	"syscall"
	"time"

	"dev.etcdj/testing/kit/launch"
	"dev.etcdj/testing/kit/verdict"
	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
)

const (
	withLeaseReads = "etcd-j with lease reads"
	readsMembers   = 3
	// warmupReaders is high, because one client sends too few reads to get the JVM's code compiled.
	warmupReaders = 32
	// readGap keeps fast reads from outnumbering slow ones by thousands.
	readGap = 10 * time.Millisecond
)

// readPlaces are in the order of Cluster.Endpoints.
var readPlaces = []string{"the leader", "a follower"}

// wantedRoundTrips has a number for each of readPlaces.
var wantedRoundTrips = map[string][]float64{theirs: {1, 2}, us: {1, 1}, withLeaseReads: {0, 1}}

type readsOptions struct {
	setup
	roundTrip time.Duration
	failovers int
}

// readsTurn has one side's figures of one round, in milliseconds.
type readsTurn struct {
	reads   []float64 // the median at each of readPlaces
	outages []float64
}

// readsCommand measures how many round trips between members a linearizable read takes, and how much
// lease reads delay a failover.
func readsCommand(args []string) error {
	o, err := parseReads(args)
	if err != nil {
		return err
	}
	all, err := alternate(&o.setup, o.rounds, func(side Side, _ int) (turn readsTurn, err error) {
		if turn.reads, err = o.measureReads(side); err == nil {
			turn.outages, err = o.measureOutages(side)
		}
		return turn, err
	})
	if err != nil {
		return err
	}
	t, checks := o.report(all)
	title := fmt.Sprintf("Linearizable reads of one client, with a round trip of %g ms between three members:\n\n", inMillis(o.roundTrip))
	fmt.Print(title)
	t.print(os.Stdout, false)
	if err := o.publish(title+o.summary(all).markdown(), nil, nil); err != nil {
		return err
	}
	return verdict.Conclude(checks)
}

func parseReads(args []string) (*readsOptions, error) {
	o := &readsOptions{setup: setup{rounds: startRounds, warmup: 2 * time.Second, seconds: 2 * time.Second, section: "reads"}}
	flags := flag.NewFlagSet("reads", flag.ExitOnError)
	finish := o.register(flags)
	flags.Lookup("members").DefValue = fmt.Sprint(readsMembers)
	flags.DurationVar(&o.roundTrip, "round-trip", 30*time.Millisecond, "round-trip time between members")
	flags.IntVar(&o.failovers, "failovers", 3, "how often the leader is killed in each round")
	if err := errors.Join(flags.Set("members", fmt.Sprint(readsMembers)), flags.Parse(args), finish()); err != nil {
		return nil, err
	}
	switch {
	case o.roundTrip <= 0 || o.failovers < 1:
		return nil, errors.New("--round-trip and --failovers must be positive")
	case !slices.Equal(o.members, []int{readsMembers}) || o.svg != "" || o.profile != "":
		return nil, errors.New("reads needs three members, and makes no chart or profile")
	}
	if last := o.sides[len(o.sides)-1]; last.Name == us {
		last.Name, last.Flags = withLeaseReads, []string{"--enable-lease-read"}
		o.sides = append(o.sides, last)
	}
	return o, nil
}

func (o *readsOptions) measureReads(side Side) (medians []float64, err error) {
	side.PeerRoundTrip = o.roundTrip
	b, err := o.newBench(side, readsMembers)
	if err != nil {
		return nil, err
	}
	defer b.Cluster.Stop()
	for place := range readPlaces {
		latency, err := o.medianRead(b.Endpoints[place])
		if err != nil {
			return nil, err
		}
		medians = append(medians, latency)
	}
	after, err := b.Cluster.Endpoints()
	if err == nil && after[0] != b.Endpoints[0] {
		err = errors.New("the leader changed during the reads")
	}
	return medians, err
}

func (o *readsOptions) medianRead(endpoint string) (float64, error) {
	conn, err := launch.Dial(endpoint)
	if err != nil {
		return 0, err
	}
	defer conn.Close()
	ctx, cancel := context.WithTimeout(context.Background(), o.warmup+o.seconds+time.Minute)
	defer cancel()
	kv, name := pb.NewKVClient(conn), key("reads", 0)
	if _, err := kv.Put(ctx, &pb.PutRequest{Key: name, Value: value(valueBytes, seeded(0))}); err != nil {
		return 0, err
	}
	get := &pb.RangeRequest{Key: name}
	var warming sync.WaitGroup
	for range warmupReaders {
		warming.Go(func() {
			for start := time.Now(); time.Since(start) < o.warmup; time.Sleep(readGap) {
				_, _ = kv.Range(ctx, get) // the measured reads report a failure
			}
		})
	}
	warming.Wait()
	var latencies []time.Duration
	for start := time.Now(); len(latencies) == 0 || time.Since(start) < o.seconds; time.Sleep(readGap) {
		began := time.Now()
		if _, err := kv.Range(ctx, get); err != nil {
			return 0, err
		}
		latencies = append(latencies, time.Since(began))
	}
	return medianOf(latencies, inMillis), nil
}

// measureOutages runs without the proxies, which would hide that a dead leader's port refuses connections.
func (o *readsOptions) measureOutages(side Side) (outages []float64, err error) {
	b, err := o.newBench(side, readsMembers)
	if err != nil {
		return nil, err
	}
	defer b.Cluster.Stop()
	acks, stop := b.startProbes()
	defer stop()
	for range o.failovers {
		seen, err := b.loseLeader(ended(syscall.SIGKILL), acks)
		if err != nil {
			return nil, err
		}
		outages = append(outages, inMillis(seen.gap))
	}
	return outages, nil
}

func (o *readsOptions) summary(all bySide[readsTurn]) *summary {
	s := newSummary("", pageSides(o.sides))
	for i, place := range readPlaces {
		all.addMedian(s, "a read on "+place+", ms", func(turn readsTurn) float64 { return turn.reads[i] })
	}
	outage := func(turn readsTurn) float64 { return median(turn.outages) }
	s.row("added to a failover after SIGKILL, ms", func(side string) string {
		if side != withLeaseReads {
			return ""
		}
		return figure(medianOf(all[side], outage) - medianOf(all[us], outage))
	}, noRatio)
	return s
}

func (o *readsOptions) report(all bySide[readsTurn]) (t *table, checks []verdict.Check) {
	t = &table{labels: 1}
	t.add("server", "on the leader, ms", "round trips", "on a follower, ms", "round trips", "no put after SIGKILL, ms (worst)")
	for _, side := range o.sides {
		cells := []string{side.Name}
		for i, place := range readPlaces {
			latency := medianOf(all[side.Name], func(turn readsTurn) float64 { return turn.reads[i] })
			trips := latency / inMillis(o.roundTrip)
			cells = append(cells, figure(latency), fmt.Sprintf("%.2f", trips))
			if wanted, known := wantedRoundTrips[side.Name]; known {
				name := fmt.Sprintf("%s: the round trips on %s are within 0.25 of %v", side.Name, place, wanted[i])
				checks = append(checks, verdict.Must(name, math.Abs(trips-wanted[i]) <= 0.25, "they are %.2f", trips))
			}
		}
		var outages []float64
		for _, turn := range all[side.Name] {
			outages = append(outages, turn.outages...)
		}
		t.add(append(cells, fmt.Sprintf("%s (%s)", figure(median(outages)), figure(slices.Max(outages))))...)
	}
	return t, checks
}
