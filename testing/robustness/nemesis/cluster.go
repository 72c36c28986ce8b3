package main

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"time"

	"dev.etcdj/testing/kit/launch"
	"dev.etcdj/testing/robustness/nemesis/check"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
	"google.golang.org/grpc"
	"google.golang.org/grpc/backoff"
)

const (
	// patience is how long anything may take that must happen. It allows for a machine that is short of CPU.
	patience = 5 * time.Minute
	// attemptTimeout limits one attempt within that time.
	attemptTimeout = 15 * time.Second
	// diskBytes is the size of a member's file system. It takes memory only for what is written.
	diskBytes = 1 << 30
	maxWALs   = 2
)

// cluster is the members, and what the harness needs to start and to ask them.
type cluster struct {
	options           *options
	programs          *programs
	logf              func(string, ...any)
	ca                *launch.CA
	clientCertificate *launch.Certificate
	http              *http.Client
	members           []*member
	// learner is the last of the members, or nil if all vote. It changes only after the last fault.
	learner *member
	// replicas are the last of the members.
	replicas []*member

	mu sync.Mutex
	// exits counts the allowed exits by cause. It and unexpectedExits are guarded by mu.
	exits           map[string]int
	unexpectedExits []error
}

func newCluster(o *options, p *programs, logf func(string, ...any)) (*cluster, error) {
	c := &cluster{options: o, programs: p, logf: logf, exits: map[string]int{}}
	newCA := launch.NewCA
	if o.comparesHiccups() {
		newCA = launch.NewRSACA
	}
	var err error
	if c.ca, err = newCA(filepath.Join(o.folder, "pki", o.clusterName)); err != nil {
		return nil, err
	}
	if c.clientCertificate, err = c.ca.Issue("client", "127.0.0.1"); err != nil {
		return nil, err
	}
	c.http = &http.Client{Transport: &http.Transport{TLSClientConfig: c.clientTLS(), DisableKeepAlives: true}}
	for number := 1; number <= o.members; number++ {
		m, err := c.newMember(fmt.Sprint(o.clusterName, number), o.clusterNumber*o.members+number)
		if err != nil {
			return nil, err
		}
		if number > o.members-o.etcdMembers {
			m.program, m.realEtcd = p.Etcd, true
		} else if p.Release != "" {
			m.program = p.Release
		}
		if m.proxied = number <= o.proxies; m.proxied {
			if err := m.startProxy(); err != nil {
				return nil, err
			}
		}
		c.members = append(c.members, m)
	}
	if o.learner {
		c.learner = c.members[o.members-1]
	}
	c.replicas = c.members[o.members-o.replicas:]
	return c, nil
}

// start returns when all members serve.
func (c *cluster) start() error {
	err := each(c.voters(), (*member).start)
	if err == nil && c.learner != nil {
		err = c.learner.join()
	}
	// A member that joins must list exactly those that were added.
	all := c.members
	for i, m := range c.replicas {
		if c.members = all[:len(all)-len(c.replicas)+i+1]; err == nil {
			err = m.join()
		}
	}
	if err != nil {
		return err
	}
	return c.awaitService(c.members)
}

// voters returns the members that vote unless they are being replaced.
func (c *cluster) voters() []*member {
	return slices.DeleteFunc(slices.Clone(c.members), (*member).isLearner)
}

func without(members []*member, excluded ...*member) []*member {
	return slices.DeleteFunc(slices.Clone(members), func(m *member) bool { return slices.Contains(excluded, m) })
}

