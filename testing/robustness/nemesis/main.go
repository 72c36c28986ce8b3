// Command nemesis runs a cluster under seeded faults, beside clients that record a history and a
// Kubernetes control plane, and then checks the result. With --hiccups it compares a build with
// etcd and the last release through short faults. The script `run` builds and starts it.
package main

import (
	"errors"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"dev.etcdj/testing/robustness/nemesis/planted"
)

// options are the command line.
type options struct {
	seed           int64
	seeds          int
	stagger        time.Duration
	duration       time.Duration
	server         string
	release        string
	members        int
	learner        bool
	replicas       int
	etcdMembers    int
	proxies        int
	leaseReads     bool
	faults         []string
	alone          bool
	planted        string
	noControlPlane bool
	rate           float64
	memoryLimit    string
	folder         string
	keep           bool
	// hiccups has the seeds of the comparison of hiccups, which takes the place of the rounds of faults.
	hiccups []int64
	plays   int
	mixed   bool
	// clusterName begins the names of a cluster's members. clusterNumber counts the clusters of a run, from 0.
	clusterName   string
	clusterNumber int
	// root is the checkout that contains this program.
	root string
}

const (
	realEtcd  = "etcd"
	noRelease = "none"
)

func main() {
	o, err := parseOptions(os.Args[1:])
	if errors.Is(err, flag.ErrHelp) {
		return
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(2)
	}
	play := playSeeds
	if os.Getenv(insideVariable) != "" {
		play = playInside
	}
	if err := play(o); err != nil {
		if !errors.Is(err, errChecksFailed) {
			fmt.Fprintln(os.Stderr, err)
		}
		os.Exit(1)
	}
}

func parseOptions(arguments []string) (*options, error) {
	o := &options{root: os.Getenv("ETCDJ_NEMESIS_ROOT"), clusterName: "m"}
	if o.root == "" {
		return nil, errors.New("start this program with testing/robustness/nemesis/run")
	}
	flags := flag.NewFlagSet("testing/robustness/nemesis/run", flag.ContinueOnError)
	flags.Int64Var(&o.seed, "seed", time.Now().Unix()%1_000_000, "the seed of the faults and the clients; by default from the clock")
	flags.IntVar(&o.seeds, "seeds", 1, "plays this many seeds side by side, counting up from --seed")
	flags.DurationVar(&o.stagger, "stagger", 20*time.Second, "the time between the starts of two seeds")
	flags.DurationVar(&o.duration, "duration", fullRun, "how long the faults go on; from 5m, at least until each kind has had an effect")
	flags.StringVar(&o.server, "server", o.root, "a built checkout of etcd-j, or `etcd` for real etcd")
	flags.StringVar(&o.release, "release", "", "the built checkout that the members are upgraded from; by default that of .ci/release. Real etcd begins on 3.6.\n"+
		"With --hiccups, the baseline beside etcd, or "+noRelease)
	flags.IntVar(&o.members, "members", 3, "the number of members, with the learner or the replicas")
	flags.BoolVar(&o.learner, "learner", false, "the last member is a learner")
	flags.IntVar(&o.replicas, "replicas", 0, "this many of the last members are replicas, and serve the history's clients and the API server")
	flags.IntVar(&o.etcdMembers, "etcd-members", 0, "this many of the last members run real etcd")
	flags.IntVar(&o.proxies, "proxies", 1, "this many of the first members have a TCP proxy at their peer URL")
	flags.BoolVar(&o.leaseReads, "lease-reads", false, "starts etcd-j's members with --enable-lease-read")
	flags.BoolVar(&o.alone, "alone", false, "plays only rounds of one long fault, which test the service most")
	faults := flags.String("faults", "all", "the kinds of fault, separated by commas: all, none, or some of "+strings.Join(kindNames(), ", "))
	flags.StringVar(&o.planted, "planted", "", "plants this bug in the server, and passes only if a check finds it: "+plantedNames())
	flags.BoolVar(&o.noControlPlane, "no-control-plane", false, "runs without Kubernetes")
	flags.Float64Var(&o.rate, "rate", 20, "operations a second of the recording clients")
	flags.StringVar(&o.memoryLimit, "memory-limit", "384MiB", "the --memory-limit of etcd-j's members")
	flags.StringVar(&o.folder, "folder", filepath.Join(o.root, "target", "nemesis"), "where each run makes a folder for its logs")
	flags.BoolVar(&o.keep, "keep", false, "keeps the folder of a run that passed too")
	hiccups := flags.String("hiccups", "", "compares --server with etcd and --release through the short faults of these `seeds`, such as 1-20 or 3,7")
	flags.BoolVar(&o.mixed, "mixed", false, "with --hiccups, also plays on a cluster of etcd in which one follower is the build")
	flags.IntVar(&o.plays, "plays", 3, "with --hiccups, a seed fails if a cost is higher in each of this many plays")
	if err := flags.Parse(arguments); err != nil {
		return nil, err
	}
	if flags.NArg() > 0 {
		return nil, fmt.Errorf("unexpected argument %q; --help lists the options", flags.Arg(0))
	}
	if o.seeds < 1 || o.duration <= 0 || o.rate <= 0 {
		return nil, errors.New("--seeds, --duration and --rate must be above 0")
	}
	if o.voters() < 3 || o.members > 9 {
		return nil, errors.New("--members must be at most 9, and leave at least 3 voters")
	}
	if o.etcdMembers < 0 || o.etcdMembers >= o.members || o.proxies < 0 || o.proxies > o.members {
		return nil, errors.New("--etcd-members must be below --members, --proxies at most --members, and neither below 0")
	}
	if o.server == realEtcd && (o.planted != "" || o.etcdMembers > 0 || o.leaseReads) {
		return nil, errors.New("--planted, --etcd-members and --lease-reads need a checkout of etcd-j as --server")
	}
	if o.replicas != 0 && (o.replicas < 2 || o.learner || o.etcdMembers > 0 || o.server == realEtcd) {
		return nil, errors.New("--replicas must be at least 2, and excludes --learner and real etcd")
	}
	if *hiccups != "" {
		if err := o.takeHiccups(flags, *hiccups); err != nil {
			return nil, err
		}
		*faults = "none"
	}
	if o.planted != "" {
		bug, err := planted.Find(o.planted)
		if err != nil {
			return nil, err
		}
		*faults, o.noControlPlane, o.leaseReads = bug.Trigger, true, o.leaseReads || bug.LeaseReads
		if !isSet(flags, "duration") {
			o.duration = plantedRun
		}
	}
	switch *faults {
	case "all":
		o.faults = kindNames()
	case "none":
	default:
		o.faults = strings.Split(*faults, ",")
	}
	for _, name := range o.faults {
		if !slices.Contains(kindNames(), name) {
			return nil, fmt.Errorf("unknown fault %q; the kinds are %s", name, strings.Join(kindNames(), ", "))
		}
	}
	for _, path := range []*string{&o.server, &o.release, &o.folder} {
		if *path == "" || path == &o.server && *path == realEtcd || o.comparesHiccups() && *path == noRelease {
			continue
		}
		var err error
		if *path, err = filepath.Abs(*path); err != nil {
			return nil, err
		}
	}
	return o, nil
}

