package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	"dev.etcdj/testing/robustness/nemesis/check"
	"dev.etcdj/testing/robustness/nemesis/hiccup"
	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"golang.org/x/sync/errgroup"
)

const (
	// The clients go on after the hiccups until all are served normally, within these bounds.
	// The longer one outlasts any restart that the check allows. Until its member is back, a client cannot
	// learn that it has lost a watch, so a slow restart would look cheaper than a fast one.
	shortestAftermath, longestAftermath = 6 * time.Second, 2 * time.Minute
	// mostPrinted limits the findings in a verdict. The log has all.
	mostPrinted = 12
	mixedName   = "mixed"
)

// contestant is one of the clusters on which a schedule plays. They take turns, so that the members of each
// get the CPU time that the manual asks for. A cluster that waits only renews its leases.
type contestant struct {
	*nemesis
	clients hiccup.Cluster
	// costs is where its plays of the current schedule are added.
	costs *[]hiccup.Costs
}

// comparison plays schedules of hiccups. Its clusters and JVMs serve all of them.
type comparison struct {
	*run
	contestants []*contestant
	jvms        map[string]*hiccup.JVM
	plays       hiccup.Plays
	// mixed has the costs on the cluster in which only the follower runs the build.
	mixed []hiccup.Costs
}

func (r *run) compareHiccups(p *programs) {
	c, began := &comparison{run: r, jvms: map[string]*hiccup.JVM{}}, time.Now()
	err := c.start(p)
	for _, seed := range r.options.hiccups {
		if err == nil {
			err = c.judge(hiccup.Draw(seed))
		}
	}
	for _, each := range c.contestants {
		r.members = append(r.members, each.cluster.members...)
	}
	err = errors.Join(err, r.killMembers())
	for _, each := range c.contestants {
		err = errors.Join(err, each.cluster.checkExits(nil).Err)
	}
	r.report(check.Result{Name: "all clusters serve before each hiccup, and no member exits by itself", Err: err,
		Detail: fmt.Sprintf("%d clusters, %.0f s; CPU seconds: members %.0f, harness with Go clients %.0f", len(c.contestants),
			time.Since(began).Seconds(), memberCPU.total().Seconds(), usedCPU(syscall.RUSAGE_SELF).Seconds())})
	for _, m := range r.members {
		os.RemoveAll(filepath.Join(m.folder, "tmp"))
	}
}

func (c *comparison) start(p *programs) error {
	o := c.options
	err := limitRetransmissionPause()
	add := func(name, server string, programs programs, costs *[]hiccup.Costs) {
		options := *o
		options.server, options.clusterName, options.clusterNumber = server, name, len(c.contestants)
		if err == nil {
			err = c.add(&options, &programs, costs)
		}
	}
	add("etcd", realEtcd, programs{Server: p.Etcd}, &c.plays.Etcd)
	add("build", o.server, programs{Server: p.Server}, &c.plays.Build)
	if o.mixed && o.server != realEtcd {
		add(mixedName, o.server, programs{Server: p.Server, Etcd: p.Etcd}, &c.mixed)
	}
	if p.Release != "" {
		add("release", filepath.Dir(filepath.Dir(p.Release)), programs{Server: p.Release, Release: p.Release}, &c.plays.Release)
	}
	return err
}

// add starts a cluster. One of etcd-j gets the Java client of its own checkout, and etcd gets that of this one.
func (c *comparison) add(o *options, p *programs, costs *[]hiccup.Costs) error {
	logf := func(format string, values ...any) { c.logf(o.clusterName+": "+format, values...) }
	cluster, err := newCluster(o, p, logf)
	if err != nil {
		return err
	}
	for position, m := range cluster.members {
		// In the middle of a migration etcd leads, and the build forwards the keepalives to it.
		if o.clusterName == mixedName && position != hiccup.Follower {
			m.program, m.realEtcd = p.Etcd, true
		}
	}
	checkout := o.server
	if checkout == realEtcd {
		checkout = o.root
	}
	if c.jvms[checkout] == nil {
		script := filepath.Join(o.root, "testing/robustness/nemesis/hiccup/java-clients")
		if c.jvms[checkout], err = hiccup.StartJVM(script, checkout, filepath.Join(o.folder, o.clusterName+"-java.log")); err != nil {
			return err
		}
	}
	clients := hiccup.Cluster{Name: o.clusterName, Endpoints: cluster.endpoints(), JVM: c.jvms[checkout], Logf: logf}
	for _, m := range cluster.members {
		clients.Members = append(clients.Members, m.client)
		if _, err := inNamespace(m.name, func() (any, error) { return nil, limitRetransmissionPause() }); err != nil {
			return err
		}
	}
	clients.Leases = hiccup.StartLeases(pb.NewLeaseClient(clients.Members[hiccup.Follower].ActiveConnection()))
	c.contestants = append(c.contestants, &contestant{&nemesis{cluster: cluster, logf: logf}, clients, costs})
	return cluster.start()
}

