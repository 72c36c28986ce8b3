package main

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"time"

	"dev.etcdj/testing/kit/launch"
	"dev.etcdj/testing/kit/verdict"
	clientv3 "go.etcd.io/etcd/client/v3"
)

const (
	indexPutsPerSecond = 500
	// indexMaxRatio is the most anonymous memory that etcd-j may need, as a part of etcd's.
	indexMaxRatio = 0.5
)

type indexOptions struct {
	setup
	keys, puts int
}

// indexTurn is what one new member has needed.
type indexTurn struct {
	counted
	loadedMiB, peakMiB float64 // anonymous memory
	indexMiB           float64 // 0 for etcd
}

func (t indexTurn) peak() float64 { return t.peakMiB }

// indexCommand compares the memory of members whose key index is most of it.
func indexCommand(args []string) error {
	o := &indexOptions{setup: setup{paired: true, rounds: startRounds, section: "index"}}
	flags, finish := o.someFlags("index", "only baseline release try-flags try-java-options rounds page section")
	flags.IntVar(&o.keys, "keys", 2_000_000, "keys in the store")
	flags.IntVar(&o.puts, "puts", 60*indexPutsPerSecond, fmt.Sprintf("puts of each round, of which %d are sent in a second", indexPutsPerSecond))
	if err := errors.Join(flags.Parse(args), finish()); err != nil {
		return err
	}
	if min(o.keys, o.puts) < 1 {
		return errors.New("--keys and --puts must be positive")
	}
	all, err := alternate(&o.setup, o.rounds, func(side Side, _ int) (indexTurn, error) { return o.play(side) })
	if err != nil {
		return err
	}
	title := fmt.Sprintf("One member is loaded with %s generated keys like Kubernetes', and then takes %s puts of 10 KB:\n\n", grouped(o.keys), grouped(o.puts))
	fmt.Print(title, indexSummary(all, o.sides).text())
	if err := o.publish(title+indexSummary(all, pageSides(o.sides)).markdown(), nil, nil); err != nil || all[us] == nil {
		return err
	}
	var failed failures
	for _, turn := range all[us] {
		failed.merge(turn.failures)
	}
	checks := verdict.About(us, failed.check())
	if r := all.ratios(usToEtcd, indexTurn.peak); len(r) > 0 {
		checks = append(checks, verdict.Must("etcd-j needs at most half of etcd's anonymous memory under the puts", median(r) <= indexMaxRatio, "it needs %s", r))
	}
	return verdict.Conclude(checks)
}

func (o *indexOptions) play(side Side) (t indexTurn, err error) {
	b, c, stop, err := o.startFilled(side, o.keys, kubernetesKey)
	if err != nil {
		return t, err
	}
	defer stop()
	member := b.Cluster.Members[0]
	anonymous := func() uint64 {
		return launch.StatusField(fmt.Sprintf("/proc/%d/status", member.PID()), "RssAnon:") << 10
	}
	t.loadedMiB = float64(anonymous()) / mib
	peak, began := launch.WatchPeak(anonymous), time.Now()
	t.counted = c.send(o.puts, goClients, func(ctx context.Context, client *clientv3.Client, n int) error {
		time.Sleep(time.Until(began.Add(time.Duration(n) * time.Second / indexPutsPerSecond)))
		return failure(client.Put(ctx, kubernetesKey(n%o.keys), randomValue(n, collectorPutBytes)))
	})
	t.peakMiB = float64(peak()) / mib
	indexBytes, err := launch.SumMetrics(member.ClientURL, "etcdj_mvcc_index_bytes ")
	t.indexMiB = float64(indexBytes) / mib
	side.Say("%s MiB after the load, at most %s MiB under the puts", figure(t.loadedMiB), figure(t.peakMiB))
	return t, errors.Join(b.Cluster.Exited(), err)
}

func indexSummary(all bySide[indexTurn], sides []Side) *summary {
	s := newSummary("", sides)
	all.addMedian(s, "anonymous memory after the load, MiB", func(t indexTurn) float64 { return t.loadedMiB })
	all.addMedian(s, "most anonymous memory under the puts, MiB", indexTurn.peak)
	s.row("`etcdj_mvcc_index_bytes` at the end, MiB", func(side string) string {
		if side == theirs {
			return ""
		}
		return figure(medianOf(all[side], func(t indexTurn) float64 { return t.indexMiB }))
	}, noRatio)
	all.addRate(s, "puts per second", func(t indexTurn) float64 { return float64(t.requests-t.failed) / t.took.Seconds() })
	all.addSum(s, "failed puts", func(t indexTurn) int { return t.failed })
	return s
}

// A key's resource is drawn from this list, so pods and events are the most frequent.
var indexResources = []string{"pods", "pods", "pods", "events", "events", "events", "replicasets", "configmaps", "secrets", "endpointslices"}

var indexWords = []string{"api", "auth", "billing", "cache", "catalog", "checkout", "frontend", "gateway", "ingest", "metrics",
	"notifier", "orders", "payments", "scheduler", "search", "worker"}

// kubernetesKey returns a key such as /registry/pods/billing-search-x7k2p/orders-gateway-b8fz2-7d9c5bq6wz-m4t8r. Consecutive
// numbers are far apart in the index. There are 2,000 namespaces with 50 workloads each, so of two million keys
// only a few share more than a resource and a namespace.
func kubernetesKey(n int) string {
	random := rand.New(rand.NewPCG(uint64(n), 0))
	namespace := random.Uint64N(2000)
	return fmt.Sprintf("/registry/%s/%s/%s-%s-%s", indexResources[random.IntN(len(indexResources))],
		generatedName(namespace, 0), generatedName(namespace, 1+random.Uint64N(50)), nameSuffix(random, 10), nameSuffix(random, 5))
}

// generatedName is always the same for the same two numbers.
func generatedName(namespace, workload uint64) string {
	random := rand.New(rand.NewPCG(namespace, 1+workload))
	return indexWords[random.IntN(len(indexWords))] + "-" + indexWords[random.IntN(len(indexWords))] + "-" + nameSuffix(random, 5)
}

// nameSuffix has the characters that Kubernetes uses for generated names.
func nameSuffix(random *rand.Rand, length int) string {
	const alphabet = "bcdfghjklmnpqrstvwxz2456789"
	suffix := make([]byte, length)
	for i := range suffix {
		suffix[i] = alphabet[random.IntN(len(alphabet))]
	}
	return string(suffix)
}