// hiccupFlags are the flags that apply to --hiccups.
var hiccupFlags = []string{"hiccups", "plays", "mixed", "server", "release", "memory-limit", "folder", "keep"}

func (o *options) takeHiccups(flags *flag.FlagSet, seeds string) (err error) {
	flags.Visit(func(f *flag.Flag) {
		if !slices.Contains(hiccupFlags, f.Name) {
			err = fmt.Errorf("--%s does not apply to --hiccups", f.Name)
		}
	})
	if o.plays < 1 {
		return errors.New("--plays must be above 0")
	}
	for part := range strings.SplitSeq(seeds, ",") {
		from, to, isRange := strings.Cut(part, "-")
		if !isRange {
			to = from
		}
		first, firstErr := strconv.ParseUint(from, 10, 20)
		last, lastErr := strconv.ParseUint(to, 10, 20)
		if firstErr != nil || lastErr != nil || first < 1 || last < first {
			return fmt.Errorf("--hiccups: %q is neither a seed from 1 to a million nor a range of them", part)
		}
		for seed := first; seed <= last; seed++ {
			o.hiccups = append(o.hiccups, int64(seed))
		}
	}
	o.noControlPlane, o.proxies = true, 0
	return err
}

func (o *options) comparesHiccups() bool { return len(o.hiccups) > 0 }

// clientsUseTLS is false for hiccups, whose many clients must leave a small machine some idle time. Peers always use TLS.
func (o *options) clientsUseTLS() bool { return !o.comparesHiccups() }

func isSet(flags *flag.FlagSet, name string) (set bool) {
	flags.Visit(func(f *flag.Flag) { set = set || f.Name == name })
	return set
}

const noClockJumps = "clock jumps have no effect on real etcd: Go reads the clock without the C library, which libfaketime changes"

func (o *options) voters() int {
	if o.learner {
		return o.members - 1
	}
	return o.members - o.replicas
}

func (o *options) includes(kind string) bool { return slices.Contains(o.faults, kind) }

// arguments returns the command line that plays one seed with these options.
func (o *options) arguments(seed int64) []string {
	if o.comparesHiccups() {
		seeds := strings.ReplaceAll(strings.Trim(fmt.Sprint(o.hiccups), "[]"), " ", ",")
		return []string{"--hiccups=" + seeds, fmt.Sprint("--plays=", o.plays), "--server=" + o.server, "--release=" + o.release,
			"--memory-limit=" + o.memoryLimit, fmt.Sprint("--mixed=", o.mixed)}
	}
	faults := strings.Join(o.faults, ",")
	if faults == "" {
		faults = "none"
	}
	arguments := []string{fmt.Sprint("--seed=", seed), fmt.Sprint("--duration=", o.duration), "--server=" + o.server,
		"--faults=" + faults, fmt.Sprint("--rate=", o.rate), "--memory-limit=" + o.memoryLimit,
		fmt.Sprint("--members=", o.members), fmt.Sprint("--learner=", o.learner), fmt.Sprint("--etcd-members=", o.etcdMembers),
		fmt.Sprint("--replicas=", o.replicas),
		fmt.Sprint("--proxies=", o.proxies), fmt.Sprint("--lease-reads=", o.leaseReads), fmt.Sprint("--alone=", o.alone)}
	if o.release != "" {
		arguments = append(arguments, "--release="+o.release)
	}
	if o.planted != "" {
		return append(arguments, "--planted="+o.planted)
	}
	if o.noControlPlane {
		arguments = append(arguments, "--no-control-plane")
	}
	return arguments
}
