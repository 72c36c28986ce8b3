// Bench compares real etcd and etcd-j: it starts both with the same flags on the same disk, drives them
// in turns with the same load, and prints what clients saw and what the servers used up.
//
// Read main, sides and paired first. For the Kubernetes replay go on with replaycommand, replayturns,
// starts and the package replay. For the other cases: cases, caseturns, bench, load, h2, servers, usage,
// report, page.
package main

import (
	"cmp"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"time"

	"dev.etcdj/testing/bench/neighbour"
	"dev.etcdj/testing/kit/launch"
	"dev.etcdj/testing/kit/verdict"
)

const (
	theirs   = "etcd"
	us       = "etcd-j"
	baseline = "baseline" // another build of etcd-j, or the same with other flags
	control  = "control"  // a second cluster of etcd
)

type (
	Side    = launch.Side
	Cluster = launch.Cluster
	Member  = launch.Member
)

func isEtcd(s Side) bool { return s.Name == theirs || s.Name == control }

// options are the command line of the cases.
type options struct {
	setup
	cases       []Case
	failovers   int
	storeMB     int
	markdown    string
	roundsGiven bool
}

func (o *options) roundsOf(c Case) int {
	switch {
	case o.roundsGiven:
		return o.rounds
	case c.Fresh:
		return startRounds
	default:
		return cmp.Or(c.Rounds, pairedRounds)
	}
}

func main() { verdict.Exit(run(os.Args[1:])) }

func run(args []string) error {
	if len(args) > 0 {
		switch args[0] {
		case "replay":
			return replayCommand(args[1:])
		case "cold":
			return coldCommand(args[1:])
		case "neighbours":
			return neighboursCommand(args[1:])
		case neighbour.Command:
			return neighbour.Main(os.Stdin, os.Stdout)
		case "rolling":
			return rollingCommand(args[1:])
		case "reads":
			return readsCommand(args[1:])
		case "distance":
			return distanceCommand(args[1:])
		case "replicas":
			return replicasCommand(args[1:])
		case "link":
			return linkCommand(args[1:])
		case "audit":
			return auditCommand(args[1:])
		case "loads":
			return loadsCommand(args[1:])
		case "puts":
			return putsCommand(args[1:])
		case "collector":
			return collectorCommand(args[1:])
		case "index":
			return indexCommand(args[1:])
		case "large":
			return largeCommand(args[1:])
		case "corpus":
			return corpusCommand(args[1:])
		}
	}
	o, err := parse()
	if err != nil {
		return err
	}
	return compare(o)
}

const usage = `usage: testing/bench/run replay [flags]       the load of a Kubernetes control plane
       testing/bench/run cold [flags]         compares the replay's first 30 s on new clusters
       testing/bench/run neighbours [flags]   the replay beside clients that overload the member
       testing/bench/run rolling [flags]      checks that a rolling restart with TLS loses no lease, also under a CPU quota
       testing/bench/run reads [flags]        round trips of linearizable reads, and failover with lease reads
       testing/bench/run distance [flags]     large puts, a snapshot, a new member and defragmentation, with distant members
       testing/bench/run replicas [flags]     what a distant or stopped replica costs the voters, and what it saves the leader
       testing/bench/run link [flags]         the link between two sites, for the test of the manual's page on sites
       testing/bench/run audit [flags]        writes, watches and renews until SIGTERM, and reports what was lost
       testing/bench/run loads [flags]        the seven loads of etcd's performance page, on fresh and on warm members
       testing/bench/run puts [flags]         the rate of small puts that warm members sustain on 100,000 keys
       testing/bench/run collector [flags]    the garbage collector's share of the CPU time, with millions of keys
       testing/bench/run index [flags]        the memory of a member with two million keys like Kubernetes'
       testing/bench/run large [flags]        the replay and maintenance on a store of many gigabytes
       testing/bench/run corpus [flags]       records the replay's values from a kube-apiserver
       testing/bench/run [flags]              the cases below

Each command lists its flags with --help. testing/robustness/checks/run has the suites that check correctness.
`

