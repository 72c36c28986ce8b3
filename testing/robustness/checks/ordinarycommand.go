package main

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"time"

	"dev.etcdj/testing/kit/launch"
	"dev.etcdj/testing/kit/verdict"
	"dev.etcdj/testing/robustness/checks/ordinary"
	"dev.etcdj/testing/robustness/checks/ordinary/limits"
)

const (
	// ordinaryLimitMiB is the lowest limit that etcd-j gets without --tight.
	ordinaryLimitMiB = 512
	// tightMarginMiB is what --tight adds to etcd's peak.
	tightMarginMiB = 128
	// minimumLimitMiB is the lowest --memory-limit that a member accepts.
	minimumLimitMiB = 192
)

type ordinaryOptions struct {
	*options
	etcd         launch.Side
	tight, steps bool
}

// ordinaryCommand runs generated work on etcd, and then on etcd-j with a memory limit that follows from etcd's peak.
func ordinaryCommand(shared *options, args []string) error {
	o, flags := ordinaryOptions{options: shared}, shared.flags
	etcd := flags.String("etcd", "", "`command` that starts real etcd (default: that of testing/kit/oracle)")
	help := "run only the seeds of this kind:"
	for _, k := range ordinary.Kinds {
		help += fmt.Sprintf("\n  %-16s %s", k.Name, k.About)
	}
	kind := flags.String("kind", "", help)
	seeds := flags.String("seeds", fmt.Sprint("1-", ordinary.FullSeeds), "seeds and ranges of seeds, e.g. 3,11-20")
	shapes := flags.Bool("shapes", false, "run no seed, and compare how streams are cut into frames, chunks and responses")
	form := flags.String("limits", "", "run no seed, and take each RPC to each limit; the `form` is short or long")
	only := flags.String("only", "", "with --limits, run only the checks whose names match this `regexp`")
	list := flags.Bool("list", false, "print the work of each seed, and run nothing")
	flags.BoolVar(&o.tight, "tight", false, fmt.Sprintf("limit etcd-j to etcd's peak plus %d MiB (default: twice the peak, and at least %d MiB)", tightMarginMiB, ordinaryLimitMiB))
	flags.BoolVar(&o.steps, "steps", false, "print the time of each step")
	if err := o.parse(args); err != nil {
		return err
	}
	if *form != "" {
		return o.checkLimits(*form, *only)
	}
	works, err := drawWorks(*seeds, *kind)
	if err != nil {
		return err
	}
	if *shapes {
		works = ordinary.Shapes
	}
	if *list {
		for _, work := range works {
			fmt.Println(work)
		}
		return nil
	}
	if o.etcd = (launch.Side{Name: "etcd", Command: strings.Fields(*etcd)}); len(o.etcd.Command) == 0 {
		folder, err := buildEtcd("3.7")
		if err != nil {
			return err
		}
		o.etcd.Command = []string{filepath.Join(folder, "etcd")}
	}
	if err := launch.CheckDisk(o.folder); err != nil {
		return err
	}
	var checks []verdict.Check
	for _, work := range works {
		fmt.Fprintln(os.Stderr, work)
		check := verdict.Check{Name: work.String()}
		if err := o.check(work); err != nil {
			check.Problem = strings.ReplaceAll(err.Error(), "\n", "; ")
			fmt.Fprintln(os.Stderr, "  failed:", check.Problem)
		}
		checks = append(checks, check)
	}
	return verdict.Conclude(checks)
}

// checkLimits needs no etcd, because the manual says what must be served.
func (o *ordinaryOptions) checkLimits(form, only string) error {
	if form != "short" && form != "long" {
		return fmt.Errorf("--limits: %q is neither short nor long", form)
	}
	names, err := regexp.Compile(only)
	if err != nil {
		return fmt.Errorf("--only: %w", err)
	}
	checks, err := limits.Run(limits.Options{Root: root, Server: o.server, Utl: filepath.Join(filepath.Dir(o.server.Command[0]), "etcdutl-j"),
		Dir: o.dataDir(), BasePort: o.basePort, Keep: o.keep, Long: form == "long", Only: names})
	if err != nil {
		checks = append(checks, verdict.Check{Name: "the run", Problem: err.Error()})
	}
	return verdict.Conclude(checks)
}

