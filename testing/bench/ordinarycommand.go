package main

import (
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"

	"dev.etcdj/testing/bench/ordinary"
	"dev.etcdj/testing/bench/replay"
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
	setup
	tight, steps bool
}

// ordinaryCommand runs generated work on etcd, and then on etcd-j with a memory limit that follows from etcd's peak.
func ordinaryCommand(args []string) error {
	o := ordinaryOptions{setup: setup{rounds: 1}}
	flags, finish := o.someFlags("ordinary", "")
	help := "run only the seeds of this kind:"
	for _, k := range ordinary.Kinds {
		help += fmt.Sprintf("\n  %-16s %s", k.Name, k.About)
	}
	kind := flags.String("kind", "", help)
	seeds := flags.String("seeds", fmt.Sprint("1-", ordinary.FullSeeds), "seeds and ranges of seeds, e.g. 3,11-20")
	shapes := flags.Bool("shapes", false, "run no seed, and compare how streams are cut into frames, chunks and responses")
	list := flags.Bool("list", false, "print the work of each seed, and run nothing")
	flags.BoolVar(&o.tight, "tight", false, fmt.Sprintf("limit etcd-j to etcd's peak plus %d MiB (default: twice the peak, and at least %d MiB)", tightMarginMiB, ordinaryLimitMiB))
	flags.BoolVar(&o.steps, "steps", false, "print the time of each step")
	flags.Parse(args)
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
	if err := finish(); err != nil {
		return err
	}
	var checks []replay.Check
	for _, work := range works {
		fmt.Fprintln(os.Stderr, work)
		check := replay.Check{Name: work.String()}
		if err := o.check(work); err != nil {
			check.Problem = strings.ReplaceAll(err.Error(), "\n", "; ")
			fmt.Fprintln(os.Stderr, "  failed:", check.Problem)
		}
		checks = append(checks, check)
	}
	return conclude(checks)
}

func drawWorks(seeds, kind string) (works []ordinary.Work, err error) {
	for part := range strings.SplitSeq(seeds, ",") {
		ends, err := numbers("seeds", strings.Replace(part, "-", ",", 1), 1, 1_000_000)
		if err != nil {
			return nil, err
		}
		for seed := slices.Min(ends); seed <= slices.Max(ends); seed++ {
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
	etcd, ours := o.sides[0], o.sides[1]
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
func (o *ordinaryOptions) runOn(side Side, work ordinary.Work, reference ordinary.Result) (result ordinary.Result, peakMiB uint64, err error) {
	title := strings.Join(append([]string{side.Name}, side.Flags...), " ")
	side.Flags = slices.Concat(side.Flags, ordinary.MemberFlags)
	side.PeerRoundTrip, side.SyncDelay, side.Secure = work.PeerRoundTrip, work.SyncDelay, work.TLS
	b, err := o.newBench(side, work.Members)
	if err != nil {
		return nil, 0, err
	}
	defer b.Cluster.Stop()
	c := &ordinaryCluster{Cluster: b.Cluster}
	peak := watchPeakOf(c.anonymousBytes)
	withTLS := map[string]string{}
	for i, endpoint := range c.SecureEndpoints() {
		withTLS[c.Members[i].Endpoint()] = endpoint
	}
	result, err = work.Run(ordinary.Cluster{Endpoints: b.Endpoints, TLSEndpoints: withTLS, TakeAway: c.takeAway, SnapshotsReceived: snapshotsReceived}, reference)
	peakMiB = peak.stop() / mib
	fmt.Fprintf(os.Stderr, "  %s: %d steps in %.1f s, peak %d MiB\n", title, len(result), result.Took().Seconds(), peakMiB)
	if o.steps {
		for _, step := range result {
			fmt.Fprintf(os.Stderr, "  %7.2f s  %s\n", step.Took.Seconds(), step.Name)
		}
	}
	return result, peakMiB, errors.Join(err, c.Exited())
}

type ordinaryCluster struct {
	*Cluster
	// starting is held while a member's process is replaced.
	starting sync.Mutex
}

func (c *ordinaryCluster) anonymousBytes() (most uint64) {
	c.starting.Lock()
	defer c.starting.Unlock()
	for _, m := range c.Members {
		most = max(most, statusField(fmt.Sprintf("/proc/%d/status", m.PID()), "RssAnon:")<<10)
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
	return sumMetrics("http://"+endpoint, "etcd_network_snapshot_receive_success{")
}
