// Bench compares real etcd and etcd-j: it starts one after the other with the same flags in the same
// folder, drives both with the same load, and prints what clients saw and what the servers used up.
//
// For the Kubernetes replay read replaycommand and the package replay. For the other cases read in
// this order: main, sides, cases, bench, load, h2, servers, usage, report, page.
package main

import (
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	"dev.etcdj/bench/neighbour"
)

const (
	theirs   = "etcd"
	us       = "etcd-j"
	baseline = "baseline" // another build of etcd-j
)

// options are the command line of the cases.
type options struct {
	setup
	cases     []Case
	failovers int
	storeMB   int
	markdown  string
}

// errReported makes the program exit with status 1 without a further message.
var errReported = errors.New("the failure is already reported")

func main() {
	if err := run(os.Args[1:]); err != nil {
		if !errors.Is(err, errReported) {
			fmt.Fprintln(os.Stderr, err)
		}
		os.Exit(1)
	}
}

func run(args []string) error {
	if len(args) > 0 {
		switch args[0] {
		case "replay":
			return replayCommand(args[1:])
		case "delivery":
			return deliveryCommand(args[1:])
		case "neighbours":
			return neighboursCommand(args[1:])
		case neighbour.Command:
			return neighbour.Main(os.Stdin, os.Stdout)
		case "overload":
			return overloadCommand(args[1:])
		case "fresh":
			return freshCommand(args[1:])
		case "culprits":
			return culpritsCommand(args[1:])
		case "ordinary":
			return ordinaryCommand(args[1:])
		case "large":
			return largeCommand(args[1:])
		case "swap":
			return swapCommand(args[1:])
		case "disaster":
			return disasterCommand(args[1:])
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
       testing/bench/run delivery [flags]     a short replay that checks delivery, not speed
       testing/bench/run neighbours [flags]   the replay beside clients that overload the member
       testing/bench/run overload [flags]     the replay alone, at twice the capacity
       testing/bench/run fresh [flags]        the replay on a cluster that has just started
       testing/bench/run culprits [short] [flags]
                                              plants five culprits under the replay, which etcdctl-j must name
       testing/bench/run ordinary [flags]     generated work that etcd serves, under a memory limit
       testing/bench/run large [flags]        the replay and maintenance on a store of many gigabytes
       testing/bench/run swap [flags]         swaps the members of an etcd cluster for etcd-j, and back
       testing/bench/run disaster [flags]     kills all members, and restores them from the continuous backup
       testing/bench/run corpus [flags]       records the replay's values from a kube-apiserver
       testing/bench/run [flags]              the cases below

Each command lists its flags with --help.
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
	o.setup = setup{rounds: 3, warmup: 10 * time.Second, seconds: 10 * time.Second}
	finish := o.register(flag.CommandLine)
	flag.IntVar(&o.failovers, "failovers", 30, "how often the leader fails in each way, in the case failover")
	flag.IntVar(&o.storeMB, "store-mb", 2000, "megabytes of values in the cases defrag and snapshot")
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
	err = finish()
	return o, err
}

// checkDisk refuses a folder in memory, where an fsync costs nothing.
func checkDisk(folder string) error {
	if err := os.MkdirAll(folder, 0o755); err != nil {
		return err
	}
	var fs syscall.Statfs_t
	if err := syscall.Statfs(folder, &fs); err != nil {
		return err
	}
	const tmpfs, ramfs = 0x01021994, 0x858458f6
	if fs.Type == tmpfs || fs.Type == ramfs {
		return fmt.Errorf("%s lies in memory: name a folder on a disk with --folder", folder)
	}
	return nil
}

func compare(o options) error {
	var reports, tables strings.Builder
	var headlines []comparison
	for _, members := range o.members {
		before := loadAverage()
		rows, err := measure(o, members)
		if err != nil {
			return err
		}
		fmt.Fprintf(&tables, "%s:\n\n", countMembers(members))
		pageTables(&tables, rows, o.sides)
		for _, row := range rows {
			headlines = append(headlines, row.headlines(o.sides)...)
		}
		for _, markdown := range []bool{false, true} {
			var w io.Writer = os.Stdout
			if markdown {
				w = &reports
			}
			fmt.Fprintf(w, "%d member(s), %d round(s) of %v after %v of warm-up; %s; load average %s before, %s after\n\n",
				members, o.rounds, o.seconds, o.warmup, machine(), before, loadAverage())
			Report(w, rows, o.sides, markdown)
		}
	}
	if err := o.publish(tables.String(), []string{"etcd-j and etcd", "Shorter bars are better."}, headlines); err != nil || o.markdown == "" {
		return err
	}
	head := fmt.Sprintf("`testing/bench/run %s`, %s\n\n", strings.Join(os.Args[1:], " "), time.Now().Format(time.DateOnly))
	return os.WriteFile(o.markdown, []byte(head+reports.String()), 0o644)
}

// measure runs all rounds of one cluster size. The sides take turns.
func measure(o options, members int) ([]*Row, error) {
	var rows []*Row
	for _, c := range o.cases {
		rows = append(rows, &Row{Case: c, Members: members, Sides: map[string]*Result{}})
	}
	for round := range o.rounds {
		for _, side := range o.sidesOf(round) {
			if err := runSide(o, side, members, round, rows); err != nil {
				return nil, fmt.Errorf("%s: %w", side.Name, err)
			}
		}
	}
	return rows, nil
}

// runSide runs all cases on one side: those that need fresh servers on their own, the others one
// after the other on the same.
func runSide(o options, side Side, members, round int, rows []*Row) (err error) {
	var shared *Bench
	defer func() {
		if shared != nil {
			shared.Cluster.Stop()
		}
	}()
	for _, row := range rows {
		b := shared
		if b == nil || row.Case.Fresh {
			if shared != nil {
				shared.Cluster.Stop()
				shared = nil
			}
			side.Secure = row.Case.Secure
			if b, err = o.newBench(side, members); err != nil {
				return err
			}
			b.Failovers, b.StoreMB = o.failovers, o.storeMB
			shared = b
		}
		if o.profile != "" {
			b.Profile = filepath.Join(o.profile, fmt.Sprintf("%s-%d", row.Case.Name, members))
		}
		sample, err := b.Run(row.Case)
		if row.Case.Fresh {
			shared.Cluster.Stop()
			shared = nil
		}
		if err != nil {
			return fmt.Errorf("%s: %w", row.Case.Name, err)
		}
		if row.Sides[side.Name] == nil {
			row.Sides[side.Name] = &Result{}
		}
		row.Sides[side.Name].Add(sample)
		progress(side, round, row, sample)
	}
	return nil
}

// progress is a line on stderr per case, side and round.
func progress(side Side, round int, row *Row, s Sample) {
	cost := per(float64(s.Usage.CPU.Nanoseconds())/1000, float64(s.Ops))
	compiling := 100 * per(float64(s.Usage.Compiling), float64(s.Usage.CPU))
	fmt.Fprintf(os.Stderr, "%s %s, round %d, %d member(s): %s %.0f ops/s, p99 %s ms, %s µs CPU/op (compilers %.0f %%), load %s\n",
		time.Now().Format(time.TimeOnly), side.Name, round+1, row.Members, row.Case.Name,
		per(float64(s.Ops), s.Elapsed.Seconds()), millis(s.Latency.Quantile(0.99)), short(cost), compiling, loadAverage())
}

func (o *setup) newBench(side Side, members int) (*Bench, error) {
	cluster, err := StartCluster(side, members, o.basePort, o.dataDir())
	if err != nil {
		return nil, err
	}
	cluster.Keep = o.keep
	endpoints, err := cluster.Endpoints()
	if err != nil {
		cluster.Stop()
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
	return fmt.Sprintf("%s, %d GiB", model, statusField("/proc/meminfo", "MemTotal:")>>20)
}
