package main

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"dev.etcdj/bench/replay"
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

// killAll kills all members and starts them again. It returns the time from the start until each has
// acknowledged a put, and fails if the store's revision went back.
func (c *Cluster) killAll(config replay.Config) (time.Duration, error) {
	before, err := c.putToEach(config)
	if err != nil {
		return 0, err
	}
	c.kill()
	began := time.Now()
	for _, m := range c.Members {
		if err := m.Start(); err != nil {
			return 0, err
		}
	}
	after, err := c.putToEach(config)
	took := time.Since(began)
	if err == nil && slices.Min(after) <= slices.Max(before) {
		err = fmt.Errorf("puts got the revisions %v before the kill and %v after it", before, after)
	}
	return took, err
}

// putToEach puts a key through a new connection to each member, and returns the revisions.
func (c *Cluster) putToEach(config replay.Config) ([]int64, error) {
	ctx, cancel := context.WithTimeout(context.Background(), serveAgainLimit)
	defer cancel()
	security := insecure.NewCredentials()
	if config.TLS != nil {
		security = credentials.NewTLS(config.TLS)
	}
	revisions := make([]int64, len(config.Endpoints))
	var puts errgroup.Group
	for i, endpoint := range config.Endpoints {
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
				if err := errors.Join(c.exited(), ctx.Err()); err != nil {
					return fmt.Errorf("%s acknowledges no put: %w", endpoint, err)
				}
			}
		})
	}
	return revisions, puts.Wait()
}
