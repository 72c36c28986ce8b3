package main

import (
	"context"
	"crypto/tls"
	"slices"
	"sync"
	"time"

	"dev.etcdj/testing/kit/launch"
	"go.etcd.io/etcd/api/v3/authpb"
	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"golang.org/x/net/http2/hpack"
	"google.golang.org/grpc/metadata"
)

// The price of what makes a cluster safe: users, and TLS.

// turns is how often a load and the one that it is compared with are measured, one after the other: a
// machine changes its speed by more than the difference between them.
const turns = 3

// beside measures a load that differs in one thing from plain puts, and what that costs.
func (b *Bench) beside(name string, plain, other func() (Load, error)) (last Sample, err error) {
	var more []float64
	warmup := b.Warmup
	for range turns {
		var costs []float64
		for _, prepare := range []func() (Load, error){plain, other} {
			load, err := prepare()
			if err != nil {
				return last, err
			}
			if last, err = b.MeasureLoad(load, warmup, b.Seconds); err != nil {
				return last, err
			}
			costs = append(costs, per(float64(last.Usage.CPU.Nanoseconds())/1000, float64(last.Ops)))
		}
		more = append(more, costs[1]-costs[0])
		warmup = min(warmup, time.Second)
	}
	slices.Sort(more)
	last.Extras = append(last.Extras, Extra{name, "µs", more[len(more)/2]})
	return last, nil
}

const moreByToken = "CPU of a put more than without users"

// tokenPuts are puts of a user who may write a range that holds the keys.
func tokenPuts(b *Bench) (Sample, error) {
	conn, err := launch.Dial(b.Endpoints[0])
	if err != nil {
		return Sample{}, err
	}
	defer conn.Close()
	ctx, cancel := context.WithTimeout(context.Background(), time.Hour)
	defer cancel()
	auth := pb.NewAuthClient(conn)
	from, to := folderRange("put")
	for _, step := range []func() error{
		func() error { return failure(auth.UserAdd(ctx, &pb.AuthUserAddRequest{Name: "root", Password: "r"})) },
		func() error {
			return failure(auth.UserGrantRole(ctx, &pb.AuthUserGrantRoleRequest{User: "root", Role: "root"}))
		},
		func() error { return failure(auth.UserAdd(ctx, &pb.AuthUserAddRequest{Name: "writer", Password: "w"})) },
		func() error { return failure(auth.RoleAdd(ctx, &pb.AuthRoleAddRequest{Name: "writer"})) },
		func() error {
			return failure(auth.UserGrantRole(ctx, &pb.AuthUserGrantRoleRequest{User: "writer", Role: "writer"}))
		},
		func() error {
			return failure(auth.RoleGrantPermission(ctx, &pb.AuthRoleGrantPermissionRequest{Name: "writer",
				Perm: &authpb.Permission{PermType: authpb.Permission_WRITE, Key: from, RangeEnd: to}}))
		},
	} {
		if err := step(); err != nil {
			return Sample{}, err
		}
	}
	login := func(name, password string) (string, error) {
		answer, err := auth.Authenticate(ctx, &pb.AuthenticateRequest{Name: name, Password: password})
		return answer.GetToken(), err
	}
	enabled := false
	plain := func() (Load, error) {
		if enabled {
			root, err := login("root", "r")
			if err != nil {
				return Load{}, err
			}
			asRoot := metadata.AppendToOutgoingContext(ctx, "token", root)
			if _, err := auth.AuthDisable(asRoot, &pb.AuthDisableRequest{}); err != nil {
				return Load{}, err
			}
			enabled = false
		}
		return puts(100)(b)
	}
	return b.beside(moreByToken, plain, func() (Load, error) {
		if _, err := auth.AuthEnable(ctx, &pb.AuthEnableRequest{}); err != nil {
			return Load{}, err
		}
		enabled = true
		token, err := login("writer", "w")
		if err != nil {
			return Load{}, err
		}
		load, err := puts(100)(b)
		load.Headers = []hpack.HeaderField{{Name: "token", Value: token}}
		return load, err
	})
}

func failure(_ any, err error) error { return err }

// tlsPuts are puts over encrypted connections.
func tlsPuts(b *Bench) (Sample, error) {
	plain := func() (Load, error) { return puts(100)(b) }
	return b.beside("CPU of a put more than without TLS", plain, func() (Load, error) {
		load, err := plain()
		load.Endpoints = b.Cluster.SecureEndpoints()
		return load, err
	})
}

// handshakes connects and leaves, again and again, each time as somebody new.
func handshakes(b *Bench) (Sample, error) {
	endpoints := b.Cluster.SecureEndpoints()
	shake := func(until time.Time) (latency Histogram, failed error) {
		for i := 0; time.Now().Before(until) && failed == nil; i++ {
			since := time.Now()
			socket, err := tls.Dial("tcp", endpoints[i%len(endpoints)], clientTLS)
			if err == nil {
				socket.Close()
			}
			failed = err
			latency.Record(time.Since(since))
		}
		return latency, failed
	}
	if _, err := shake(time.Now().Add(b.Warmup)); err != nil {
		return Sample{}, err
	}
	meter, err := b.StartMeter()
	if err != nil {
		return Sample{}, err
	}
	var all Histogram
	var failed error
	var mu sync.Mutex
	var running sync.WaitGroup
	until := time.Now().Add(b.Seconds)
	for range 4 {
		running.Go(func() {
			latency, err := shake(until)
			mu.Lock()
			defer mu.Unlock()
			all.Merge(&latency)
			if err != nil {
				failed = err
			}
		})
	}
	running.Wait()
	if failed != nil {
		return Sample{}, failed
	}
	s, err := meter.Stop()
	s.Latency, s.Ops = all, all.total
	return s, err
}

// clientTLS trusts everybody: the servers make their certificates themselves.
var clientTLS = &tls.Config{InsecureSkipVerify: true, NextProtos: []string{"h2"}}
