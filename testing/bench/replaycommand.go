package main

import (
	"cmp"
	"errors"
	"flag"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"

	"dev.etcdj/testing/kit/replay"
	"dev.etcdj/testing/kit/replay/corpus"
	"dev.etcdj/testing/kit/verdict"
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
	counts, kill, restartMember bool
	restartsSection             string
	repeats, warmupNodes        int
	step, etcdWarmup, window    float64 // seconds
}

func (e *replayExtras) addFlags(flags *flag.FlagSet) {
	flags.BoolVar(&e.counts, "counts", false, "count system calls, syncs and packets between members; needs perf and ss, and costs the servers a little CPU")
	flags.BoolVar(&e.kill, "kill", false, "kill all members at the end, and measure the time until each acknowledges a put, and the load after that")
	flags.BoolVar(&e.restartMember, "restart-member", false, "restart one follower under the load, beside the warm members")
	flags.StringVar(&e.restartsSection, "restarts-section", "restarts", "`name` of the page's section for --restart-member and --kill")
	flags.IntVar(&e.repeats, "repeats", 0, "`rounds` of --restart, --behind, --capacity, --restart-member and --kill (default: --rounds, and at most 3)")
	flags.Float64Var(&e.window, "window", 0, "`seconds` measured in a turn of --restart, --behind, --restart-member or --kill (default: --seconds, and at least 30)")
	flags.Float64Var(&e.step, "step", 5, "`seconds` measured in each step of --capacity")
	flags.IntVar(&e.warmupNodes, "warmup-nodes", 0, "the warm-up has the rates of this many `nodes`, which may overload the members (default: as --nodes)")
	flags.Float64Var(&e.etcdWarmup, "etcd-warmup", 0, "`seconds` of warm-up for etcd, which has no compiler to wait for (default: as --warmup)")
}

// startWindow is the length of a turn in which a member or an API server starts.
func (o *replayOptions) startWindow() time.Duration {
	return cmp.Or(inDuration(o.window), max(o.seconds, 30*time.Second))
}

func inDuration(seconds float64) time.Duration { return time.Duration(seconds * float64(time.Second)) }

// ownFlags adds the flags that only one command has.
type ownFlags func(*flag.FlagSet)

// parseReplay parses the defaults of a command and then its arguments. ownFlags may be nil.
func parseReplay(command, defaults string, args []string, ownFlags ownFlags) (*replayOptions, error) {
	o := &replayOptions{setup: setup{rounds: 1, warmup: 10 * time.Second, seconds: time.Minute, section: "replay"}}
	o.paired = command == "replay" || command == "cold"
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
	flags.IntVar(&o.compactions, "compactions", 3, "compactions during the measured seconds of a round, at equal intervals, which the warm-up has too")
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
	c.Behind, c.Drain = inDuration(*behind), inDuration(*drain)
	c.CompactEvery = o.roundOf(0, o.seconds).CompactEvery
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
	}
	o.memberFlags = strings.Fields(*memberFlags)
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

// checkBehind refuses a late watch that does not fit into the round.
func checkBehind(round replay.Round) error {
	switch {
	case round.Behind >= round.Warmup+round.Duration:
		return errors.New("--behind is longer than the load: raise --window")
	case round.CompactEvery > 0 && round.Behind > min(round.CompactEvery, round.Duration/2):
		return errors.New("--behind is too long for the interval of the compactions: add --compactions 0, or raise --window")
	}
	return nil
}

func replayCommand(args []string) error {
	var extras replayExtras
	o, err := parseReplay("replay", fmt.Sprintf("--rounds %d --seconds %g --compactions 1", pairedRounds, turnLength.Seconds()), args, extras.addFlags)
	if err != nil {
		return err
	}
	o.replayExtras = extras
	switch {
	case o.step <= 0 || o.etcdWarmup < 0 || o.window < 0 || o.repeats < 0 || o.warmupNodes < 0:
		return errors.New("--step must be positive; --etcd-warmup, --warmup-nodes, --window and --repeats must not be negative")
	case o.restartMember && slices.Min(o.members) < 3:
		return errors.New("--restart-member needs at least three members: add --members 3")
	}
	if err := checkBehind(o.catchUpRound(lead, o.startWindow())); err != nil {
		return err
	}
	if o.page != "" && (o.restartMember || o.kill) {
		if err := checkSection(o.page, o.restartsSection); err != nil {
			return err
		}
	}
	return o.compareSizes((*replayOptions).playTurns)
}

// compareSizes plays and reports each size. play gets options with one number of members and of nodes.
func (o *replayOptions) compareSizes(play func(*replayOptions) (replayResults, error)) error {
	var tables, restarts strings.Builder
	var heading []string
	var headlines []comparison
	var outcome error
	for _, members := range o.members {
		for _, nodes := range o.nodes {
			one := *o
			one.members, one.nodes = []int{members}, []int{nodes}
			results, err := play(&one)
			// The parts before a failure may have taken an hour.
			if results.first() != nil {
				one.report(os.Stdout, results)
			}
			if err != nil {
				return err
			}
			tables.WriteString(one.loadPage(results))
			if o.restartMember || o.kill {
				restarts.WriteString(one.restartsPage(results))
			}
			if _, failed := results.control(); failed {
				outcome = verdict.ErrReported
			}
			if headlines == nil {
				heading, headlines = one.headlines(results)
			}
		}
	}
	err := o.publish(tables.String(), heading, headlines)
	if err == nil && restarts.Len() > 0 {
		err = o.publishPart(o.restartsSection, o.repeatRounds(), restarts.String())
	}
	return cmp.Or(err, outcome)
}
