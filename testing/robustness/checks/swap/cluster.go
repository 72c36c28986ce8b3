package swap

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"dev.etcdj/testing/kit/launch"
	"dev.etcdj/testing/kit/replay"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
	"google.golang.org/grpc"
)

const (
	// patience is how long a step may take on a busy machine.
	patience = 3 * time.Minute
	// attemptLimit is short, because etcd members drop requests when the leader changes.
	attemptLimit = 3 * time.Second
)

// eventually repeats the attempt until it succeeds. It gives up at once when one of the processes has exited.
func eventually(attempt func(context.Context) error, needed ...*launch.Process) error {
	began, logged := time.Now(), false
	return launch.Retry{Limit: patience, Timeout: attemptLimit, Pause: 100 * time.Millisecond}.Do(func(ctx context.Context) error {
		err := attempt(ctx)
		if err != nil && !logged && time.Since(began) > 10*time.Second {
			logged = true
			fmt.Fprintf(os.Stderr, "still waiting: %.500v\n", err)
		}
		return err
	}, needed...)
}

// member keeps its flags and its data directory, whichever program runs it.
type member struct {
	launch.Identity
	options       launch.Options
	id            uint64
	learner, ours bool
	process       *launch.Process
	admin         *clientv3.Client // reaches only this member, as the certificate's user
}

func (m *member) String() string { return m.Name + " (" + programName(m.ours) + ")" }

func programName(ours bool) string {
	if ours {
		return "etcd-j"
	}
	return "etcd"
}

// cluster has three voters and a learner.
type cluster struct {
	Config
	members []*member
	id      uint64
	admin   *clientv3.Client // reaches all voters
	http    *http.Client
}

// A follower that is this many entries behind needs a snapshot. A swap under the load alone does not.
const snapshotEntries, catchUpEntries = 200, 600

func newCluster(config Config) (c *cluster, err error) {
	c = &cluster{Config: config, http: &http.Client{Transport: &http.Transport{TLSClientConfig: config.Certificate.Client.Clone(), DisableKeepAlives: true}}}
	var listed []launch.Identity
	for i := range 4 {
		name := fmt.Sprint("m", i+1)
		m := &member{learner: i == 3, Identity: launch.Identity{Name: name, DataDir: filepath.Join(c.Dir, name),
			ClientURL: fmt.Sprint("https://127.0.0.1:", c.BasePort+2*i), PeerURL: fmt.Sprint("https://127.0.0.1:", c.BasePort+2*i+1)}}
		if m.admin, err = c.connect("", m.ClientURL); err != nil {
			return c, err
		}
		c.members = append(c.members, m)
		listed = append(listed, m.Identity)
	}
	for _, m := range c.members {
		m.options = launch.Options{Cluster: listed[:3], Certificate: c.Certificate,
			Flags: []string{"--bcrypt-cost", "4", "--snapshot-count", strconv.Itoa(snapshotEntries)}}
		if m.learner {
			m.options.Cluster, m.options.Existing = listed, true
		}
		if c.Version != "3.5" {
			m.options.Flags = append(m.options.Flags, "--snapshot-catchup-entries", strconv.Itoa(catchUpEntries), "--watch-progress-notify-interval", "5s")
		}
	}
	c.admin, err = c.connect("", c.voterURLs()...)
	return c, err
}

// connect logs in as the user, or uses the certificate's name if the user is empty.
func (c *cluster) connect(user string, urls ...string) (*clientv3.Client, error) {
	config := clientv3.Config{Endpoints: urls, TLS: c.Certificate.Client, Logger: zap.NewNop(), DialOptions: []grpc.DialOption{replay.QuickReconnect}}
	if user != "" {
		config.Username, config.Password, config.DialTimeout = user, password, attemptLimit
	}
	return clientv3.New(config)
}

func (c *cluster) voterURLs() (urls []string) {
	for _, m := range c.members {
		if !m.learner {
			urls = append(urls, m.ClientURL)
		}
	}
	return urls
}

func (c *cluster) close() {
	for _, m := range c.members {
		if m.process != nil {
			launch.Kill(m.process)
		}
		m.admin.Close()
	}
	if c.admin != nil {
		c.admin.Close()
	}
}

func (c *cluster) start(m *member, ours bool) (err error) {
	m.options.Command = []string{filepath.Join(c.EtcdDir, "etcd")}
	if m.ours = ours; ours {
		m.options.Command = c.Server
	}
	m.process, err = m.Start(m.options)
	return err
}

// stop ends the member's process, which is then no longer expected to run.
func (m *member) stop(signal syscall.Signal) error {
	err := m.process.Stop(signal, patience)
	if err == nil {
		m.process = nil
	}
	return err
}

// eventually also fails when a member has exited by itself.
func (c *cluster) eventually(attempt func(context.Context) error) error {
	var needed []*launch.Process
	for _, m := range c.members {
		if m.process != nil {
			needed = append(needed, m.process)
		}
	}
	return eventually(attempt, needed...)
}

