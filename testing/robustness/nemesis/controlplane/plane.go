// Package controlplane runs a real Kubernetes control plane on the members and checks what it sees.
//
// kube-apiserver, kube-controller-manager and kube-scheduler run as processes, and kwok stands in for
// the kubelets. The script fetch installs them. Read in this order:
//
//	plane.go       starts and stops everything, and gives the verdict
//	components.go  the programs and their flags
//	process.go     restarts a program that exits
//	api.go         requests to the API server
//	rollouts.go    rolls and scales the Deployments, and says when they have converged
//	ledger.go      ConfigMaps that show a lost create or delete
//	cache.go       compares the API server's watches and lists with etcd
package controlplane

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"go.etcd.io/etcd/client/pkg/v3/transport"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"

	"dev.etcdj/testing/robustness/nemesis/check"
)

const (
	nodeCount = 3
	// startTimeout allows for a machine that starts many control planes at once.
	startTimeout = 10 * time.Minute
	// convergeTimeout exceeds the five minutes for which the ReplicaSet controller waits for a pod's event.
	convergeTimeout = 7 * time.Minute
	// compareTimeout limits the checks that follow convergence.
	compareTimeout = 2 * time.Minute
)

// Config says where the programs and the members are.
type Config struct {
	// Binaries is the folder of Kubernetes' programs, and Kwok is the path of kwok.
	Binaries, Kwok string
	// Endpoints are the members' client URLs.
	Endpoints []string
	// CAFile, CertFile and KeyFile are the client's side of TLS with the members.
	CAFile, CertFile, KeyFile string
	// Seed decides the sequence of each Deployment's specs.
	Seed int64
	// Folder receives the programs' logs and credentials.
	Folder string
	Logf   func(string, ...any)
}

// Plane is a running control plane. Its API server listens on a fixed port of the loopback interface,
// so a network namespace has room for one.
type Plane struct {
	config    Config
	api       *api
	etcd      *clientv3.Client
	processes []*process
	rollouts  *rollouts
	ledger    *ledger
	cache     *cache

	lostWrites, wentBack, cacheDiffers violations

	// stopWriting ends the writers, and stop ends them and everything else.
	stopWriting, stop func()
	writers, others   sync.WaitGroup

	started  time.Time
	startCPU time.Duration
}

// Start returns when the first Deployments are available, and then rolls them until Converge or Stop.
// ctx limits only the start.
func Start(ctx context.Context, config Config) (*Plane, error) {
	background, stop := context.WithCancel(context.Background())
	writing, stopWriting := context.WithCancel(background)
	p := &Plane{config: config, stop: stop, stopWriting: stopWriting}
	for _, v := range []*violations{&p.lostWrites, &p.wentBack, &p.cacheDiffers} {
		v.logf = config.Logf
	}
	ctx, cancel := context.WithTimeout(ctx, startTimeout)
	defer cancel()
	if err := p.start(ctx, background); err != nil {
		p.Stop()
		return nil, fmt.Errorf("starting the control plane (logs in %s): %w", config.Folder, err)
	}
	p.started, p.startCPU = time.Now(), p.cpu()
	p.writers.Go(func() { p.rollouts.run(writing) })
	p.writers.Go(func() { p.ledger.run(writing) })
	p.cache.start(background, &p.others)
	return p, nil
}

func (p *Plane) start(ctx, background context.Context) error {
	if err := os.MkdirAll(p.config.Folder, 0o755); err != nil {
		return err
	}
	credentials, err := writeCredentials(p.config.Folder)
	if err != nil {
		return err
	}
	if p.etcd, err = connect(p.config); err != nil {
		return err
	}
	p.api = newAPI(credentials, &p.wentBack)
	p.rollouts = newRollouts(p.api, p.config.Seed, &p.lostWrites)
	p.ledger = newLedger(p.api, &p.lostWrites)
	p.cache = &cache{api: p.api, etcd: p.etcd, differs: &p.cacheDiffers, onDeployment: p.rollouts.observe}

	server := apiServer(p.config, credentials)
	server.onLine = p.cache.readServerLog
	if err := p.launch(background, server); err != nil {
		return err
	}
	err = retry(ctx, func() error {
		if server.restarts.Load() >= 3 {
			return permanent{errors.New("kube-apiserver keeps exiting")}
		}
		_, err := p.api.send(ctx, "GET", "/readyz", nil)
		return err
	})
	if err != nil {
		return err
	}
	for i := range nodeCount {
		node := fields{"metadata": fields{"name": fmt.Sprint("node-", i)}}
		if _, err := p.api.ensure(ctx, "/api/v1/nodes", node); err != nil {
			return err
		}
	}
	for _, client := range apiClients(p.config, credentials) {
		if err := p.launch(background, client); err != nil {
			return err
		}
	}
	if err := p.rollouts.create(ctx); err != nil {
		return err
	}
	return retry(ctx, func() error { return p.rollouts.converged(ctx) })
}

