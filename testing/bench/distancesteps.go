package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"dev.etcdj/testing/kit/launch"
	"dev.etcdj/testing/kit/link"
	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
)

const (
	distanceMembers = 3
	largePutBytes   = 100_000
	largePutPrefix  = "/large/"
	defragStep      = "defrag"
	idleDefragStep  = "defrag-idle"
)

// distanceStep returns the time of its work, without what prepares it and cleans up.
type distanceStep struct {
	name, about string
	writers     int
	run         func(*distantCluster, context.Context) (time.Duration, error)
}

var distanceSteps = []distanceStep{
	{"snapshot", "`snapshot save` beside two writers", 2, (*distantCluster).saveSnapshot},
	{"learner", "a new member gets the data beside two writers", 2, (*distantCluster).addLearner},
	{defragStep, "defragmentation beside two writers", 2, (*distantCluster).defragment},
	{idleDefragStep, "defragmentation without writers", 0, (*distantCluster).defragment},
	// The puts come last, because members of etcd-j take two probes of their peers to learn a new round trip.
	{"puts", "puts of 100 KB through a follower", 0, (*distantCluster).putLarge},
}

// distantCluster serves all steps, round trips and rounds of one side.
type distantCluster struct {
	*distanceOptions
	failures    // since the last turn
	bench       *Bench
	learner     *Member // in the cluster only during its step
	clientDelay link.Delay
	// The first of toLeader is for maintenance, and the others are for the writers.
	toLeader, toFollower connections
}

func (c *distantCluster) disconnect() { slices.Concat(c.toLeader, c.toFollower).close() }

// followLeader connects the clients, and does so again after an election.
func (c *distantCluster) followLeader() error {
	endpoints, err := c.bench.Cluster.Endpoints()
	if err != nil || c.toLeader != nil && slices.Equal(endpoints, c.bench.Endpoints) {
		return err
	}
	c.disconnect()
	c.bench.Endpoints = endpoints
	if c.toLeader, err = c.connect(3, endpoints[0]); err == nil {
		c.toFollower, err = c.connect(10, endpoints[1])
	}
	return err
}

func (c *distantCluster) connect(count int, endpoint string) (connections, error) {
	if c.clientRoundTrip == 0 {
		return connect(count, endpoint)
	}
	proxy, err := c.clientDelay.Relay("127.0.0.1:0", endpoint)
	if err != nil {
		return nil, err
	}
	c.bench.Cluster.Proxies = append(c.bench.Cluster.Proxies, proxy)
	return connect(count, proxy.Addr())
}

// warm fills the store and runs the code of the steps once. Its failed puts count in the first turn.
func (c *distantCluster) warm() error {
	c.bench.Cluster.Side.Say("warming up")
	ctx, cancel := context.WithTimeout(context.Background(), countedLimit)
	defer cancel()
	if err := c.followLeader(); err != nil {
		return err
	}
	c.merge(c.toFollower.send(c.warmPuts, 1000, putsBelow("/small/", 1000, valueBytes)).failures)
	const mediumBytes = 10_000
	medium := (c.storeMB*1_000_000 - c.largePuts()*largePutBytes) / mediumBytes
	c.merge(c.toFollower.send(medium, 600, putsBelow("/medium/", medium, mediumBytes)).failures)
	defer c.clientDelay.Set(c.clientRoundTrip)
	return errors.Join(failure(c.saveSnapshot(ctx)), failure(c.defragment(ctx)), failure(c.putLarge(ctx)))
}

func (c *distantCluster) turn() (turn distanceTurn, err error) {
	cluster := c.bench.Cluster
	turn.seconds = map[distanceKey]float64{}
	for _, millis := range c.roundTrips {
		cluster.PeerDelay.Set(time.Duration(millis) * time.Millisecond)
		if err := cacheStores(cluster); err != nil {
			return turn, err
		}
		for _, step := range c.steps {
			took, err := c.measure(step, c.profileFile(fmt.Sprintf("%s-%dms", step.name, millis), distanceMembers))
			if err != nil {
				return turn, fmt.Errorf("%s: %w", step.name, errors.Join(cluster.Exited(), err))
			}
			cluster.Side.Say("%d ms, %s: %.2f s", millis, step.name, took.Seconds())
			turn.seconds[distanceKey{step.name, millis}] = took.Seconds()
		}
		if _, err := awaitQuiet(cluster); err != nil {
			return turn, err
		}
	}
	turn.failures, c.failures = c.failures, failures{}
	return turn, nil
}

func (c *distantCluster) measure(step distanceStep, profile string) (took time.Duration, err error) {
	ctx, cancel := context.WithTimeout(context.Background(), countedLimit)
	defer cancel()
	if err := c.followLeader(); err != nil {
		return 0, err
	}
	err = profiled(c.bench, profile, func() (err error) {
		defer c.startWriters(ctx, step.writers)()
		took, err = step.run(c, ctx)
		return err
	})
	return took, err
}

