package main

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"flag"
	"fmt"
	"math"
	"os"
	"os/signal"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"dev.etcdj/testing/kit/launch"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
)

const (
	auditWriters = 4
	auditPause   = 40 * time.Millisecond
)

// audit is a program on etcd's Go client that knows what it was promised.
type audit struct {
	client *clientv3.Client
	prefix string
	lease  clientv3.LeaseID
	// leaseEnded is set if the client gives the lease up.
	leaseEnded atomic.Bool

	mu           sync.Mutex
	acknowledged map[string]int64 // the revision of each key
	events       map[string]int
	failed       int
	lastWrite    time.Time
	longestPause time.Duration
	watchEnd     error // set if the client gives the watch up
}

// auditCommand exits with status 1 if something was lost that the flags do not allow.
func auditCommand(args []string) error {
	flags := flag.NewFlagSet("testing/bench/run audit", flag.ExitOnError)
	endpoints := flags.String("endpoints", "", "of the clients, separated by commas")
	successor := flags.String("successor", "", "a `file` that by the end has the endpoint of a member that has taken over, and the revision\n"+
		"that it had received. Only the writes up to that revision are checked then")
	leaseTTL := flags.Int64("lease-ttl", 10, "of the lease that it keeps alive, in `seconds`")
	authority := flags.String("cacert", "", "the `file` of the CA that has signed the members' certificates")
	user := flags.String("user", "", "`name:password` of the clients")
	flags.Parse(args)
	config, err := auditConfig(*authority, *user)
	if err != nil {
		return err
	}
	running, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM)
	defer stop()
	clients, err := connectAs(config, 1, strings.Split(*endpoints, ",")...)
	if err != nil {
		return err
	}
	defer clients.close()
	a := &audit{client: clients[0], prefix: fmt.Sprintf("/audit/%d/", os.Getpid()),
		acknowledged: map[string]int64{}, events: map[string]int{}}
	if err := a.begin(*leaseTTL); err != nil {
		return err
	}
	fmt.Println("the audit has begun")
	var writers sync.WaitGroup
	for writer := range auditWriters {
		writers.Go(func() { a.write(running, writer) })
	}
	writers.Wait()
	if *successor == "" {
		return errors.Join(a.checkWrites(a.client, math.MaxInt64), a.checkWatchAndLease())
	}
	text, err := os.ReadFile(*successor)
	if err != nil {
		return err
	}
	var endpoint string
	var revision int64
	if _, err := fmt.Sscan(string(text), &endpoint, &revision); err != nil {
		return err
	}
	next, err := connectAs(config, 1, endpoint)
	if err != nil {
		return err
	}
	defer next.close()
	return a.checkWrites(next[0], revision)
}

func auditConfig(authority, user string) (clientv3.Config, error) {
	var config clientv3.Config
	config.Username, config.Password, _ = strings.Cut(user, ":")
	if authority == "" {
		return config, nil
	}
	pem, err := os.ReadFile(authority)
	if err != nil {
		return config, err
	}
	config.TLS = &tls.Config{RootCAs: x509.NewCertPool()}
	if !config.TLS.RootCAs.AppendCertsFromPEM(pem) {
		return config, fmt.Errorf("%s holds no certificate", authority)
	}
	return config, nil
}

func (a *audit) begin(leaseTTL int64) error {
	ctx := context.Background()
	grant, err := a.client.Grant(ctx, leaseTTL)
	if err != nil {
		return err
	}
	a.lease = grant.ID
	renewals, err := a.client.KeepAlive(ctx, a.lease)
	if err != nil {
		return err
	}
	go func() {
		for range renewals {
		}
		a.leaseEnded.Store(true)
	}()
	go func() {
		end := a.watch(grant.Revision + 1)
		a.mu.Lock()
		defer a.mu.Unlock()
		a.watchEnd = fmt.Errorf("the watch has ended: %v", end)
	}()
	return nil
}

// watch counts the events from a revision on, and returns the error that ends the watch.
func (a *audit) watch(next int64) error {
	for {
		var end error
		for response := range a.client.Watch(context.Background(), a.prefix, clientv3.WithPrefix(), clientv3.WithRev(next)) {
			end = response.Err()
			a.mu.Lock()
			for _, event := range response.Events {
				a.events[string(event.Kv.Key)]++
				next = event.Kv.ModRevision + 1
			}
			a.mu.Unlock()
		}
		// The client logs in before it resumes a watch, and ends the watch if the login fails. That happens if
		// the login reaches a member that has just been removed, also in a cluster of etcd.
		if a.client.Password == "" || !errors.Is(end, rpctypes.ErrStopped) {
			return end
		}
		fmt.Println("the watch goes on after a login on a member that has stopped")
	}
}

func (a *audit) write(running context.Context, writer int) {
	for n := 0; running.Err() == nil; n++ {
		key := fmt.Sprintf("%s%d/%d", a.prefix, writer, n)
		response, err := a.client.Put(running, key, "value")
		a.mu.Lock()
		if err == nil {
			a.acknowledged[key] = response.Header.Revision
			if !a.lastWrite.IsZero() {
				a.longestPause = max(a.longestPause, time.Since(a.lastWrite))
			}
			a.lastWrite = time.Now()
		} else if running.Err() == nil {
			a.failed++
		}
		a.mu.Unlock()
		time.Sleep(auditPause)
	}
}

// checkWrites requires each acknowledged write up to a revision, with the revision that it got.
func (a *audit) checkWrites(client *clientv3.Client, through int64) error {
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	response, err := client.Get(ctx, a.prefix, clientv3.WithPrefix())
	if err != nil {
		return err
	}
	stored := map[string]int64{}
	for _, kv := range response.Kvs {
		stored[string(kv.Key)] = kv.ModRevision
	}
	var lost []int64
	for key, revision := range a.acknowledged {
		if stored[key] != revision {
			lost = append(lost, revision)
		}
	}
	fmt.Printf("%d writes were acknowledged, and %d of them are lost; %d failed; the longest pause was %v\n",
		len(a.acknowledged), len(lost), a.failed, a.longestPause.Round(time.Millisecond))
	switch {
	case len(a.acknowledged) == 0:
		return errors.New("no write was acknowledged")
	case len(lost) > 0 && slices.Min(lost) <= through:
		return fmt.Errorf("the write of revision %d is lost", slices.Min(lost))
	}
	return nil
}

func (a *audit) checkWatchAndLease() error {
	return launch.Retry{Limit: 30 * time.Second, Timeout: 5 * time.Second, Pause: 100 * time.Millisecond}.Do(func(ctx context.Context) error {
		left, err := a.client.TimeToLive(ctx, a.lease)
		if err != nil {
			return err
		}
		if left.TTL < 0 || a.leaseEnded.Load() {
			return fmt.Errorf("the lease has %d s left; its keepalive has ended: %v", left.TTL, a.leaseEnded.Load())
		}
		a.mu.Lock()
		defer a.mu.Unlock()
		if a.watchEnd != nil {
			return a.watchEnd
		}
		for key := range a.acknowledged {
			if a.events[key] != 1 {
				return fmt.Errorf("%s had %d events", key, a.events[key])
			}
		}
		fmt.Println("each had one event, and the lease lives")
		return nil
	})
}