func parse() (o options, err error) {
	var list []string
	for _, c := range cases {
		list = append(list, fmt.Sprintf("  %-16s %s", c.Name, c.About))
	}
	flag.Usage = func() {
		fmt.Fprintf(os.Stderr, "%s\ncases:\n%s\n\nflags:\n", usage, strings.Join(list, "\n"))
		flag.PrintDefaults()
	}
	names := flag.String("cases", "put1,put100,get,sget,txn,keepalive", "which cases, or `all`")
	o.setup = setup{paired: true, rounds: pairedRounds, warmup: 10 * time.Second, seconds: turnLength}
	finish := o.register(flag.CommandLine)
	flag.Lookup("rounds").Usage += fmt.Sprintf("; without this flag, failover has %d rounds and cases on new clusters have %d", failoverRounds, startRounds)
	flag.IntVar(&o.failovers, "failovers", 1, "how often the leader fails in each way, in each round of the case failover")
	flag.IntVar(&o.storeMB, "store-mb", 2000, "megabytes of values in the cases defrag and uncached")
	flag.StringVar(&o.markdown, "markdown", "", "`file` to write all figures to as Markdown")
	flag.Parse()

	for name := range strings.SplitSeq(*names, ",") {
		if name == "all" {
			o.cases = append(o.cases, cases...)
			continue
		}
		c, err := caseNamed(name)
		if err != nil {
			return o, err
		}
		o.cases = append(o.cases, c)
	}
	if o.failovers < 1 || o.storeMB < 1 {
		return o, errors.New("--failovers and --store-mb must be positive")
	}
	flag.Visit(func(f *flag.Flag) { o.roundsGiven = o.roundsGiven || f.Name == "rounds" })
	var counts []int
	for _, c := range o.cases {
		counts = append(counts, o.roundsOf(c))
		if o.page != "" && o.roundsOf(c)*o.failovers < c.Rounds {
			return o, fmt.Errorf("--page needs %d repetitions of the case %s", c.Rounds, c.Name)
		}
	}
	o.rounds, o.moreRounds = slices.Min(counts), slices.Min(counts) < slices.Max(counts)
	err = finish()
	return o, err
}

func compare(o options) error {
	var reports, tables strings.Builder
	var headlines []comparison
	var outcome error
	for _, members := range o.members {
		before := loadAverage()
		rows, err := measure(o, members)
		if err != nil {
			return err
		}
		tables.WriteString(casesPage(rows, o.sides))
		notes, controlFailed := o.notes(rows)
		if controlFailed {
			tables.WriteString(notes)
			outcome = verdict.ErrReported
		}
		for _, row := range rows {
			headlines = append(headlines, row.headlines(o.sides)...)
		}
		for _, markdown := range []bool{false, true} {
			var w io.Writer = os.Stdout
			if markdown {
				w = &reports
			}
			fmt.Fprintf(w, "%d member(s), turns of %v after %v of warm-up; %s; load average %s before, %s after\n\n",
				members, o.seconds, o.warmup, machine(), before, loadAverage())
			Report(w, rows, o.sides, markdown)
			ratioTable(w, rows, o.sides, markdown)
			fmt.Fprint(w, notes)
		}
	}
	if err := o.publish(tables.String(), []string{"etcd-j and etcd", "Shorter bars are better."}, headlines); err != nil || o.markdown == "" {
		return cmp.Or(err, outcome)
	}
	head := fmt.Sprintf("`testing/bench/run %s`, %s\n\n", strings.Join(os.Args[1:], " "), time.Now().Format(time.DateOnly))
	return cmp.Or(os.WriteFile(o.markdown, []byte(head+reports.String()), 0o644), outcome)
}

// notes says how far the figures can be trusted.
func (o *options) notes(rows []*Row) (notes string, controlFailed bool) {
	for _, row := range rows {
		if repeats := o.roundsOf(row.Case) * o.failovers; repeats < row.Case.Rounds {
			notes += fmt.Sprintf("The case %s needs %d repetitions for a comparison, and had %d.\n\n", row.Case.Name, row.Case.Rounds, repeats)
		}
		if row.hasOps() {
			text, failed := controlVerdict(row.samples(), "CPU per operation of "+row.Case.Name, Sample.microsPerOp)
			notes, controlFailed = notes+text, controlFailed || failed
		}
	}
	return notes, controlFailed
}

func (o *setup) newBench(side Side, members int) (*Bench, error) {
	cluster, err := launch.StartCluster(side, members, o.basePort, o.dataDir(side))
	if err != nil {
		return nil, err
	}
	b, err := o.benchOn(cluster)
	if err != nil {
		cluster.Stop()
	}
	return b, err
}

func (o *setup) benchOn(cluster *Cluster) (*Bench, error) {
	cluster.Keep = o.keep
	endpoints, err := cluster.Endpoints()
	if err != nil {
		return nil, err
	}
	return &Bench{Cluster: cluster, Endpoints: endpoints, Warmup: o.warmup, Seconds: o.seconds, filled: map[string]bool{}}, nil
}

func loadAverage() string {
	text, err := os.ReadFile("/proc/loadavg")
	if err != nil {
		return "unknown"
	}
	return strings.Fields(string(text))[0]
}

// machine names processor, cores and memory.
func machine() string {
	model := "unknown processor"
	if text, err := os.ReadFile("/proc/cpuinfo"); err == nil {
		cores := strings.Count(string(text), "processor\t")
		for line := range strings.Lines(string(text)) {
			if rest, ok := strings.CutPrefix(line, "model name\t: "); ok {
				model = fmt.Sprintf("%d cores of %s", cores, strings.TrimSpace(rest))
				break
			}
		}
	}
	return fmt.Sprintf("%s, %d GiB", model, launch.StatusField("/proc/meminfo", "MemTotal:")>>20)
}