// startWriters starts clients that put in a row, and returns when each has had a response.
func (c *distantCluster) startWriters(ctx context.Context, count int) (stop func()) {
	var stopped atomic.Bool
	var running sync.WaitGroup
	results := make([]failures, count)
	for i := range results {
		put := putsBelow(fmt.Sprintf("/writer%d/", i), 1, valueBytes)
		results[i].note(put(ctx, c.toLeader[1+i], 0))
		running.Go(func() {
			for n := 1; !stopped.Load(); n++ {
				results[i].note(put(ctx, c.toLeader[1+i], n))
			}
		})
	}
	return func() {
		stopped.Store(true)
		running.Wait()
		for _, result := range results {
			c.merge(result)
		}
	}
}

// putLarge first removes the values of its last run, so that the store keeps its size.
func (c *distantCluster) putLarge(context.Context) (time.Duration, error) {
	if err := dropHistory(c.toLeader[0], largePutPrefix); err != nil {
		return 0, err
	}
	result := c.toFollower.send(c.largePuts(), 200, putsBelow(largePutPrefix, c.largePuts(), largePutBytes))
	c.merge(result.failures)
	return result.took, nil
}

func (c *distantCluster) saveSnapshot(ctx context.Context) (time.Duration, error) {
	file, err := os.CreateTemp(c.bench.Cluster.Dir, "snapshot")
	if err != nil {
		return 0, err
	}
	defer os.Remove(file.Name())
	defer file.Close()
	began := time.Now()
	response, err := c.toLeader[0].SnapshotWithVersion(ctx)
	if err != nil {
		return 0, err
	}
	defer response.Snapshot.Close()
	err = errors.Join(failure(io.Copy(file, response.Snapshot)), file.Sync())
	return time.Since(began), err
}

func (c *distantCluster) defragment(ctx context.Context) (time.Duration, error) {
	began := time.Now()
	_, err := pb.NewMaintenanceClient(c.toLeader[0].ActiveConnection()).Defragment(ctx, &pb.DefragmentRequest{})
	return time.Since(began), err
}

// addLearner counts from the start of the learner's process until it serves the revision of that moment.
func (c *distantCluster) addLearner(ctx context.Context) (time.Duration, error) {
	cluster, client := c.bench.Cluster, c.toLeader[0]
	if c.learner == nil {
		port := c.basePort + cluster.Side.PortOffset + 4*distanceMembers
		c.learner = cluster.NewMember(launch.Identity{Name: "learner", DataDir: filepath.Join(cluster.Dir, "learner"),
			ClientURL: fmt.Sprintf("http://127.0.0.1:%d", port), PeerURL: fmt.Sprintf("http://127.0.0.1:%d", port+1)})
		c.learner.Joins = true
		if err := c.learner.ListenBehindProxy(port + 2); err != nil {
			return 0, err
		}
	}
	added, err := client.MemberAddAsLearner(ctx, []string{c.learner.PeerURL})
	// The leader refuses until it has been connected to all members for five seconds.
	for errors.Is(err, rpctypes.ErrUnhealthy) {
		time.Sleep(100 * time.Millisecond)
		added, err = client.MemberAddAsLearner(ctx, []string{c.learner.PeerURL})
	}
	if err != nil {
		return 0, err
	}
	// The learner asks any member for the membership. After a linearizable read, each has applied the change.
	var revision int64
	for _, m := range cluster.Members {
		if revision, err = revisionOf(ctx, m, false); err != nil {
			return 0, err
		}
	}
	cluster.Members = append(cluster.Members, c.learner)
	began := time.Now()
	if err = c.learner.Start(); err == nil {
		err = awaitRevision(c.learner, revision)
	}
	took := time.Since(began)
	c.learner.Kill()
	cluster.Members = cluster.Members[:distanceMembers]
	return took, errors.Join(err, failure(client.MemberRemove(ctx, added.Member.ID)), os.RemoveAll(c.learner.DataDir))
}

func revisionOf(ctx context.Context, m *Member, serializable bool) (int64, error) {
	conn, err := m.Dial()
	if err != nil {
		return 0, err
	}
	defer conn.Close()
	response, err := pb.NewKVClient(conn).Range(ctx, &pb.RangeRequest{Key: []byte("none"), Serializable: serializable})
	return response.GetHeader().GetRevision(), err
}

func awaitRevision(m *Member, wanted int64) error {
	return launch.Retry{Limit: countedLimit, Timeout: 10 * time.Second, Pause: 50 * time.Millisecond}.Do(func(ctx context.Context) error {
		revision, err := revisionOf(ctx, m, true)
		if err == nil && revision < wanted {
			return fmt.Errorf("%s has revision %d of %d", m.Name, revision, wanted)
		}
		return err
	}, m.Process)
}
