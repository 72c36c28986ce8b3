package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"syscall"
	"time"

	"dev.etcdj/testing/kit/launch"
	"dev.etcdj/testing/kit/verdict"
	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
)

const (
	siteVoters = 3
	// replicaTolerance is what two equal clusters may differ by, as for the control.
	replicaTolerance = 1.05
	watchedPutPause  = 100 * time.Millisecond
)

type replicasOptions struct {
	setup
	roundTrip                time.Duration
	puts, warmPuts, watchers int
}

// twoSites has the voters in one site, and in the other a fourth member unless `fourth` is nil.
type twoSites struct {
	*Cluster
	fourth   *Member
	toLeader connections
	failures
}

// replicaCondition is a state of one cluster's fourth member.
type replicaCondition struct {
	name          string
	sites         *twoSites
	far, isPaused bool
}

// replicasCommand compares the voters' latency beside a replica with that beside a plain learner. etcd has no replicas.
func replicasCommand(args []string) error {
	o := &replicasOptions{setup: setup{rounds: pairedRounds, section: "replicas"}}
	flags, finish := o.someFlags("replicas", "rounds page section")
	flags.DurationVar(&o.roundTrip, "round-trip", 100*time.Millisecond, "between the voters and a distant member")
	flags.IntVar(&o.puts, "puts", 1000, "puts of one client in each turn")
	flags.IntVar(&o.warmPuts, "warm-puts", 100_000, "puts of the warm-up")
	flags.IntVar(&o.watchers, "watchers", 10_000, "watchers of one key")
	flags.Parse(args)
	if o.puts < 1 || o.watchers < 10 || o.warmPuts < 0 || o.roundTrip < 0 {
		return errors.New("--puts must be positive, --watchers at least 10, and --warm-puts and --round-trip not negative")
	}
	if err := finish(); err != nil {
		return err
	}
	var clusters [3]*twoSites
	for i, fourth := range []string{"none", "learner", "replica"} {
		clusters[i] = &twoSites{Cluster: &Cluster{Side: o.sides[len(o.sides)-1], Keep: o.keep}}
		defer clusters[i].Stop()
		if err := o.start(clusters[i], fourth, i*portsPerSide); err != nil {
			return fmt.Errorf("%s: %w", fourth, err)
		}
		defer clusters[i].toLeader.close()
	}
	latency, checks, err := o.compareLatency(clusters[0], clusters[1], clusters[2])
	if err != nil {
		return err
	}
	watching, err := o.compareWatchers(clusters[2])
	if err != nil {
		return err
	}
	for _, c := range clusters {
		checks = append(checks, verdict.About(c.Side.Name, c.check())...)
	}
	fmt.Print(latency.text(), "\n", watching.text())
	return errors.Join(o.publish(latency.markdown()+watching.markdown(), nil, nil), verdict.Conclude(checks))
}

func (o *replicasOptions) start(c *twoSites, fourth string, portOffset int) (err error) {
	c.Side.Name, c.Side.PortOffset = fourth, portOffset
	c.Dir = o.dataDir(c.Side)
	if err := errors.Join(os.RemoveAll(c.Dir), os.MkdirAll(c.Dir, 0o755)); err != nil {
		return err
	}
	for i := range siteVoters {
		if _, err := c.addAt("a", "b", o.basePort+portOffset+2*i); err != nil {
			return err
		}
	}
	for _, m := range c.Members {
		err = errors.Join(err, m.Start())
	}
	if err := errors.Join(err, c.AwaitReady(time.Minute)); err != nil {
		return err
	}
	endpoints, err := c.Endpoints()
	if err != nil {
		return err
	}
	if c.toLeader, err = connect(1, endpoints[0]); err == nil && fourth != "none" {
		err = c.join(o.basePort+portOffset+2*siteVoters, fourth == "replica")
	}
	if err != nil {
		return err
	}
	c.Side.Say("warming up")
	c.merge(c.toLeader.send(o.warmPuts, 20, putsBelow("/small/", 1000, valueBytes)).failures)
	c.merge(c.toLeader.send(o.warmPuts/20, 1, putsBelow("/small/", 1000, valueBytes)).failures)
	return nil
}

