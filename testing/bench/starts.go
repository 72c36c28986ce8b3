package main

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"syscall"
	"time"

	"dev.etcdj/testing/kit/launch"
	"dev.etcdj/testing/kit/replay"
	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"golang.org/x/sync/errgroup"
	"google.golang.org/grpc"
	"google.golang.org/grpc/backoff"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/credentials/insecure"
)

const (
	serveAgainLimit = 5 * time.Minute
	// putInterval repeats a put, because a server may lose a put that it takes before it has a leader.
	putInterval = 250 * time.Millisecond
)

// coldCommand measures the replay on clusters that have just been started and filled.
func coldCommand(args []string) error {
	o, err := parseReplay("cold", "--members 3 --tls --nodes 1000 --pods 10000 --events 30000 --rounds 3 "+
		"--warmup 0 --seconds 30 --compactions 0 --restart=false --section cold", args, nil)
	if err != nil {
		return err
	}
	if o.warmup > 0 || o.config.Restart || o.config.Behind > 0 || o.capacitySteps > 0 || o.profile != "" || o.svg != "" {
		return errors.New("cold does not support --warmup, --restart, --behind, --capacity, --profile or --svg")
	}
	return o.compareSizes(func(o *replayOptions) (r replayResults, err error) {
		r.newCluster, err = alternate(&o.setup, o.rounds, func(side Side, _ int) (played, error) {
			began := time.Now()
			s, err := o.openStage(side, o.nodes[0])
			if err != nil {
				return played{}, err
			}
			defer s.Close()
			return s.turn("new cluster", o.roundOf(0, o.seconds), func(p *played) error {
				p.serves, p.loadBegins = s.Cluster.Startup, time.Since(began)
				return nil
			})
		})
		return r, err
	})
}

// startRound has no compaction, which would coincide with the start of the members.
func (s *stage) startRound(warmup time.Duration) replay.Round {
	return replay.Round{Rates: replay.SizeOf(s.nodes[0]), Warmup: warmup, Duration: s.startWindow()}
}

// restartOne stops a follower by SIGTERM under the load, and starts it again at once. It is the same
// member in each round, so that the others stay warm.
func (s *stage) restartOne() (played, error) {
	last := len(s.URLs) - 1
	m := s.Cluster.Members[last]
	if err := errors.Join(s.Tidy(""), makeFollower(s.Cluster, m)); err != nil {
		return played{}, err
	}
	// The window counts from the start, because a member with open watches may take seconds to exit.
	round, stop := s.startRound(lead), make(chan struct{})
	round.Duration, round.Stop = round.Duration+serveAgainLimit, stop
	return s.turn("one member restarts", round, func(p *played) error {
		p.partlyMetered = true
		err := m.Process.Stop(syscall.SIGTERM, serveAgainLimit)
		time.AfterFunc(s.startWindow(), func() { close(stop) })
		if err != nil {
			return err
		}
		began := time.Now()
		if err := m.Start(); err != nil {
			return err
		}
		_, err = putToEach(s.Cluster, s.URLs[last:])
		p.serves = time.Since(began)
		return err
	})
}

// makeFollower transfers the leadership if the member has it.
func makeFollower(c *Cluster, m *Member) error {
	conn, err := m.Dial()
	if err != nil {
		return err
	}
	defer conn.Close()
	maintenance := pb.NewMaintenanceClient(conn)
	return launch.Retry{Limit: time.Minute, Timeout: 10 * time.Second, Pause: time.Second}.Do(func(ctx context.Context) error {
		status, err := maintenance.Status(ctx, &pb.StatusRequest{})
		if err != nil || status.Leader != status.Header.MemberId {
			return err
		}
		list, err := pb.NewClusterClient(conn).MemberList(ctx, &pb.MemberListRequest{})
		if err != nil {
			return err
		}
		other := slices.IndexFunc(list.Members, func(other *pb.Member) bool { return other.ID != status.Leader })
		_, err = maintenance.MoveLeader(ctx, &pb.MoveLeaderRequest{TargetID: list.Members[other].ID})
		return err
	}, c.Processes()...)
}

// restartAll kills all members, starts them again, and plays the load as soon as each has acknowledged
// a put. It fails if the store's revision went back. The API servers connect only after those puts,
// because gRPC's random pauses between attempts would otherwise decide the figures.
func (s *stage) restartAll() (played, error) {
	c := s.Cluster
	before, err := putToEach(c, s.URLs)
	if err != nil {
		return played{}, err
	}
	s.Plane.Close()
	c.Kill()
	began := time.Now()
	for _, m := range c.Members {
		if err := m.Start(); err != nil {
			return played{}, err
		}
	}
	after, err := putToEach(c, s.URLs)
	if err != nil {
		return played{}, err
	}
	serves := time.Since(began)
	if slices.Min(after) <= slices.Max(before) {
		return played{}, fmt.Errorf("puts got the revisions %v before the kill and %v after it", before, after)
	}
	if err := s.Plane.Reconnect(); err != nil {
		return played{}, err
	}
	return s.turn("all members restart", s.startRound(0), func(p *played) error {
		p.serves, p.loadBegins = serves, time.Since(began)
		return nil
	})
}

// putToEach puts a key through a new connection to each endpoint, and returns the revisions.
func putToEach(c *Cluster, endpoints []string) ([]int64, error) {
	ctx, cancel := context.WithTimeout(context.Background(), serveAgainLimit)
	defer cancel()
	security := insecure.NewCredentials()
	if c.Side.PKI != nil {
		security = credentials.NewTLS(c.Side.PKI.Client)
	}
	revisions := make([]int64, len(endpoints))
	var puts errgroup.Group
	for i, endpoint := range endpoints {
		puts.Go(func() error {
			_, address, _ := strings.Cut(endpoint, "://")
			conn, err := grpc.NewClient(address, grpc.WithTransportCredentials(security), grpc.WithConnectParams(grpc.ConnectParams{
				MinConnectTimeout: serveAgainLimit,
				Backoff:           backoff.Config{BaseDelay: 25 * time.Millisecond, Multiplier: 1, MaxDelay: 25 * time.Millisecond}}))
			if err != nil {
				return err
			}
			defer conn.Close()
			// Each attempt stays open while the next ones are sent, so a slow response counts too.
			calls, stop := context.WithCancel(ctx)
			defer stop()
			acknowledged := make(chan int64)
			for {
				go func() {
					response, err := pb.NewKVClient(conn).Put(calls, &pb.PutRequest{Key: []byte("/registry/health")}, grpc.WaitForReady(true))
					if err == nil {
						select {
						case acknowledged <- response.Header.Revision:
						case <-calls.Done():
						}
					}
				}()
				select {
				case revisions[i] = <-acknowledged:
					return nil
				case <-time.After(putInterval):
				}
				if err := errors.Join(c.Exited(), ctx.Err()); err != nil {
					return fmt.Errorf("%s acknowledges no put: %w", endpoint, err)
				}
			}
		})
	}
	return revisions, puts.Wait()
}