func (c *cluster) newMember(name string, number int) (*member, error) {
	folder := filepath.Join(c.options.folder, name)
	m := &member{cluster: c, name: name, folder: folder, disk: filepath.Join(folder, "disk"),
		program: c.programs.Server, realEtcd: c.options.server == realEtcd}
	var err error
	if m.address, err = addNamespace(name, number); err != nil {
		return nil, err
	}
	m.certificate, err = c.ca.Issue(name, m.address)
	if err := errors.Join(err, os.MkdirAll(m.disk, 0o700), m.setClock(0),
		syscall.Mount("tmpfs", m.disk, "tmpfs", 0, fmt.Sprint("size=", diskBytes))); err != nil {
		return nil, err
	}
	// gRPC's own pause between two connections grows to two minutes.
	reconnect := grpc.ConnectParams{MinConnectTimeout: attemptTimeout,
		Backoff: backoff.Config{BaseDelay: 500 * time.Millisecond, Multiplier: 1, MaxDelay: 500 * time.Millisecond}}
	m.client, err = clientv3.New(clientv3.Config{Endpoints: []string{m.clientURL()}, TLS: c.clientTLS(), Logger: zap.NewNop(),
		DialOptions: []grpc.DialOption{grpc.WithConnectParams(reconnect)}})
	return m, err
}

func (c *cluster) clientTLS() *tls.Config {
	if !c.options.clientsUseTLS() {
		return nil
	}
	return c.clientCertificate.Client.Clone()
}

func (c *cluster) clientScheme() string {
	if c.options.clientsUseTLS() {
		return "https://"
	}
	return "http://"
}

// isOurs returns whether all members run etcd-j.
func (c *cluster) isOurs() bool { return c.options.server != realEtcd && c.options.etcdMembers == 0 }

func (c *cluster) backupURL() string { return "file://" + filepath.Join(c.options.folder, "backup") }

// endpoints returns those of the replicas if there are any, and else those of the voters.
func (c *cluster) endpoints() []string {
	if len(c.replicas) > 0 {
		return clientURLs(c.replicas)
	}
	return clientURLs(c.voters())
}

func clientURLs(members []*member) (urls []string) {
	for _, m := range members {
		urls = append(urls, m.clientURL())
	}
	return urls
}

// initialCluster returns the members that m starts with. The caller holds m.mu, unless m is the restored member.
func (c *cluster) initialCluster(m *member) (all []launch.Identity) {
	if m.name == restoredName {
		return []launch.Identity{m.identity()}
	}
	for _, peer := range c.members {
		if m.joined || !peer.isLearner() {
			all = append(all, peer.identity())
		}
	}
	return all
}

// flags returns the flags of a member, without those of its identity and its certificate. The caller holds m.mu.
func (c *cluster) flags(m *member) []string {
	if c.options.comparesHiccups() {
		// Beside the certificate, only the memory limit differs from the defaults.
		if m.realEtcd {
			return nil
		}
		return []string{"--memory-limit=" + c.options.memoryLimit}
	}
	flags := []string{
		// A member that misses some seconds of writes needs a snapshot.
		"--snapshot-count=200", "--snapshot-catchup-entries=100", fmt.Sprint("--max-wals=", maxWALs),
		"--feature-gates=InitialCorruptCheck=true,CompactHashCheck=true"}
	if m.proxied {
		flags = append(flags, "--peer-skip-client-san-verification")
	}
	if c.options.learner {
		// A voter that is replaced is a second learner for a while.
		flags = append(flags, "--max-learners=2")
	}
	if slices.Contains(c.replicas, m) {
		flags = append(flags, "--replica")
	}
	if m.realEtcd {
		return append(flags, "--enable-pprof")
	}
	flags = append(flags, "--memory-limit="+c.options.memoryLimit)
	if c.options.leaseReads {
		flags = append(flags, "--enable-lease-read")
	}
	if m.name != restoredName && c.isOurs() {
		flags = append(flags, "--backup-url="+c.backupURL())
	}
	return flags
}

// environment returns what is added to the environment of a member. The caller holds m.mu.
func (c *cluster) environment(m *member, temporary string) []string {
	if m.realEtcd {
		return nil
	}
	environment := []string{"ETCDJ_JAVA_OPTIONS=-XX:+PrintClassHistogram -Djava.io.tmpdir=" + temporary + " " +
		os.Getenv("ETCDJ_JAVA_OPTIONS")}
	// A run trains no start cache.
	if os.Getenv("ETCDJ_START_CACHE") != "off" {
		environment = append(environment, "ETCDJ_START_CACHE=read")
	}
	return append(environment, m.clockEnvironment()...)
}

