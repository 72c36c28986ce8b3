package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"

	"dev.etcdj/testing/launch"
	"dev.etcdj/testing/link"
	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/grpc"
	"google.golang.org/grpc/backoff"
	"google.golang.org/grpc/credentials/insecure"
)

// Side is one of the servers compared.
type Side struct {
	Name    string
	Command []string // what to run; the flags follow
	Env     []string
	Secure  bool                // reached by TLS too
	PKI     *launch.Certificate // with Secure: clients and peers use mutual TLS; nil for self-signed certificates
	Flags   []string            // further flags of each member
	Quota   int64               // --quota-backend-bytes; 0 for 8 GiB
	// PeerRoundTrip, if it is not 0, is added between members by a proxy at each peer URL.
	PeerRoundTrip time.Duration
	// SyncDelay is added to each fsync and fdatasync of a member.
	SyncDelay time.Duration
	// LogsCollector makes each JVM log its garbage collections beside its data.
	LogsCollector bool
	// portOffset is added to --base-port, for sides that run at the same time.
	portOffset int
}

func (s Side) isEtcd() bool { return s.Name == theirs || s.Name == control }

// Cluster is a running cluster of one side, with fresh data of its own.
type Cluster struct {
	Side      Side
	Dir       string
	Keep      bool // leave the data when stopped, to look at
	Members   []*Member
	Startup   time.Duration // until all members were healthy
	proxies   []*link.Relay
	peerDelay link.Delay // of the proxies
}

// Member is one server process.
type Member struct {
	launch.Member
	SecureURL  string   // the client URL with TLS, when the side is secure
	proxiedURL string   // where the member listens for peers, if a proxy has its peer URL
	joins      bool     // the member is added to a running cluster
	flags      []string // of this member alone
	hostsFile  string   // resolves names in place of DNS, if it is set
	cgroup     string   // in which the member starts, if it is set
	cluster    *Cluster
	process    *launch.Process // nil until the first start
}

// newCertificate makes the one that members and clients share. An API server gives its group every right.
func newCertificate(dir string) (*launch.Certificate, error) {
	return launch.LoopbackCertificate(dir, "bench", "system:masters")
}

// PID of the member's process. The launchers replace themselves by the server, so it is the server's.
func (m *Member) PID() int { return m.process.PID }

func (m *Member) storeFile() string { return filepath.Join(m.DataDir, "member", "snap", "db") }

// StartCluster starts a cluster with empty data folders below dir and waits until it has a leader.
func StartCluster(side Side, members, basePort int, dir string) (*Cluster, error) {
	if err := os.RemoveAll(dir); err != nil {
		return nil, err
	}
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return nil, err
	}
	c := &Cluster{Side: side, Dir: dir}
	c.peerDelay.Set(side.PeerRoundTrip)
	peerScheme := "http"
	if side.PKI != nil {
		peerScheme = "https"
	}
	for i := range members {
		name := fmt.Sprintf("m%d", i)
		m := c.add(launch.Member{Name: name, DataDir: filepath.Join(dir, name),
			ClientURL: fmt.Sprintf("http://127.0.0.1:%d", basePort+2*i),
			PeerURL:   fmt.Sprintf("%s://127.0.0.1:%d", peerScheme, basePort+2*i+1)})
		m.SecureURL = fmt.Sprintf("https://127.0.0.1:%d", basePort+2*members+i)
		if side.PeerRoundTrip > 0 {
			if err := m.listenBehindProxy(basePort + 3*members + i); err != nil {
				c.Stop()
				return nil, err
			}
		}
	}
	began := time.Now()
	for _, m := range c.Members {
		if err := m.Start(); err != nil {
			c.Stop()
			return nil, err
		}
	}
	if err := c.AwaitReady(time.Minute); err != nil {
		c.Stop()
		return nil, err
	}
	c.Startup = time.Since(began)
	return c, nil
}

// listenBehindProxy gives the peer URL to a proxy, and makes the member listen on this port instead.
func (m *Member) listenBehindProxy(port int) error {
	scheme, address, _ := strings.Cut(m.PeerURL, "://")
	target := fmt.Sprintf("127.0.0.1:%d", port)
	proxy, err := m.cluster.peerDelay.Relay(address, target)
	if err == nil {
		m.cluster.proxies, m.proxiedURL = append(m.cluster.proxies, proxy), scheme+"://"+target
	}
	return err
}

// add adds a member without starting it.
func (c *Cluster) add(identity launch.Member) *Member {
	m := &Member{Member: identity, cluster: c}
	c.Members = append(c.Members, m)
	return m
}

func (c *Cluster) identities() (all []launch.Member) {
	for _, m := range c.Members {
		all = append(all, m.Member)
	}
	return all
}

// processesOf leaves out the members that were never started.
func processesOf(members ...*Member) (all []*launch.Process) {
	for _, m := range members {
		if m.process != nil {
			all = append(all, m.process)
		}
	}
	return all
}