// addAt adds a member of the site whose host name is `site`, without starting it.
func (c *twoSites) addAt(site, other string, port int) (*Member, error) {
	name := fmt.Sprint("m", len(c.Members))
	m := c.Add(launch.Identity{Name: name, DataDir: filepath.Join(c.Dir, name),
		ClientURL: fmt.Sprintf("http://%s:%d", nearAddress, port), PeerURL: fmt.Sprintf("http://site-%s:%d", site, port+1)})
	m.ProxiedURL, m.HostsFile = fmt.Sprintf("http://%s:%d", nearAddress, port+1), filepath.Join(c.Dir, "hosts-"+site)
	proxy, err := startLink(port+1, &c.PeerDelay)
	if err != nil {
		return nil, err
	}
	c.Proxies = append(c.Proxies, proxy)
	hosts := fmt.Sprintf("%s localhost site-%s\n%s site-%s\n", nearAddress, site, farAddress, other)
	return m, os.WriteFile(m.HostsFile, []byte(hosts), 0o644)
}

func (c *twoSites) join(port int, asReplica bool) (err error) {
	if c.fourth, err = c.addAt("b", "a", port); err != nil {
		return err
	}
	c.fourth.Joins, c.fourth.Flags = true, []string{fmt.Sprint("--replica=", asReplica)}
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	// The leader refuses until it has been connected to all members for five seconds.
	for err = rpctypes.ErrUnhealthy; errors.Is(err, rpctypes.ErrUnhealthy); time.Sleep(100 * time.Millisecond) {
		_, err = c.toLeader[0].MemberAddAsLearner(ctx, []string{c.fourth.PeerURL})
	}
	// The new member asks any other for the membership. After a linearizable read, each has applied the change.
	for _, m := range c.Members[:siteVoters] {
		err = errors.Join(err, failure(revisionOf(ctx, m, false)))
	}
	if err := errors.Join(err, c.fourth.Start()); err != nil {
		return err
	}
	return c.settle()
}

// settle returns when the fourth member has caught up, and the members are quiet.
func (c *twoSites) settle() error {
	revision, err := revisionOf(context.Background(), c.Members[0], false)
	if err == nil && c.fourth != nil {
		err = awaitRevision(c.fourth, revision)
	}
	return errors.Join(err, failure(awaitQuiet(c.Cluster)))
}

func (o *replicasOptions) compareLatency(none, learner, replica *twoSites) (*table, []verdict.Check, error) {
	far := fmt.Sprintf(", %v away", o.roundTrip)
	conditions := []replicaCondition{{"none", none, false, false}, {"a learner without clients", learner, false, false},
		{"a learner without clients" + far, learner, true, false}, {"a replica" + far, replica, true, false},
		{"a replica that is stopped", replica, false, true}}
	turns, byName := setup{}, map[string]replicaCondition{}
	for _, condition := range conditions {
		turns.sides, byName[condition.name] = append(turns.sides, Side{Name: condition.name}), condition
	}
	all, err := alternate(&turns, o.rounds, func(side Side, _ int) (float64, error) { return o.medianPut(byName[side.Name]) })
	if err != nil {
		return nil, nil, err
	}
	ratio := func(of, to int) ratios {
		return all.ratios(pair{conditions[of].name, conditions[to].name}, func(millis float64) float64 { return millis })
	}
	t := &table{labels: 1}
	t.add("fourth member", "median put, ms", "to the near learner's")
	for i, condition := range conditions {
		t.add(condition.name, figure(median(all[condition.name])), ratio(i, 1).String())
	}
	return t, []verdict.Check{
		verdict.Must("a distant replica costs no more than a distant learner", median(ratio(3, 2)) <= replicaTolerance, "the ratio is %s", ratio(3, 2)),
		verdict.Must("a stopped replica costs no more than a learner", median(ratio(4, 1)) <= replicaTolerance, "the ratio is %s", ratio(4, 1)),
	}, nil
}

