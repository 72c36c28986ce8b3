package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"runtime/debug"
	"slices"
	"strconv"
	"strings"
	"time"

	"dev.etcdj/bench/corpus"
	"dev.etcdj/bench/replay"
)

// replayOptions are the command line of the Kubernetes replay.
type replayOptions struct {
	setup
	replayExtras
	nodes                    []int
	pods, events, apiServers int
	tls, fat                 bool
	form, values             string
	compactions              int
	capacitySteps, nice      int
	memberFlags              []string
	config                   replay.Config // without size and endpoints
}

// replayExtras are the flags that only the command replay has.
type replayExtras struct {
	counts, kill, oneCluster bool
	step, etcdWarmup         float64 // seconds
}

func (e *replayExtras) addFlags(flags *flag.FlagSet) {
	flags.BoolVar(&e.counts, "counts", false, "count system calls, syncs and packets between members; needs perf and ss, and costs the servers a little CPU")
	flags.BoolVar(&e.kill, "kill", false, "kill all members at the end, and measure the time until each acknowledges a put")
	flags.BoolVar(&e.oneCluster, "one-cluster", false, "play all rounds of a side on one cluster, which is warmed once")
	flags.Float64Var(&e.step, "step", 5, "`seconds` measured in each step of --capacity")
	flags.Float64Var(&e.etcdWarmup, "etcd-warmup", 0, "`seconds` of warm-up for etcd, which has no compiler to wait for (default: as --warmup)")
}

func inDuration(seconds float64) time.Duration { return time.Duration(seconds * float64(time.Second)) }

// ownFlags adds the flags that only one command has.
type ownFlags func(*flag.FlagSet)

// parseReplay parses the defaults of a command and then its arguments. ownFlags may be nil.
func parseReplay(command, defaults string, args []string, ownFlags ownFlags) (*replayOptions, error) {
	o := &replayOptions{setup: setup{rounds: 1, warmup: 10 * time.Second, seconds: time.Minute, section: "replay"}}
	flags := flag.NewFlagSet("testing/bench/run "+command, flag.ExitOnError)
	finish := o.register(flags)
	nodes := flags.String("nodes", "5000", "cluster sizes, which set the rates and the amount of data, e.g. 5000,30000")
	flags.IntVar(&o.pods, "pods", 0, "pods stored, at unchanged rates (default: as the size says)")
	flags.IntVar(&o.events, "events", -1, "events stored; -1 for those of an hour, in proportion to --pods")
	flags.IntVar(&o.apiServers, "api-servers", 0, "API servers, at least 2 (default: as the size says)")
	flags.BoolVar(&o.tls, "tls", false, "mutual TLS for clients and between members")
	flags.BoolVar(&o.fat, "fat", false, "pods and nodes of 50 KB instead of 10 KB")
	flags.StringVar(&o.form, "form", "1.38", "how the API servers use the store: 1.38, or prev-kv for watches with prev_kv and GETs that read the store")
	flags.StringVar(&o.values, "values", "plain", "what the API servers do to values: plain (a tenth is encrypted), compressed or encrypted")
	flags.IntVar(&o.capacitySteps, "capacity", 0, "on the warm cluster, raise the rates from --nodes by a quarter until they are not carried, in at most this many `steps`")
	flags.IntVar(&o.nice, "nice", 0, "how far the members' CPU priority is below the generator's, from 0 to 19")
	flags.BoolVar(&o.config.Restart, "restart", true, "one API server starts again during the run, and lists everything")
	flags.Int64Var(&o.config.PageSize, "page-size", 10_000, "keys per page of a list")
	flags.IntVar(&o.compactions, "compactions", 3, "compactions during the measured seconds, at equal intervals, which the warm-up has too")
	behind := flags.Float64("behind", 0, "one more watch of pods, with prev_kv, begins this many `seconds` in the past")
	drain := flags.Float64("drain", 30, "`seconds` after the load that a list may take, and then the watches")
	memberFlags := flags.String("member-flags", "", "further flags for the members of each side; {cluster} becomes a new name for each cluster")
	if ownFlags != nil {
		ownFlags(flags)
	}
	flags.Parse(strings.Fields(defaults))
	flags.Visit(func(f *flag.Flag) { f.DefValue = f.Value.String() })
	flags.Parse(args)

	var err error
	if o.nodes, err = numbers("nodes", *nodes, 10, 1_000_000); err != nil {
		return nil, err
	}
	if err := finish(); err != nil {
		return nil, err
	}
	c := &o.config
	c.Warmup, c.Duration = o.warmup, o.seconds
	c.Behind, c.Drain = inDuration(*behind), inDuration(*drain)
	if o.compactions > 0 {
		// Rounded up, so that no further compaction is due just before the end.
		c.CompactEvery = o.seconds/time.Duration(o.compactions) + 1
	}
	switch {
	case o.pods < 0 || o.events < -1 || o.capacitySteps < 0 || o.compactions < 0 || c.Behind < 0 || c.Drain <= 0 || c.PageSize < 1:
		return nil, errors.New("--pods, --events, --capacity, --compactions and --behind must not be negative; --drain and --page-size must be positive")
	case o.form != "1.38" && o.form != "prev-kv":
		return nil, fmt.Errorf("--form: %q is neither 1.38 nor prev-kv", o.form)
	case !slices.Contains([]string{"plain", "compressed", "encrypted"}, o.values):
		return nil, fmt.Errorf("--values: %q is not plain, compressed or encrypted", o.values)
	case o.nice < 0 || o.nice > 19:
		return nil, errors.New("--nice must be from 0 to 19")
	case o.apiServers < 0 || o.apiServers == 1:
		return nil, errors.New("--api-servers must be at least 2: one keeps watching while another starts")
	case c.Behind >= c.Warmup+c.Duration:
		return nil, errors.New("--behind must be shorter than --warmup and --seconds together")
	case o.compactions > 0 && c.Behind > min(c.CompactEvery, c.Duration/2):
		return nil, errors.New("--behind is too long for the interval of the compactions: add --compactions 0, or raise --seconds")
	}
	// kubeadm sets the same interval.
	o.memberFlags = append(strings.Fields(*memberFlags), "--watch-progress-notify-interval", "5s")
	// The generator shares the cores with the servers, so it spends memory to collect less often.
	debug.SetGCPercent(400)
	debug.SetMemoryLimit(4 << 30)
	return o, o.chooseVariant()
}