// judge repeats the schedule while the build has been worse in every play.
func (c *comparison) judge(s hiccup.Schedule) error {
	c.plays, c.mixed = hiccup.Plays{}, nil
	var worse, deliberate []hiccup.Finding
	for len(c.plays.Build) == 0 || len(worse) > 0 && len(c.plays.Build) < c.options.plays {
		c.logf("%v begins", s)
		turns := c.contestants
		if len(worse) > 0 {
			// etcd, which has the first turn, also gets the last. Its plays show how much chance and the machine change a cost.
			turns = slices.Concat(turns, turns[:1])
		}
		for _, each := range turns {
			if err := each.play(s); err != nil {
				return fmt.Errorf("%v on %s: %w", s, each.clients.Name, err)
			}
		}
		worse, deliberate = c.findings(s)
		for _, f := range slices.Concat(worse, deliberate) {
			c.logf("after play %d of seed %d: %v; %s", len(c.plays.Build), s.Seed, f, cmp.Or(f.Reason, "not deliberate"))
		}
	}
	result := check.Result{Name: s.String(), Detail: fmt.Sprintf("play %d had %v", len(c.plays.Build), c.plays.Build[len(c.plays.Build)-1])}
	reasons := map[string]int{}
	for _, f := range deliberate {
		reasons[f.Reason]++
	}
	for _, reason := range slices.Sorted(maps.Keys(reasons)) {
		result.Detail += fmt.Sprintf("; %d costs are higher because %s", reasons[reason], reason)
	}
	if len(worse) > 0 {
		lines := []string{fmt.Sprintf("%d costs were higher in each of %d plays", len(worse), len(c.plays.Build))}
		for _, f := range worse[:min(len(worse), mostPrinted)] {
			lines = append(lines, f.String())
		}
		result.Err = errors.New(strings.Join(lines, "\n"))
	}
	c.report(result)
	return nil
}

// findings compares the build with both baselines, and the mixed cluster with etcd.
func (c *comparison) findings(s hiccup.Schedule) (worse, deliberate []hiccup.Finding) {
	worse, deliberate = hiccup.Judge(s, c.plays)
	if len(c.mixed) == 0 {
		return worse, deliberate
	}
	mixedWorse, mixedDeliberate := hiccup.Judge(s, hiccup.Plays{Build: c.mixed, Etcd: c.plays.Etcd})
	for _, findings := range [][]hiccup.Finding{mixedWorse, mixedDeliberate} {
		for i := range findings {
			findings[i].Library = "in the mixed cluster, " + findings[i].Library
		}
	}
	return append(worse, mixedWorse...), append(deliberate, mixedDeliberate...)
}

func (c *contestant) play(s hiccup.Schedule) error {
	ctx, stop := context.WithCancel(context.Background())
	defer stop()
	if err := errors.Join(c.cluster.awaitService(c.cluster.members), c.cluster.moveLeaderTo(hiccup.Leader)); err != nil {
		return err
	}
	load, err := hiccup.Start(ctx, c.clients, s)
	if err != nil {
		return err
	}
	// The cluster may have had an election while the clients started.
	if err := errors.Join(c.cluster.moveLeaderTo(hiccup.Leader), load.Compact()); err != nil {
		return err
	}
	start := time.Now()
	err = c.injectAll(s)
	end := time.Now()
	time.Sleep(shortestAftermath)
	for load.CheckNormal(end) != nil && time.Since(end) < longestAftermath {
		time.Sleep(200 * time.Millisecond)
	}
	costs := load.Costs(start, end)
	c.logf("the play of seed %d had %v", s.Seed, costs)
	*c.costs = append(*c.costs, costs)
	return err
}

// stalledLink is in no round of faults, whose delays and partitions cover it.
var stalledLink = kind{name: "stalled-link", several: true, inject: (*nemesis).stallLinks}

func hiccupKind(name string) *kind {
	if name == stalledLink.name {
		return &stalledLink
	}
	return kindNamed(name)
}

// injectAll returns when all hiccups of the schedule are over.
func (c *contestant) injectAll(s hiccup.Schedule) error {
	var faults errgroup.Group
	for _, h := range s.Hiccups {
		var members []*member
		for _, position := range h.Members {
			members = append(members, c.cluster.members[position])
		}
		k, groups := hiccupKind(h.Kind), [][]*member{members}
		if !k.several {
			groups = slices.Collect(slices.Chunk(members, 1))
		}
		for i, group := range groups {
			faults.Go(func() error {
				time.Sleep(h.At)
				c.logf("%s begins", h.Kind)
				f := fault{kind: k, lasts: h.Lasts, alone: true, seed: h.Seed + uint64(i)}
				hadEffect, err := k.inject(c.nemesis, f, group)
				c.logf("%s is over, and had an effect: %t", h.Kind, hadEffect)
				return err
			})
		}
	}
	return faults.Wait()
}

func (c *cluster) moveLeaderTo(position int) error {
	return eventually("move the leadership", func(ctx context.Context) error {
		leader := c.leader()
		if leader == position {
			return nil
		}
		if leader < 0 {
			return errors.New("no member leads")
		}
		status, err := c.members[position].status(ctx)
		if err == nil {
			_, err = c.members[leader].maintenance().MoveLeader(ctx, status.Header.MemberId)
		}
		return err
	})
}
