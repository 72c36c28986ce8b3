package history

import (
	"bufio"
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
	"google.golang.org/grpc"
	"google.golang.org/grpc/backoff"

	"dev.etcdj/testing/robustness/nemesis/check"
)

const (
	// requestTimeout is longer than the server's 7 s, so the server's own errors are seen.
	requestTimeout = 10 * time.Second
	// settleTimeout limits each wait for a healthy cluster. It allows for a starved machine.
	settleTimeout = 90 * time.Second
	retryInterval = 250 * time.Millisecond
)

// Config describes the cluster and the load.
type Config struct {
	// Endpoints has one client URL for each voter, or for each replica.
	Endpoints []string
	TLS       *tls.Config
	Seed      int64
	// Folder receives history.jsonl, and Porcupine's picture of a history that is not linearizable.
	Folder string
	// Rate is the operations a second on registers. Leases and locks add about five.
	Rate float64
	// Etcd says that some members are etcd. Its deposed leader may renew a lease that the new leader
	// expires (LEASE-52), so a lease that ends early is only counted if the term has changed.
	Etcd bool
	Logf func(string, ...any)
}

// Recorder runs the clients.
type Recorder struct {
	config Config
	began  time.Time
	// clients has one client for each member, and then two that use all members.
	clients []namedClient
	values  atomic.Int64
	seeds   uint64

	writers, watchers, bursts sync.WaitGroup
	stopWriters, stopWatchers context.CancelFunc
	// writing is done when Finish has been called.
	writing context.Context

	// sending is held for reading from the call of an operation until it is recorded. It is taken before mutex.
	sending sync.RWMutex
	mutex   sync.Mutex
	record  record // guarded by mutex
	// once is guarded by mutex while there are bursts.
	once onceLedger
	// outstanding has the writes of unknown outcome that had no effect when Finish read the store.
	outstanding []operation
}

type namedClient struct {
	*clientv3.Client
	name string
}

// Start returns when the cluster has answered a first read. The clients then run until Finish is
// called or ctx ends.
func Start(ctx context.Context, config Config) (*Recorder, error) {
	if len(config.Endpoints) == 0 || config.Rate <= 0 {
		return nil, errors.New("the history needs endpoints and a rate above 0")
	}
	if err := os.MkdirAll(config.Folder, 0o755); err != nil {
		return nil, err
	}
	r := &Recorder{config: config, record: record{Rate: config.Rate, Etcd: config.Etcd}, once: onceLedger{unseen: map[string]operation{}}}
	watching, stopWatchers := context.WithCancel(ctx)
	r.stopWatchers = stopWatchers
	r.writing, r.stopWriters = context.WithCancel(watching)
	first, err := r.connectAll(watching)
	if err != nil {
		stopWatchers()
		return nil, fmt.Errorf("starting the history's clients: %w", err)
	}
	if err := r.startLockers(); err != nil {
		stopWatchers()
		return nil, fmt.Errorf("starting the history's lock clients: %w", err)
	}
	r.began = time.Now()
	r.startWatchers(watching, first)
	r.startWriters()
	r.startLeaseOwners()
	return r, nil
}

func (r *Recorder) connectAll(ctx context.Context) (listing, error) {
	for i := range len(r.config.Endpoints) + 2 {
		name, endpoints := fmt.Sprintf("all-%d", i-len(r.config.Endpoints)+1), r.config.Endpoints
		if i < len(endpoints) {
			name, endpoints = endpoints[i], endpoints[i:i+1]
		}
		client, err := r.connect(ctx, name, endpoints)
		if err != nil {
			return listing{}, err
		}
		r.clients = append(r.clients, client)
	}
	ctx, cancel := context.WithTimeout(ctx, settleTimeout)
	defer cancel()
	return listUntilAnswered(ctx, r.anyMember().Client)
}

// connect returns a client that is closed when ctx ends.
func (r *Recorder) connect(ctx context.Context, name string, endpoints []string) (namedClient, error) {
	// gRPC's default would wait up to two minutes before it tries a restarted member again.
	reconnect := grpc.ConnectParams{Backoff: backoff.DefaultConfig, MinConnectTimeout: requestTimeout}
	reconnect.Backoff.MaxDelay = 2 * time.Second
	client, err := clientv3.New(clientv3.Config{
		Endpoints:            endpoints,
		TLS:                  r.config.TLS,
		Context:              ctx,
		Logger:               zap.NewNop(),
		DialKeepAliveTime:    10 * time.Second,
		DialKeepAliveTimeout: requestTimeout,
		DialOptions:          []grpc.DialOption{grpc.WithConnectParams(reconnect)},
	})
	if err != nil {
		return namedClient{}, err
	}
	context.AfterFunc(ctx, func() { client.Close() })
	return namedClient{client, name}, nil
}

// NewClient returns a client that is closed when ctx ends. Its calls are not recorded.
func (r *Recorder) NewClient(ctx context.Context, endpoints []string) (*clientv3.Client, error) {
	client, err := r.connect(ctx, "", endpoints)
	return client.Client, err
}

func (r *Recorder) anyMember() namedClient { return r.clients[len(r.clients)-1] }

// newRandom returns the next generator that the seed determines. Only Start calls it.
func (r *Recorder) newRandom() *rand.Rand {
	r.seeds++
	return rand.New(rand.NewPCG(uint64(r.config.Seed), r.seeds))
}

func (r *Recorder) update(change func(*record)) {
	r.mutex.Lock()
	defer r.mutex.Unlock()
	change(&r.record)
}