func (c *cluster) recordExit(m *member, p *process, state *os.ProcessState, cause string) {
	c.logf("%s exited (%v), cause %q", m.name, state, cause)
	c.mu.Lock()
	defer c.mu.Unlock()
	if cause == "" {
		c.unexpectedExits = append(c.unexpectedExits, fmt.Errorf("%s exited (%v); see %s", m.name, state, p.Log))
	} else {
		c.exits[cause]++
	}
}

// checkExits judges the exits so far, and the error of the last stop.
func (c *cluster) checkExits(stopErr error) check.Result {
	c.mu.Lock()
	defer c.mu.Unlock()
	var exits []string
	for _, cause := range slices.Sorted(maps.Keys(c.exits)) {
		exits = append(exits, fmt.Sprintf("%s %d", cause, c.exits[cause]))
	}
	return check.Result{Name: "no member exited unless it was made to", Err: errors.Join(errors.Join(c.unexpectedExits...), stopErr),
		Detail: strings.Join(exits, ", ")}
}

// each calls the function for all the members at once.
func each(members []*member, f func(*member) error) error {
	errs := make([]error, len(members))
	var calls sync.WaitGroup
	for i, m := range members {
		calls.Go(func() {
			if err := f(m); err != nil {
				errs[i] = fmt.Errorf("%s: %w", m.name, err)
			}
		})
	}
	calls.Wait()
	return errors.Join(errs...)
}

// eventually repeats the attempt until it succeeds, for at most patience.
func eventually(what string, attempt func(context.Context) error) error {
	retry := launch.Retry{Limit: patience, Timeout: attemptTimeout, Pause: 500 * time.Millisecond}
	if err := retry.Do(attempt); err != nil {
		return fmt.Errorf("could not %s within %v: %w", what, patience, err)
	}
	return nil
}

// leader returns the position of the member that leads in the highest term, or -1 if none says so at once.
func (c *cluster) leader() int {
	ctx, cancel := context.WithTimeout(context.Background(), time.Second)
	defer cancel()
	terms := make([]uint64, len(c.members))
	var calls sync.WaitGroup
	for i, m := range c.members {
		calls.Go(func() {
			status, err := m.status(ctx)
			if err == nil && status.Leader == status.Header.MemberId {
				terms[i] = status.RaftTerm
			}
		})
	}
	calls.Wait()
	leader, highest := -1, uint64(0)
	for i, term := range terms {
		if term > highest {
			leader, highest = i, term
		}
	}
	return leader
}

// maintenance uses the client's own connection, where clientv3 makes a new one for each call.
func (m *member) maintenance() clientv3.Maintenance {
	return clientv3.NewMaintenanceFromMaintenanceClient(clientv3.RetryMaintenanceClient(m.client, m.client.ActiveConnection()), m.client)
}

func (m *member) status(ctx context.Context) (*clientv3.StatusResponse, error) {
	return m.maintenance().Status(ctx, m.clientURL())
}

func (m *member) get(ctx context.Context, path string) (string, error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, m.clientURL()+path, nil)
	if err != nil {
		return "", err
	}
	response, err := m.cluster.http.Do(request)
	if err != nil {
		return "", err
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		return "", fmt.Errorf("GET %s: %s", path, response.Status)
	}
	body, err := io.ReadAll(response.Body)
	return string(body), err
}

// metric returns the value of a metric. The name includes any labels.
func metric(page, name string) (float64, error) {
	for line := range strings.Lines(page) {
		if value, found := strings.CutPrefix(line, name+" "); found {
			return strconv.ParseFloat(strings.TrimSpace(value), 64)
		}
	}
	return 0, fmt.Errorf("no metric %s", name)
}