func (o *replayOptions) chooseVariant() (err error) {
	c := &o.config
	if c.Corpus, err = corpus.Load(); err != nil {
		return err
	}
	if o.fat {
		c.Corpus = c.Corpus.Fat()
	}
	c.Form = replay.Kubernetes138
	switch o.values {
	case "compressed":
		c.Corpus = c.Corpus.Compressed()
	case "encrypted":
		c.Corpus, c.Form = c.Corpus.Encrypted(), replay.Kubernetes138Encrypted
	}
	if o.form == "prev-kv" {
		c.Form = replay.PrevKV
	}
	return nil
}

func (o *replayOptions) size(nodes int) replay.Size {
	size := replay.SizeOf(nodes)
	if o.pods > 0 {
		size = size.WithPods(o.pods)
	}
	if o.events >= 0 {
		size.Events = o.events
	}
	if o.apiServers > 0 {
		size.APIServers = o.apiServers
	}
	return size
}

// played is one run of the replay on one side, with what the processes used after the warm-up.
type played struct {
	*replay.Result
	servers      Usage
	generatorCPU time.Duration
	diskBytes    int64         // of all members, at the end
	counts       kernelCounts  // with --counts
	capacity     capacity      // with --capacity
	servesAgain  time.Duration // with --kill
	measuring    error
}

func replayCommand(args []string) error {
	var extras replayExtras
	o, err := parseReplay("replay", "", args, extras.addFlags)
	if err != nil {
		return err
	}
	if extras.step <= 0 || extras.etcdWarmup < 0 {
		return errors.New("--step must be positive, and --etcd-warmup must not be negative")
	}
	o.replayExtras = extras
	clusters := o.rounds
	if o.oneCluster {
		if clusters = 1; o.config.Restart || o.config.Behind > 0 {
			return errors.New("--one-cluster needs --restart=false, and does not support --behind")
		}
	}
	var tables strings.Builder
	var heading []string
	var headlines []comparison
	for _, members := range o.members {
		for _, nodes := range o.nodes {
			runs := map[string][]played{}
			for cluster := range clusters {
				for _, side := range o.sidesOf(cluster) {
					p, err := o.play(side, members, nodes, o.rounds/clusters)
					if err != nil {
						return err
					}
					runs[side.Name] = append(runs[side.Name], p...)
				}
			}
			o.report(os.Stdout, members, nodes, runs, false)
			o.report(&tables, members, nodes, runs, true)
			if headlines == nil {
				heading, headlines = o.headlines(members, nodes, runs)
			}
		}
	}
	return o.publish(tables.String(), heading, headlines)
}

// startCluster starts the members, and returns the replay's configuration for them. Call stop at the end.
func (o *replayOptions) startCluster(side Side, members, nodes int) (b *Bench, config replay.Config, stop func(), err error) {
	config = o.config
	config.Size = o.size(nodes)
	side.Secure, side.Flags, side.Quota = o.tls, nil, 64<<30
	cluster := time.Now().Format("20060102-150405.000") // a backup URL serves one cluster only
	for _, flag := range o.memberFlags {
		side.Flags = append(side.Flags, strings.ReplaceAll(flag, "{cluster}", cluster))
	}
	// The generator stands for API servers that have CPUs of their own. The kernel shares CPU time by
	// thread, so at equal priority busy members would keep it from reading its watches.
	side.Command = slices.Concat([]string{"nice", "-n", strconv.Itoa(o.nice)}, side.Command)
	pki := o.dataDir() + "-pki"
	if o.tls {
		if side.PKI, err = newCertificate(pki); err != nil {
			return nil, config, nil, err
		}
		config.TLS = side.PKI.Client
	}
	if b, err = o.newBench(side, members); err != nil {
		os.RemoveAll(pki)
		return nil, config, nil, err
	}
	for _, m := range b.Cluster.Members {
		url := m.ClientURL
		if o.tls {
			url = m.SecureURL
		}
		config.Endpoints = append(config.Endpoints, url)
	}
	return b, config, func() {
		b.Cluster.Stop()
		os.RemoveAll(pki)
	}, nil
}