func drawWorks(seeds, kind string) (works []ordinary.Work, err error) {
	for part := range strings.SplitSeq(seeds, ",") {
		from, to, isRange := strings.Cut(part, "-")
		if !isRange {
			to = from
		}
		first, err1 := strconv.Atoi(from)
		last, err2 := strconv.Atoi(to)
		if errors.Join(err1, err2) != nil || first < 1 || last < first || last > 1_000_000 {
			return nil, fmt.Errorf("--seeds: %q is not a seed or a range of seeds from 1 to 1000000", part)
		}
		for seed := first; seed <= last; seed++ {
			if work := ordinary.Draw(seed); kind == "" || kind == work.Name {
				works = append(works, work)
			}
		}
	}
	if len(works) == 0 {
		return nil, fmt.Errorf("--kind: none of the seeds has the kind %q; --help lists the kinds", kind)
	}
	return works, nil
}

func (o *ordinaryOptions) check(work ordinary.Work) error {
	etcd, ours := o.etcd, o.server
	reference, peakMiB, err := o.runOn(etcd, work, nil)
	if err != nil {
		return fmt.Errorf("etcd itself failed: %w", err)
	}
	limitMiB := max(2*peakMiB, ordinaryLimitMiB)
	if o.tight {
		limitMiB = max(peakMiB+tightMarginMiB, minimumLimitMiB)
	}
	ours.Flags = []string{fmt.Sprintf("--memory-limit=%dMiB", limitMiB)}
	result, peakMiB, err := o.runOn(ours, work, reference)
	if peakMiB > limitMiB {
		err = errors.Join(err, fmt.Errorf("a member took %d MiB with a limit of %d MiB", peakMiB, limitMiB))
	}
	return errors.Join(err, result.Compare(reference))
}

// runOn runs the work on a new cluster. The peak is the most anonymous memory that one member had.
func (o *ordinaryOptions) runOn(side launch.Side, work ordinary.Work, reference ordinary.Result) (result ordinary.Result, peakMiB uint64, err error) {
	title := strings.Join(append([]string{side.Name}, side.Flags...), " ")
	side.Flags = slices.Concat(side.Flags, ordinary.MemberFlags)
	side.PeerRoundTrip, side.SyncDelay, side.Secure = work.PeerRoundTrip, work.SyncDelay, work.TLS
	cluster, err := launch.StartCluster(side, work.Members, o.basePort, o.dataDir())
	if err != nil {
		return nil, 0, err
	}
	cluster.Keep = o.keep
	defer cluster.Stop()
	endpoints, err := cluster.Endpoints()
	if err != nil {
		return nil, 0, err
	}
	c := &ordinaryCluster{Cluster: cluster}
	peak := launch.WatchPeak(c.anonymousBytes)
	withTLS := map[string]string{}
	for i, endpoint := range c.SecureEndpoints() {
		withTLS[c.Members[i].Endpoint()] = endpoint
	}
	result, err = work.Run(ordinary.Cluster{Endpoints: endpoints, TLSEndpoints: withTLS, TakeAway: c.takeAway, SnapshotsReceived: snapshotsReceived}, reference)
	peakMiB = peak() >> 20
	fmt.Fprintf(os.Stderr, "  %s: %d steps in %.1f s, peak %d MiB\n", title, len(result), result.Took().Seconds(), peakMiB)
	if o.steps {
		for _, step := range result {
			fmt.Fprintf(os.Stderr, "  %7.2f s  %s\n", step.Took.Seconds(), step.Name)
		}
	}
	return result, peakMiB, errors.Join(err, c.Exited())
}

type ordinaryCluster struct {
	*launch.Cluster
	// starting is held while a member's process is replaced.
	starting sync.Mutex
}

func (c *ordinaryCluster) anonymousBytes() (most uint64) {
	c.starting.Lock()
	defer c.starting.Unlock()
	for _, m := range c.Members {
		most = max(most, launch.StatusField(fmt.Sprintf("/proc/%d/status", m.PID()), "RssAnon:")<<10)
	}
	return most
}

func (c *ordinaryCluster) takeAway(endpoint string, kill bool) (bringBack func() error) {
	m := c.At(endpoint)
	resume := m.Start
	if kill {
		m.Kill()
	} else {
		err := m.Process.Signal(syscall.SIGSTOP)
		resume = func() error { return errors.Join(err, m.Process.Signal(syscall.SIGCONT)) }
	}
	return func() error {
		c.starting.Lock()
		err := resume()
		c.starting.Unlock()
		if err != nil {
			return err
		}
		return c.AwaitReady(time.Minute)
	}
}

func snapshotsReceived(endpoint string) (uint64, error) {
	return launch.SumMetrics("http://"+endpoint, "etcd_network_snapshot_receive_success{")
}