// Start runs the member's process; its output goes to a file beside its data.
func (m *Member) Start() error {
	side := m.cluster.Side
	o := launch.Options{Command: inCgroup(m.cgroup, side.Command), Env: side.Env, Cluster: m.cluster.identities(), Existing: m.joins,
		Flags: []string{"--quota-backend-bytes", fmt.Sprint(cmp.Or(side.Quota, 8<<30)), "--log-level", "warn"}}
	if side.Secure {
		o.ListenAlso, o.Certificate = []string{m.SecureURL}, side.PKI
		if side.PKI == nil {
			o.Flags = append(o.Flags, "--auto-tls")
		}
	}
	if m.proxiedURL != "" {
		o.Flags = append(o.Flags, "--listen-peer-urls="+m.proxiedURL)
	}
	if m.hostsFile != "" {
		o.Env = withJavaOption(o.Env, "-Djdk.net.hosts.file="+m.hostsFile)
	}
	if side.LogsCollector {
		o.Env = withJavaOption(o.Env, "-Xlog:gc:file="+m.collectorLog()+"::filecount=0")
	}
	o.Flags = slices.Concat(o.Flags, side.Flags, m.flags)
	process, err := startWithSyncDelay(side.SyncDelay, func() (*launch.Process, error) { return m.Member.Start(o) })
	if err == nil {
		m.process = process
	}
	return err
}

// Healthy asks the member itself.
func (m *Member) Healthy() bool {
	client := http.Client{Timeout: time.Second}
	reply, err := client.Get(m.ClientURL + "/health")
	if err != nil {
		return false
	}
	defer reply.Body.Close()
	body, err := io.ReadAll(reply.Body)
	return err == nil && strings.Contains(string(body), `"health":"true"`)
}

// AwaitReady waits until every member is healthy.
func (c *Cluster) AwaitReady(limit time.Duration) error {
	deadline := time.Now().Add(limit)
	for _, m := range c.Members {
		retry := launch.Retry{Limit: time.Until(deadline), Pause: 5 * time.Millisecond}
		err := retry.Do(func(context.Context) error {
			if !m.Healthy() {
				return errUnhealthy
			}
			return nil
		}, m.process)
		if errors.Is(err, errUnhealthy) {
			err = fmt.Errorf("%s is %w after %v: %s", m.Name, err, limit, m.process.LogTail())
		}
		if err != nil {
			return fmt.Errorf("%s: %w", c.Side.Name, err)
		}
	}
	return nil
}

var errUnhealthy = errors.New("not healthy")

// exited returns an error when a member's process is no longer running.
func (c *Cluster) exited() error { return launch.CheckRunning(processesOf(c.Members...)...) }

// Stop ends all members and removes their data. Only members whose data is kept get a SIGTERM first:
// a leader that stops together with its followers waits seconds for a successor.
func (c *Cluster) Stop() {
	if c.Keep {
		var stopping sync.WaitGroup
		for _, p := range processesOf(c.Members...) {
			stopping.Go(func() { _ = p.Stop(syscall.SIGTERM, 10*time.Second) })
		}
		stopping.Wait()
	}
	c.kill()
	for _, proxy := range c.proxies {
		proxy.Close()
	}
	if !c.Keep {
		os.RemoveAll(c.Dir)
	}
}

// kill sends SIGKILL to all members at once, and returns when they have exited.
func (c *Cluster) kill() { killAll(c.Members) }

func killAll(members []*Member) { launch.Kill(processesOf(members...)...) }

// Kill is SIGKILL; it returns when the process has gone.
func (m *Member) Kill() { launch.Kill(processesOf(m)...) }

// Endpoints lists host:port of all members, the leader's first: a lone client then always pays the
// same way, wherever the election went. It waits for an election that is under way.
func (c *Cluster) Endpoints() ([]string, error) {
	for deadline := time.Now().Add(time.Minute); ; time.Sleep(100 * time.Millisecond) {
		endpoints, err := c.currentEndpoints()
		if !errors.Is(err, errNoSingleLeader) || time.Now().After(deadline) {
			return endpoints, err
		}
	}
}

var errNoSingleLeader = errors.New("the members do not agree on the leader")

func (c *Cluster) currentEndpoints() ([]string, error) {
	var first, rest []string
	for _, m := range c.Members {
		conn, err := m.Dial()
		if err != nil {
			return nil, err
		}
		ctx, cancel := context.WithTimeout(context.Background(), 10*time.Second)
		status, err := pb.NewMaintenanceClient(conn).Status(ctx, &pb.StatusRequest{})
		cancel()
		conn.Close()
		if err != nil {
			return nil, err
		}
		if status.Leader == status.Header.MemberId {
			first = append(first, hostPort(m.ClientURL))
		} else {
			rest = append(rest, hostPort(m.ClientURL))
		}
	}
	if len(first) != 1 {
		return nil, errNoSingleLeader
	}
	return append(first, rest...), nil
}

func (c *Cluster) secureEndpoints() (all []string) {
	for _, m := range c.Members {
		all = append(all, strings.TrimPrefix(m.SecureURL, "https://"))
	}
	return all
}

// Dial opens an ordinary gRPC connection, for what is not measured.
func (m *Member) Dial() (*grpc.ClientConn, error) { return dial(hostPort(m.ClientURL)) }

func dial(endpoint string) (*grpc.ClientConn, error) {
	return grpc.NewClient(endpoint, grpc.WithTransportCredentials(insecure.NewCredentials()),
		// A member that was down is used again as soon as it is back.
		grpc.WithConnectParams(grpc.ConnectParams{MinConnectTimeout: 20 * time.Second,
			Backoff: backoff.Config{BaseDelay: 100 * time.Millisecond, Multiplier: 1, MaxDelay: 100 * time.Millisecond}}),
		grpc.WithDefaultCallOptions(grpc.MaxCallRecvMsgSize(1<<30)))
}