// play runs so many rounds of the replay on a new cluster. The searches for the capacity and the kills
// follow the last round, so that they disturb none.
func (o *replayOptions) play(side Side, members, nodes, rounds int) ([]played, error) {
	b, config, stop, err := o.startCluster(side, members, nodes)
	if err != nil {
		return nil, err
	}
	defer stop()
	if o.profile != "" {
		b.Profile = filepath.Join(o.profile, fmt.Sprintf("replay-%d-%d", nodes, members))
	}
	if side.Name == theirs && o.etcdWarmup > 0 {
		config.Warmup = inDuration(o.etcdWarmup)
	}
	runs := make([]played, rounds)
	config.Measure = o.measure(b, &runs[0])
	config.Then = func(result *replay.Result, plane *replay.ControlPlane) (err error) {
		for i := range runs {
			p := &runs[i]
			if i > 0 {
				round := replay.Round{Rates: config.Size, Warmup: lead, Duration: o.seconds, CompactEvery: config.CompactEvery, Measure: o.measure(b, p)}
				result, err = plane.Play(context.Background(), round)
			}
			if err = errors.Join(err, p.measuring); err != nil {
				return err
			}
			p.Result = result
			p.log(side, members, nodes)
		}
		s := &stage{replayOptions: o, bench: b, plane: plane}
		for i := 0; i < rounds && o.capacitySteps > 0 && err == nil; i++ {
			runs[i].capacity, err = s.findCapacity(nodes, inDuration(o.step))
		}
		return err
	}
	fmt.Fprintf(os.Stderr, "%s %s: filling the store for %s\n", time.Now().Format(time.TimeOnly), side.Name, o.title(members, nodes))
	_, err = replay.Run(context.Background(), config)
	err = errors.Join(b.Cluster.exited(), err)
	for i := 0; i < rounds && o.kill && err == nil; i++ {
		runs[i].servesAgain, err = b.Cluster.killAll(config)
	}
	if err != nil {
		return nil, fmt.Errorf("%s, %d nodes: %w", side.Name, nodes, err)
	}
	return runs, nil
}

// measure returns the Measure function of a round, which records in p what the processes use.
func (o *replayOptions) measure(b *Bench, p *played) func() func() {
	return func() func() {
		stopCounts := func() (kernelCounts, error) { return kernelCounts{}, nil }
		if o.counts {
			if stopCounts, p.measuring = b.Cluster.startCounts(); p.measuring != nil {
				return func() {}
			}
		}
		servers, err1 := b.Cluster.Usage()
		generator, err2 := processUsage(os.Getpid())
		// Last, because the writes count from now on, and attaching the profiler takes a while.
		profile, err3 := b.startProfile()
		return func() {
			serversAfter, err4 := b.Cluster.Usage()
			generatorAfter, err5 := processUsage(os.Getpid())
			p.servers, p.generatorCPU = serversAfter.Minus(servers), generatorAfter.CPU-generator.CPU
			var err6, err7 error
			p.counts, err6 = stopCounts()
			p.diskBytes, err7 = allocated(b.Cluster.Dir)
			p.measuring = errors.Join(err1, err2, err3, err4, err5, err6, err7, profile.stop())
		}
	}
}

// deliveryFlags make a run of under a minute that a slow machine passes too. Later flags override them.
const deliveryFlags = "--only us --members 3 --tls --nodes 500 --pods 3000 --events 2000 --page-size 1000 " +
	"--warmup 5 --seconds 30 --compactions 2 --behind 5 --drain 60"

// deliveryCommand checks that every event arrives. It does not judge speed.
func deliveryCommand(args []string) error {
	o, err := parseReplay("delivery", deliveryFlags, args, nil)
	if err != nil {
		return err
	}
	// With a connection per idle kind, new members would spend much of the run on 900 TLS handshakes.
	o.config.IdleClients = 4
	var checks []replay.Check
	for _, side := range o.sides {
		runs, err := o.play(side, o.members[0], o.nodes[0], 1)
		if err != nil {
			checks = append(checks, replay.Check{Name: "the replay runs", Problem: err.Error()})
			continue
		}
		o.report(os.Stderr, o.members[0], o.nodes[0], map[string][]played{side.Name: runs}, false)
		checks = append(checks, runs[0].DeliveryChecks()...)
	}
	return conclude(checks)
}