// Finish stops the writers, waits for the leases to expire and for the watchers to catch up, and
// checks the record. Call it once, after the last fault is healed. It takes seconds on a healthy
// cluster, and at most five minutes.
func (r *Recorder) Finish(ctx context.Context) []check.Result {
	r.stopWriters()
	r.writers.Wait()
	duration := time.Since(r.began)
	// After a lost write the members have diverged, and some watchers will never catch up.
	ctx, giveUp := context.WithCancel(ctx)
	defer giveUp()
	if r.hasLostWrite() {
		defer time.AfterFunc(requestTimeout, giveUp).Stop()
	}
	final := r.readFinalState(ctx)
	r.awaitWatchers(ctx, final.Revision)
	r.stopWatchers()
	r.watchers.Wait()

	r.record.Final, r.record.Duration = final, duration
	if err := r.record.save(filepath.Join(r.config.Folder, "history.jsonl")); err != nil {
		r.config.Logf("history: cannot save the record: %v", err)
	}
	evidence := newEvidence(&r.record)
	r.outstanding = evidence.outstanding
	return evidence.checkAll(r.config.Folder)
}

func (r *Recorder) hasLostWrite() bool {
	r.mutex.Lock()
	defer r.mutex.Unlock()
	return errors.Is(newEvidence(&r.record).checkNoLostWrite().Err, ErrViolation)
}

// CheckSoFar returns the result of the named check for the record so far. Only a violation means something.
func (r *Recorder) CheckSoFar(name string) check.Result {
	// The effect of a request that is not yet recorded would look like a violation.
	r.sending.Lock()
	defer r.sending.Unlock()
	r.mutex.Lock()
	defer r.mutex.Unlock()
	results := newEvidence(&r.record).checkAll(r.config.Folder)
	return results[slices.IndexFunc(results, func(result check.Result) bool { return result.Name == name })]
}

// readFinalState lists the keys until none has a lease, and returns the last listing.
func (r *Recorder) readFinalState(ctx context.Context) listing {
	ctx, cancel := context.WithTimeout(ctx, settleTimeout)
	defer cancel()
	var last listing
	for {
		next, err := listUntilAnswered(ctx, r.anyMember().Client)
		if err != nil {
			r.config.Logf("history: reading the final state: %v", err)
			return last
		}
		last = next
		leased := slices.ContainsFunc(last.Keys, func(kv keyValue) bool { return kv.Lease != 0 })
		if !leased || !sleep(ctx, time.Second) {
			return last
		}
		r.revokeLongLeases(ctx, last)
	}
}

func (r *Recorder) awaitWatchers(ctx context.Context, revision int64) {
	ctx, cancel := context.WithTimeout(ctx, settleTimeout)
	defer cancel()
	for behind := true; behind && sleep(ctx, retryInterval); {
		r.update(func(record *record) { behind = len(record.watchersBehind(revision)) > 0 })
	}
}

// CheckRestored checks that a store restored from the backup has the final state. Call it after
// Finish, with a backup that has reached the revision of that time.
func (r *Recorder) CheckRestored(ctx context.Context, restored *clientv3.Client) []check.Result {
	ctx, cancel := context.WithTimeout(ctx, settleTimeout)
	defer cancel()
	found, err := listUntilAnswered(ctx, restored)
	if err != nil {
		return []check.Result{{Name: Restored, Err: fmt.Errorf("reading the restored store: %w", err)}}
	}
	return []check.Result{checkRestored(&r.record, r.outstanding, found)}
}

func listUntilAnswered(ctx context.Context, client *clientv3.Client) (listing, error) {
	response, err := doUntilAnswered(ctx, client, clientv3.OpGet(prefix, clientv3.WithPrefix()))
	if err != nil {
		return listing{}, err
	}
	return listing{response.Get().Header.Revision, toKeyValues(response.Get().Kvs)}, nil
}

func doUntilAnswered(ctx context.Context, client *clientv3.Client, op clientv3.Op) (clientv3.OpResponse, error) {
	for {
		attempt, cancel := context.WithTimeout(ctx, requestTimeout)
		response, err := client.Do(attempt, op)
		cancel()
		if err == nil || !sleep(ctx, retryInterval) {
			return response, err
		}
	}
}

// sleep returns false if ctx has ended.
func sleep(ctx context.Context, d time.Duration) bool {
	select {
	case <-ctx.Done():
	case <-time.After(d):
	}
	return ctx.Err() == nil
}

func between(random *rand.Rand, least, most time.Duration) time.Duration {
	return least + time.Duration(random.Int64N(int64(most-least)+1))
}

// save writes one JSON object a line, so that grep finds all about a key or a revision.
func (r *record) save(path string) error {
	file, err := os.Create(path)
	if err != nil {
		return err
	}
	buffer := bufio.NewWriter(file)
	encoder := json.NewEncoder(buffer)
	write := func(line map[string]any) {
		if err == nil {
			err = encoder.Encode(line)
		}
	}
	for _, o := range r.Operations {
		write(map[string]any{"operation": o})
	}
	for _, l := range r.Leases {
		write(map[string]any{"lease": l})
	}
	for _, session := range r.Sessions {
		write(map[string]any{"watcher": session.Watcher, "list": session.List})
		for _, response := range session.Responses {
			write(map[string]any{"watcher": session.Watcher, "response": response})
		}
	}
	write(map[string]any{"final": r.Final})
	return errors.Join(err, buffer.Flush(), file.Close())
}