// awaitServing waits until the member runs the expected program under its old ids, and has applied a new write.
func (c *cluster) awaitServing(m *member) error {
	var revision int64
	return c.eventually(func(ctx context.Context) error {
		status, err := m.admin.Status(ctx, m.ClientURL)
		if err != nil {
			return fmt.Errorf("status of %v: %w", m, err)
		}
		if revision == 0 {
			put, err := c.admin.Put(ctx, "/swap/probe", m.Name)
			if err != nil {
				return err
			}
			revision = put.Header.Revision
		}
		if m.id == 0 {
			m.id = status.Header.MemberId
		}
		if c.id == 0 {
			c.id = status.Header.ClusterId
		}
		switch {
		case status.Header.MemberId != m.id || status.Header.ClusterId != c.id || status.IsLearner != m.learner:
			return fmt.Errorf("%v was member %x of cluster %x, and now reports %v", m, m.id, c.id, status)
		case !m.ours && !strings.HasPrefix(status.Version, c.Version+"."):
			return fmt.Errorf("%v runs version %s", m, status.Version)
		case status.Header.Revision < revision:
			return fmt.Errorf("%v is at revision %d of %d", m, status.Header.Revision, revision)
		}
		return nil
	})
}

func (c *cluster) lead(next *member) error {
	return c.eventually(func(ctx context.Context) error {
		status, err := next.admin.Status(ctx, next.ClientURL)
		if err != nil || status.Leader == next.id {
			return err
		}
		for _, m := range c.members {
			if m.id == status.Leader {
				_, err = m.admin.MoveLeader(ctx, next.id)
			}
		}
		return errors.Join(fmt.Errorf("%v is not the leader", next), err)
	})
}

// get returns the body of a response with status 200.
func (c *cluster) get(ctx context.Context, url, body string) ([]byte, error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, url, strings.NewReader(body))
	if err != nil {
		return nil, err
	}
	request.Header.Set("X-Etcd-Cluster-ID", strconv.FormatUint(c.id, 16))
	return fetch(c.http, request, http.StatusOK)
}

func fetch(client *http.Client, request *http.Request, statuses ...int) ([]byte, error) {
	response, err := client.Do(request)
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	if err == nil && !slices.Contains(statuses, response.StatusCode) {
		err = fmt.Errorf("%s: %s: %s", request.URL, response.Status, body)
	}
	return body, err
}

type hash struct {
	Hash            uint32 `json:"hash"`
	CompactRevision int64  `json:"compact_revision"`
}

// hashKV asks a learner on its peer port, because it refuses the call of clients.
func (c *cluster) hashKV(ctx context.Context, m *member, revision int64) (h hash, err error) {
	if !m.learner {
		response, err := m.admin.HashKV(ctx, m.ClientURL, revision)
		if err != nil {
			return h, err
		}
		return hash{response.Hash, response.CompactRevision}, nil
	}
	body, err := c.get(ctx, m.PeerURL+"/members/hashkv", fmt.Sprintf(`{"revision":%d}`, revision))
	if err != nil {
		return h, err
	}
	err = json.Unmarshal(body, &h)
	return h, err
}

func (c *cluster) compareHashes(revision int64) error {
	return c.eventually(func(ctx context.Context) error {
		var first hash
		for i, m := range c.members {
			h, err := c.hashKV(ctx, m, revision)
			switch {
			case err != nil:
				return fmt.Errorf("HashKV of %v: %w", m, err)
			case i == 0:
				first = h
			case h != first:
				return fmt.Errorf("at revision %d, %v has %+v and %v has %+v", revision, c.members[0], first, m, h)
			}
		}
		return nil
	})
}

// awaitVersion waits until every member reports this cluster and storage version, and this state of a downgrade.
func (c *cluster) awaitVersion(version string, downgrading bool) error {
	return c.eventually(func(ctx context.Context) error {
		for _, m := range c.members {
			body, err := c.get(ctx, m.ClientURL+"/version", "")
			if err != nil {
				return err
			}
			status, err := m.admin.Status(ctx, m.ClientURL)
			if err != nil {
				return err
			}
			if !strings.Contains(string(body), `"etcdcluster":"`+version+`.0"`) || status.StorageVersion != version+".0" ||
				status.DowngradeInfo.GetEnabled() != downgrading {
				return fmt.Errorf("%v reports %s and %v", m, body, status)
			}
		}
		return nil
	})
}

// snapshotsReceived counts since the member's start.
func (c *cluster) snapshotsReceived(ctx context.Context, m *member) (count float64, err error) {
	body, err := c.get(ctx, m.ClientURL+"/metrics", "")
	for lines := bufio.NewScanner(strings.NewReader(string(body))); err == nil && lines.Scan(); {
		if line := lines.Text(); strings.HasPrefix(line, "etcd_network_snapshot_receive_success{") {
			var n float64
			n, err = strconv.ParseFloat(line[strings.LastIndex(line, " ")+1:], 64)
			count += n
		}
	}
	return count, err
}

func runCommand(command ...string) error {
	ctx, cancel := context.WithTimeout(context.Background(), patience)
	defer cancel()
	if output, err := exec.CommandContext(ctx, command[0], command[1:]...).CombinedOutput(); err != nil {
		return fmt.Errorf("%s: %w: %s", strings.Join(command, " "), err, output)
	}
	return nil
}
