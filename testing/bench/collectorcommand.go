package main

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"dev.etcdj/testing/kit/verdict"
	clientv3 "go.etcd.io/etcd/client/v3"
)

const (
	fillKeysPerTxn    = 1000
	collectorPutBytes = 10_000
	// collectorMaxPercent is the share of a warm member's CPU time that its collector must stay below.
	collectorMaxPercent = 15
)

type collectorOptions struct {
	setup
	keys, warmPuts, puts int
}

// collectorCommand checks that the garbage collector stays cheap when the key index fills most of the heap.
func collectorCommand(args []string) error {
	o, err := parseCollector(args)
	if err != nil {
		return err
	}
	// The sides run one after the other, because a collector that marks without rest would slow the other's turns.
	all, heapBytes := bySide[metered]{}, map[string]float64{}
	for _, side := range o.sides {
		if all[side.Name], heapBytes[side.Name], err = o.measure(side); err != nil {
			return fmt.Errorf("%s: %w", side.Name, err)
		}
	}
	title := fmt.Sprintf("One warm member holds %s generated keys of 64 bytes, and takes puts of 10 KB:\n\n", grouped(o.keys))
	fmt.Print(title, o.summary(all, heapBytes, o.sides).text())
	if err := o.publish(title+o.summary(all, heapBytes, pageSides(o.sides)).markdown(), nil, nil); err != nil || all[us] == nil {
		return err
	}
	share := collectorPercent(all[us])
	return verdict.Conclude(verdict.About(us, failuresOf(all[us]).check(),
		verdict.Must(fmt.Sprintf("the collector takes under %d %% of the CPU time", collectorMaxPercent), share < collectorMaxPercent, "it takes %s %%", figure(share))))
}

func parseCollector(args []string) (*collectorOptions, error) {
	o := &collectorOptions{setup: setup{paired: true, rounds: startRounds, section: "collector"}}
	flags, finish := o.someFlags("collector", pairedFlags)
	flags.Lookup("only").Usage = "which servers are measured: us, etcd or both (default us)"
	flags.IntVar(&o.keys, "keys", 4_000_000, "keys in the store")
	flags.IntVar(&o.warmPuts, "warm-puts", 60_000, "puts of the warm-up")
	flags.IntVar(&o.puts, "puts", 30_000, "puts of each round")
	flags.Parse(append([]string{"--only=us"}, args...))
	if min(o.keys, o.warmPuts, o.puts) < 1 {
		return nil, errors.New("--keys, --warm-puts and --puts must be positive")
	}
	return o, finish()
}

func collectorKey(n int) string {
	return fmt.Sprintf("/registry/configmaps/namespace-%05d/object-%020d", n/3000, n)
}

// startFilled starts one member and puts the keys, with values of 64 bytes. The caller calls stop, unless there is an error.
func (s *setup) startFilled(side Side, keys int, keyOf func(n int) string) (b *Bench, c connections, stop func(), err error) {
	side.Flags = []string{"--max-txn-ops", fmt.Sprint(fillKeysPerTxn)}
	if b, err = s.newBench(side, 1); err != nil {
		return nil, nil, nil, err
	}
	if c, err = connect(goClients/clientsPerConn, b.Endpoints...); err != nil {
		b.Cluster.Stop()
		return nil, nil, nil, err
	}
	stop = func() {
		c.close()
		b.Cluster.Stop()
	}
	fill := c.send((keys+fillKeysPerTxn-1)/fillKeysPerTxn, 4, func(ctx context.Context, client *clientv3.Client, batch int) error {
		var ops []clientv3.Op
		for n := batch * fillKeysPerTxn; n < min(keys, (batch+1)*fillKeysPerTxn); n++ {
			ops = append(ops, clientv3.OpPut(keyOf(n), randomValue(n, 64)))
		}
		return failure(client.Txn(ctx).Then(ops...).Commit())
	})
	if fill.firstError != nil {
		stop()
		return nil, nil, nil, fmt.Errorf("the fill: %w", fill.firstError)
	}
	side.Say("filled in %.1f s", fill.took.Seconds())
	return b, c, stop, nil
}

func (o *collectorOptions) measure(side Side) (turns []metered, heapBytes float64, err error) {
	b, c, stop, err := o.startFilled(side, o.keys, collectorKey)
	if err != nil {
		return nil, 0, err
	}
	defer stop()
	sent := 0
	send := func(count int) counted {
		sent += count
		return c.send(count, goClients, func(ctx context.Context, client *clientv3.Client, n int) error {
			// A prime stride spreads the puts over the whole index.
			return failure(client.Put(ctx, collectorKey((sent-n)*1_000_003%o.keys), randomValue(n, collectorPutBytes)))
		})
	}
	if err := send(o.warmPuts).firstError; err != nil {
		return nil, 0, fmt.Errorf("the warm-up: %w", err)
	}
	for range o.rounds {
		m, err := b.meterThreads(o.profileFile("collector", 1), func() counted { return send(o.puts) })
		if err != nil {
			return nil, 0, err
		}
		side.Say("%s", m)
		turns = append(turns, m)
	}
	if !isEtcd(side) {
		heapBytes, err = liveHeapBytes(b.leader().PID())
	}
	return turns, heapBytes, err
}

// liveHeapBytes causes a full collection, which resizes the heap. So it must follow the measurements.
func liveHeapBytes(pid int) (bytes float64, err error) {
	out, err := jcmd(pid, "GC.class_histogram")
	if err == nil {
		_, sums, _ := strings.Cut(string(out), "\nTotal")
		_, err = fmt.Sscan(sums, new(int), &bytes)
	}
	if err != nil {
		return 0, fmt.Errorf("cannot read the live heap: %w: %.200s", err, out)
	}
	return bytes, nil
}

func (m metered) microsWithoutCompilers() float64 { return m.cpuMicros() - m.compilerMicros() }

// collectorPercent covers all rounds, because a median could miss the marking. It leaves out the
// compilers, whose time would make the share look smaller.
func collectorPercent(turns []metered) float64 {
	return 100 * total(turns, metered.collectorMicros) / total(turns, metered.microsWithoutCompilers)
}

func (o *collectorOptions) summary(all bySide[metered], heapBytes map[string]float64, sides []Side) *summary {
	s := newSummary("", sides)
	ofJVM := func(label string, value func(side string) float64) {
		s.row(label, func(side string) string {
			if side == theirs {
				return ""
			}
			return figure(value(side))
		}, noRatio)
	}
	all.addMedian(s, "CPU per put without the compilers, µs", metered.microsWithoutCompilers)
	ofJVM("the collector's share of that in all rounds, %", func(side string) float64 { return collectorPercent(all[side]) })
	all.addMedian(s, "put p99, ms", metered.p99Millis)
	all.addSum(s, "failed puts", func(m metered) int { return m.failed })
	ofJVM("live heap per key at the end, bytes", func(side string) float64 { return heapBytes[side] / float64(o.keys) })
	all.addMedian(s, "anonymous memory, MiB", func(m metered) float64 { return float64(m.usage.Anonymous) / mib })
	return s
}
