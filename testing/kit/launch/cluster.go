package launch

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"

	"dev.etcdj/testing/kit/link"
	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
)

// Side says which server the members of a cluster run, and how.
type Side struct {
	Name    string
	Command []string // what to run; the flags follow
	Env     []string
	Secure  bool         // reached by TLS too
	PKI     *Certificate // with Secure: clients and peers use mutual TLS; nil for self-signed certificates
	Flags   []string     // further flags of each member
	Quota   int64        // --quota-backend-bytes; 0 for 8 GiB
	// PeerRoundTrip, if it is not 0, is added between members by a proxy at each peer URL.
	PeerRoundTrip time.Duration
	// SyncDelay is added to each fsync and fdatasync of a member.
	SyncDelay time.Duration
	// LogsCollector makes each JVM log its garbage collections beside its data.
	LogsCollector bool
	// PortOffset is added to the first port, for sides that run at the same time.
	PortOffset int
	// StartLimit is how long a new cluster may take to become healthy; 0 for a minute.
	StartLimit time.Duration
}

// Cluster is a running cluster of one side, with fresh data of its own.
type Cluster struct {
	Side      Side
	Dir       string
	Keep      bool // leave the data when stopped, to look at
	Members   []*Member
	Startup   time.Duration // until all members were healthy
	Proxies   []*link.Relay
	PeerDelay link.Delay // of the proxies
}

// StartCluster starts a cluster with empty data folders below dir and waits until it has a leader.
func StartCluster(side Side, members, basePort int, dir string) (*Cluster, error) {
	if err := os.RemoveAll(dir); err != nil {
		return nil, err
	}
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return nil, err
	}
	c := &Cluster{Side: side, Dir: dir}
	basePort += side.PortOffset
	c.PeerDelay.Set(side.PeerRoundTrip)
	peerScheme := "http"
	if side.PKI != nil {
		peerScheme = "https"
	}
	for i := range members {
		name := fmt.Sprintf("m%d", i)
		m := c.Add(Identity{Name: name, DataDir: filepath.Join(dir, name),
			ClientURL: fmt.Sprintf("http://127.0.0.1:%d", basePort+2*i),
			PeerURL:   fmt.Sprintf("%s://127.0.0.1:%d", peerScheme, basePort+2*i+1)})
		m.SecureURL = fmt.Sprintf("https://127.0.0.1:%d", basePort+2*members+i)
		if side.PeerRoundTrip > 0 {
			if err := m.ListenBehindProxy(basePort + 3*members + i); err != nil {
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
	if err := c.AwaitReady(cmp.Or(side.StartLimit, time.Minute)); err != nil {
		c.Stop()
		return nil, err
	}
	c.Startup = time.Since(began)
	return c, nil
}

// NewMember returns a member that is not among the Members yet.
func (c *Cluster) NewMember(identity Identity) *Member {
	return &Member{Identity: identity, cluster: c}
}

// Add adds a member without starting it.
func (c *Cluster) Add(identity Identity) *Member {
	m := c.NewMember(identity)
	c.Members = append(c.Members, m)
	return m
}

// Identities is the initial cluster.
func (c *Cluster) Identities() (all []Identity) {
	for _, m := range c.Members {
		all = append(all, m.Identity)
	}
	return all
}

// AwaitReady waits until every member is healthy.
func (c *Cluster) AwaitReady(limit time.Duration) error {
	deadline := time.Now().Add(limit)
	for _, m := range c.Members {
		retry := Retry{Limit: time.Until(deadline), Pause: 5 * time.Millisecond}
		err := retry.Do(func(context.Context) error {
			if !m.Healthy() {
				return errUnhealthy
			}
			return nil
		}, m.Process)
		if errors.Is(err, errUnhealthy) {
			err = fmt.Errorf("%s is %w after %v: %s", m.Name, err, limit, m.Process.LogTail())
		}
		if err != nil {
			return fmt.Errorf("%s: %w", c.Side.Name, err)
		}
	}
	return nil
}

var errUnhealthy = errors.New("not healthy")

// Exited returns an error when a member's process is no longer running.
func (c *Cluster) Exited() error { return CheckRunning(c.Processes()...) }

// Stop ends all members and removes their data. Only members whose data is kept get a SIGTERM first:
// a leader that stops together with its followers waits seconds for a successor.
func (c *Cluster) Stop() {
	if c.Keep {
		var stopping sync.WaitGroup
		for _, p := range c.Processes() {
			stopping.Go(func() { _ = p.Stop(syscall.SIGTERM, 10*time.Second) })
		}
		stopping.Wait()
	}
	c.Kill()
	for _, proxy := range c.Proxies {
		proxy.Close()
	}
	if !c.Keep {
		os.RemoveAll(c.Dir)
	}
}

// Kill sends SIGKILL to all members at once, and returns when they have exited.
func (c *Cluster) Kill() { Kill(c.Processes()...) }

// Processes leaves out the members that were never started.
func (c *Cluster) Processes() (all []*Process) {
	for _, m := range c.Members {
		if m.Process != nil {
			all = append(all, m.Process)
		}
	}
	return all
}

// At returns the member with one of the Endpoints.
func (c *Cluster) At(endpoint string) *Member {
	return c.Members[slices.IndexFunc(c.Members, func(m *Member) bool { return m.Endpoint() == endpoint })]
}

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
			first = append(first, m.Endpoint())
		} else {
			rest = append(rest, m.Endpoint())
		}
	}
	if len(first) != 1 {
		return nil, errNoSingleLeader
	}
	return append(first, rest...), nil
}

// SecureEndpoints lists host:port of each SecureURL, in the order of the members.
func (c *Cluster) SecureEndpoints() (all []string) {
	for _, m := range c.Members {
		all = append(all, strings.TrimPrefix(m.SecureURL, "https://"))
	}
	return all
}

// Say writes a line of progress to the standard error.
func (s Side) Say(format string, args ...any) {
	fmt.Fprintf(os.Stderr, "%s %s: %s\n", time.Now().Format(time.TimeOnly), s.Name, fmt.Sprintf(format, args...))
}

// CheckDisk refuses a folder in memory, where an fsync costs nothing.
func CheckDisk(folder string) error {
	if err := os.MkdirAll(folder, 0o755); err != nil {
		return err
	}
	var fs syscall.Statfs_t
	if err := syscall.Statfs(folder, &fs); err != nil {
		return err
	}
	const tmpfs, ramfs = 0x01021994, 0x858458f6
	if fs.Type == tmpfs || fs.Type == ramfs {
		return fmt.Errorf("%s lies in memory: name a folder on a disk with --folder", folder)
	}
	return nil
}