func connect(config Config) (*clientv3.Client, error) {
	files := transport.TLSInfo{TrustedCAFile: config.CAFile, CertFile: config.CertFile, KeyFile: config.KeyFile}
	tls, err := files.ClientConfig()
	if err != nil {
		return nil, err
	}
	return clientv3.New(clientv3.Config{Endpoints: config.Endpoints, TLS: tls, Logger: zap.NewNop(),
		DialKeepAliveTime: 30 * time.Second, DialKeepAliveTimeout: 10 * time.Second})
}

func (p *Plane) launch(ctx context.Context, program *process) error {
	if err := program.start(ctx, p.config, &p.others); err != nil {
		return err
	}
	p.processes = append(p.processes, program)
	return nil
}

// Converge stops rolling, waits until every Deployment has its last spec, and judges the whole run.
// Call it once, after the last fault is healed.
func (p *Plane) Converge(ctx context.Context) []check.Result {
	p.stopWriting()
	p.writers.Wait()
	begin, finishedEarlier := time.Now(), p.rollouts.finished.Load()

	converging, cancel := context.WithTimeout(ctx, convergeTimeout)
	defer cancel()
	notConverged := p.rollouts.settle(converging)
	if notConverged == nil {
		notConverged = retry(converging, func() error { return p.rollouts.converged(converging) })
	}
	waited := time.Since(begin).Round(time.Second)
	if notConverged == nil && p.rollouts.finished.Load() == 0 {
		notConverged = errors.New("no rollout finished")
	}

	comparing, cancel := context.WithTimeout(ctx, compareTimeout)
	defer cancel()
	ledgerUnread := retry(comparing, func() error { return p.ledger.verify(comparing) })
	cacheUnread := p.cache.finish(comparing)

	return []check.Result{
		{Name: "Deployments converge", Err: notConverged, Detail: fmt.Sprintf(
			"%d rollouts finished (%d before the end), %d specs, converged in %v; %s",
			p.rollouts.finished.Load(), finishedEarlier, p.rollouts.specs(), waited, p.describeProcesses())},
		{Name: "API writes hold", Err: errors.Join(p.lostWrites.err(), ledgerUnread), Detail: fmt.Sprintf(
			"%d writes acknowledged, %d failed or unknown", p.api.writes.Load(), p.api.failedWrites.Load())},
		{Name: "resourceVersions never go back", Err: p.wentBack.err(), Detail: fmt.Sprintf(
			"%d consistent reads (%d more failed), %d watch events, %d relists",
			p.api.reads.Load(), p.api.failedReads.Load(), p.cache.events.Load(), p.cache.relists.Load())},
		{Name: "API server's cache agrees with etcd", Err: errors.Join(p.cacheDiffers.err(), cacheUnread), Detail: fmt.Sprintf(
			"%d lists and %d watch states compared, %d checks by the API server itself",
			p.cache.listsCompared.Load(), p.cache.watchesCompared.Load(), p.cache.serverChecks)},
	}
}

// Stop kills the programs and waits for them.
func (p *Plane) Stop() {
	p.stop()
	p.writers.Wait()
	p.others.Wait()
	if p.etcd != nil {
		p.etcd.Close()
	}
}

func (p *Plane) cpu() (sum time.Duration) {
	for _, program := range p.processes {
		sum += program.cpu()
	}
	return sum
}

func (p *Plane) describeProcesses() string {
	var restarts []string
	for _, program := range p.processes {
		restarts = append(restarts, fmt.Sprint(program.name, " ", program.restarts.Load()))
	}
	return fmt.Sprintf("restarts: %s; CPU: %.1f s to start, then %.3f cores", strings.Join(restarts, ", "),
		p.startCPU.Seconds(), (p.cpu()-p.startCPU).Seconds()/time.Since(p.started).Seconds())
}

// violations keeps the first violation of one guarantee, and counts the others.
type violations struct {
	logf  func(string, ...any)
	first atomic.Pointer[string]
	count atomic.Int64
}

func (v *violations) add(format string, args ...any) {
	text := fmt.Sprintf(format, args...)
	v.first.CompareAndSwap(nil, &text)
	if v.count.Add(1) <= 10 {
		v.logf("control plane: violation: %s", text)
	}
}

func (v *violations) err() error {
	if first := v.first.Load(); first != nil {
		return fmt.Errorf("%s (%d in all)", *first, v.count.Load())
	}
	return nil
}

// permanent marks an error that another attempt cannot cure.
type permanent struct{ error }

// retry calls attempt every second until it succeeds. When ctx ends, it returns the last error that
// the end of ctx did not cause.
func retry(ctx context.Context, attempt func() error) error {
	var last error
	for {
		err := attempt()
		if err == nil || errors.As(err, new(permanent)) {
			return err
		}
		if last == nil || ctx.Err() == nil {
			last = err
		}
		if !sleep(ctx, time.Second) {
			return last
		}
	}
}

// sleep returns false if ctx ends first.
func sleep(ctx context.Context, duration time.Duration) bool {
	select {
	case <-ctx.Done():
		return false
	case <-time.After(duration):
		return true
	}
}