// medianPut returns the median time of one client's puts to the leader, in milliseconds.
func (o *replicasOptions) medianPut(condition replicaCondition) (float64, error) {
	c, put := condition.sites, putsBelow("/small/", 1000, valueBytes)
	var err error
	if condition.far {
		c.PeerDelay.Set(o.roundTrip)
	}
	if condition.isPaused {
		err = c.fourth.Process.Signal(syscall.SIGSTOP)
	}
	var millis []float64
	c.merge(c.toLeader.send(o.puts, 1, func(ctx context.Context, client *clientv3.Client, n int) error {
		defer func(sent time.Time) { millis = append(millis, inMillis(time.Since(sent))) }(time.Now())
		return put(ctx, client, n)
	}).failures)
	c.PeerDelay.Set(0)
	if condition.isPaused {
		err = errors.Join(err, c.fourth.Process.Signal(syscall.SIGCONT))
	}
	c.Side.Say("%s: %.3f ms", condition.name, median(millis))
	return median(millis), errors.Join(err, c.settle())
}

func (o *replicasOptions) compareWatchers(c *twoSites) (*table, error) {
	places := map[string][]*Member{"nowhere": nil, "on the three voters": c.Members[:siteVoters], "on the replica": {c.fourth}}
	turns := setup{sides: []Side{{Name: "nowhere"}, {Name: "on the three voters"}, {Name: "on the replica"}}}
	// The first round warms the watches' code.
	all, err := alternate(&turns, 1+startRounds, func(side Side, _ int) (float64, error) { return o.leaderShare(c, places[side.Name]) })
	if err != nil {
		return nil, err
	}
	t := &table{labels: 1}
	t.add(grouped(o.watchers)+" watchers of a key with ten puts a second", "the leader's CPU, % of a core")
	for _, side := range turns.sides {
		t.add(side.Name, figure(median(all[side.Name][1:])))
	}
	return t, nil
}

// leaderShare returns the percentage of a core that the leader takes while these members serve the watchers.
func (o *replicasOptions) leaderShare(c *twoSites, serving []*Member) (float64, error) {
	const watched, conns = "/watched", 9
	var endpoints []string
	for _, m := range serving {
		endpoints = append(endpoints, m.Endpoint())
	}
	shape := WatchShape{Request: func(int) *pb.WatchCreateRequest { return &pb.WatchCreateRequest{Key: []byte(watched)} }}
	if len(serving) > 0 {
		shape.Watches, shape.Streams, shape.Conns = o.watchers, conns, conns
	}
	watchers, err := StartWatchers(endpoints, shape)
	if err != nil {
		return 0, err
	}
	defer watchers.Close()
	leader, err := c.leader()
	if err != nil {
		return 0, err
	}
	puts := int(turnLength / watchedPutPause)
	watchers.Expect(uint64(puts * shape.Watches))
	before, err := processUsage(leader.PID())
	began := time.Now()
	for n := range puts {
		c.note(failure(c.toLeader[0].Put(context.Background(), watched, randomValue(n, valueBytes))))
		time.Sleep(time.Until(began.Add(time.Duration(n+1) * watchedPutPause)))
	}
	if len(serving) > 0 {
		select {
		case <-watchers.reached:
		case <-time.After(time.Minute):
			err = errors.Join(err, errors.New("the events do not arrive"), watchers.Failure())
		}
	}
	after, afterErr := processUsage(leader.PID())
	return 100 * (after.CPU - before.CPU).Seconds() / time.Since(began).Seconds(), errors.Join(err, afterErr)
}

func (c *twoSites) leader() (*Member, error) {
	endpoints, err := c.Endpoints()
	for _, m := range c.Members {
		if err == nil && m.Endpoint() == endpoints[0] {
			return m, nil
		}
	}
	return nil, err
}
