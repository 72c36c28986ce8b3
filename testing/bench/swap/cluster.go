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

	"dev.etcdj/bench/replay"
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

// process is a running program whose output goes to a file.
type process struct {
	command *exec.Cmd
	log     string
	exited  chan struct{}
}

func startProcess(command []string, log string) (*process, error) {
	out, err := os.OpenFile(log, os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o644)
	if err != nil {
		return nil, err
	}
	defer out.Close()
	p := &process{exec.Command(command[0], command[1:]...), log, make(chan struct{})}
	p.command.Stdout, p.command.Stderr = out, out
	p.command.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	if err := p.command.Start(); err != nil {
		return nil, err
	}
	go func() {
		_ = p.command.Wait() // ProcessState has the status
		close(p.exited)
	}()
	return p, nil
}

func (p *process) running() bool {
	select {
	case <-p.exited:
		return false
	default:
		return true
	}
}

// stop sends the signal and waits for the exit.
func (p *process) stop(signal syscall.Signal) error {
	_ = p.command.Process.Signal(signal) // it fails only when the process has exited
	return p.awaitExit()
}

func (p *process) awaitExit() error {
	select {
	case <-p.exited:
		return nil
	case <-time.After(patience):
		return fmt.Errorf("the process does not exit: %s", p.logTail())
	}
}

func (p *process) logTail() string {
	text, err := os.ReadFile(p.log)
	if err != nil {
		return err.Error()
	}
	return string(text[max(0, len(text)-3000):])
}

// eventually repeats the attempt until it succeeds. It gives up at once when one of the processes has exited.
func eventually(attempt func(context.Context) error, needed ...*process) error {
	began, logged := time.Now(), false
	for ; ; time.Sleep(100 * time.Millisecond) {
		ctx, cancel := context.WithTimeout(context.Background(), attemptLimit)
		err := attempt(ctx)
		cancel()
		for _, p := range needed {
			if !p.running() {
				return fmt.Errorf("%s has exited (%v): %s", filepath.Base(p.log), p.command.ProcessState, p.logTail())
			}
		}
		if err == nil || time.Since(began) > patience {
			return err
		}
		if !logged && time.Since(began) > 10*time.Second {
			logged = true
			fmt.Fprintf(os.Stderr, "still waiting: %.500v\n", err)
		}
	}
}

// member keeps its flags and its data directory, whichever program runs it.
type member struct {
	name, dataDir, clientURL, peerURL string
	flags                             []string
	id                                uint64
	learner, ours                     bool
	process                           *process
	admin                             *clientv3.Client // reaches only this member, as the certificate's user
}

func (m *member) String() string { return m.name + " (" + programName(m.ours) + ")" }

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
	c = &cluster{Config: config, http: &http.Client{Transport: &http.Transport{TLSClientConfig: config.TLS.Clone(), DisableKeepAlives: true}}}
	var listed []string
	for i := range 4 {
		name := fmt.Sprint("m", i+1)
		m := &member{name: name, dataDir: filepath.Join(c.Dir, name), learner: i == 3,
			clientURL: fmt.Sprint("https://127.0.0.1:", c.BasePort+2*i), peerURL: fmt.Sprint("https://127.0.0.1:", c.BasePort+2*i+1)}
		if m.admin, err = c.connect("", m.clientURL); err != nil {
			return c, err
		}
		c.members = append(c.members, m)
		listed = append(listed, m.name+"="+m.peerURL)
	}
	for _, m := range c.members {
		initial, state := listed[:3], "new"
		if m.learner {
			initial, state = listed, "existing"
		}
		m.flags = append([]string{"--name", m.name, "--data-dir", m.dataDir,
			"--listen-client-urls", m.clientURL, "--advertise-client-urls", m.clientURL,
			"--listen-peer-urls", m.peerURL, "--initial-advertise-peer-urls", m.peerURL,
			"--initial-cluster", strings.Join(initial, ","), "--initial-cluster-state", state,
			"--bcrypt-cost", "4", "--snapshot-count", strconv.Itoa(snapshotEntries)}, c.TLSFlags...)
		if c.Version != "3.5" {
			m.flags = append(m.flags, "--snapshot-catchup-entries", strconv.Itoa(catchUpEntries), "--watch-progress-notify-interval", "5s")
		}
	}
	c.admin, err = c.connect("", c.voterURLs()...)
	return c, err
}

// connect logs in as the user, or uses the certificate's name if the user is empty.
func (c *cluster) connect(user string, urls ...string) (*clientv3.Client, error) {
	config := clientv3.Config{Endpoints: urls, TLS: c.TLS, Logger: zap.NewNop(), DialOptions: []grpc.DialOption{replay.QuickReconnect}}
	if user != "" {
		config.Username, config.Password, config.DialTimeout = user, password, attemptLimit
	}
	return clientv3.New(config)
}

func (c *cluster) voterURLs() (urls []string) {
	for _, m := range c.members {
		if !m.learner {
			urls = append(urls, m.clientURL)
		}
	}
	return urls
}

func (c *cluster) close() {
	for _, m := range c.members {
		if m.process != nil {
			_ = m.process.stop(syscall.SIGKILL)
		}
		m.admin.Close()
	}
	if c.admin != nil {
		c.admin.Close()
	}
}

func (c *cluster) start(m *member, ours bool) (err error) {
	command := []string{filepath.Join(c.EtcdDir, "etcd")}
	if m.ours = ours; ours {
		command = c.Server
	}
	m.process, err = startProcess(slices.Concat(command, m.flags), m.dataDir+".log")
	return err
}

// stop ends the member's process, which is then no longer expected to run.
func (m *member) stop(signal syscall.Signal) error {
	err := m.process.stop(signal)
	if err == nil {
		m.process = nil
	}
	return err
}

// eventually also fails when a member has exited by itself.
func (c *cluster) eventually(attempt func(context.Context) error) error {
	var needed []*process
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
		status, err := m.admin.Status(ctx, m.clientURL)
		if err != nil {
			return fmt.Errorf("status of %v: %w", m, err)
		}
		if revision == 0 {
			put, err := c.admin.Put(ctx, "/swap/probe", m.name)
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
		status, err := next.admin.Status(ctx, next.clientURL)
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
		response, err := m.admin.HashKV(ctx, m.clientURL, revision)
		if err != nil {
			return h, err
		}
		return hash{response.Hash, response.CompactRevision}, nil
	}
	body, err := c.get(ctx, m.peerURL+"/members/hashkv", fmt.Sprintf(`{"revision":%d}`, revision))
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
			body, err := c.get(ctx, m.clientURL+"/version", "")
			if err != nil {
				return err
			}
			status, err := m.admin.Status(ctx, m.clientURL)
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
	body, err := c.get(ctx, m.clientURL+"/metrics", "")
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
