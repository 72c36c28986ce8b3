package main

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"sync"
	"syscall"
	"time"

	"dev.etcdj/testing/kit/launch"
	clientv3 "go.etcd.io/etcd/client/v3"
)

// member is one place in the cluster. Its name and address outlast restarts and replacements.
type member struct {
	cluster       *cluster
	name, address string
	// folder has the logs; disk is the mount point of the member's file system.
	folder, disk string
	certificate  *launch.Certificate
	client       *clientv3.Client
	// realEtcd is true if the member runs etcd, and proxied if its peers reach it through a proxy.
	realEtcd, proxied bool
	badLinks          badLinks

	// A fault holds processFault while it stops, pauses or replaces the process, and one of the others
	// while it is in effect. A fault takes one of these locks of each of its members, in the members' order.
	processFault, slowDiskFault, fullDiskFault, clockFault sync.Mutex

	mu sync.Mutex
	// The fields below are guarded by mu.
	program string
	// joined is true once the member has been added to the running cluster.
	joined  bool
	process *process
	// wanted is true while the member should run, so that it is started again if it exits.
	wanted   bool
	diskFull bool
	// diskFreed is when the disk last stopped being full.
	diskFreed time.Time
	// fullDiskSpans are the parts of the logs in which the member may report a full disk.
	fullDiskSpans []*logSpan
	// leaving is true while the member's removal is under way, and joining until its successor has started.
	leaving, joining bool
}

// process is one start of a member.
type process struct {
	*launch.Process
	// number counts the starts of the member, from 1.
	number int
	// exited is closed when the process has exited and its exit has been judged.
	exited chan struct{}
	// sent is the signal that was sent to end the process, or 0. It is guarded by member.mu.
	sent syscall.Signal
}

func (p *process) running() bool {
	select {
	case <-p.exited:
		return false
	default:
		return true
	}
}

func (m *member) clientURL() string { return m.cluster.clientScheme() + m.address + ":2379" }
func (m *member) peerURL() string   { return "https://" + m.address + ":2380" }
func (m *member) dataDir() string   { return filepath.Join(m.disk, "data") }
func (m *member) clockFile() string { return filepath.Join(m.folder, "clock") }

func (m *member) isLearner() bool {
	return m == m.cluster.learner || slices.Contains(m.cluster.replicas, m)
}

func (m *member) identity() launch.Identity {
	return launch.Identity{Name: m.name, DataDir: m.dataDir(), ClientURL: m.clientURL(), PeerURL: m.peerURL()}
}

const dumpSuffix = ".stdout"

// dumpFile is the standard output of a process, where a JVM prints its threads and its heap on SIGQUIT.
func (p *process) dumpFile() string { return p.Log + dumpSuffix }

// update changes fields that mu guards.
func (m *member) update(change func()) {
	m.mu.Lock()
	defer m.mu.Unlock()
	change()
}

// current returns the newest process, which may have exited.
func (m *member) current() *process {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.process
}

// start starts the member unless it runs. It does not wait until the member serves.
func (m *member) start() error {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.wanted = true
	return m.startLocked()
}

func (m *member) startLocked() error {
	p := &process{number: 1, exited: make(chan struct{})}
	if m.process != nil {
		if m.process.running() {
			return nil
		}
		p.number = m.process.number + 1
	}
	suffix := ".log"
	if m.program == m.cluster.programs.Release {
		suffix = releaseLogSuffix
	}
	log := filepath.Join(m.folder, fmt.Sprintf("%03d%s", p.number, suffix))
	stdout, err := os.Create(log + dumpSuffix)
	if err != nil {
		return err
	}
	defer stdout.Close()
	// A JVM that is killed leaves the native libraries that it has unpacked.
	temporary := filepath.Join(m.folder, "tmp")
	if err := errors.Join(os.RemoveAll(temporary), os.Mkdir(temporary, 0o700)); err != nil {
		return err
	}
	proxiedURL := ""
	if m.proxied {
		proxiedURL = "https://" + proxiedAddress
	}
	p.Process, err = m.identity().Start(launch.Options{Command: []string{"nsenter", "--net=/run/netns/" + m.name, m.program},
		Cluster: m.cluster.initialCluster(m), Existing: m.joined, Certificate: m.certificate, Flags: m.cluster.flags(m),
		Env: m.cluster.environment(m, temporary), Dir: m.folder, Log: log, Stdout: stdout,
		ProxiedURL: proxiedURL, OwnSession: m.cluster.options.comparesHiccups()})
	if err != nil {
		return err
	}
	m.process = p
	m.cluster.logf("%s starts %s, log %s", m.name, m.program, filepath.Base(p.Log))
	go m.supervise(p)
	return nil
}

// supervise judges the exit of the process. If the member should run, it starts it again as systemd would.
func (m *member) supervise(p *process) {
	state := p.Wait()
	memberCPU.add(state)
	log, _ := os.ReadFile(p.Log)
	m.update(func() {
		cause := exitCause(exit{status: state.Sys().(syscall.WaitStatus), sent: p.sent, log: log,
			diskFull: m.diskFull || time.Since(m.diskFreed) < fullDiskAftermath, leaving: m.leaving, joining: m.joining})
		m.cluster.recordExit(m, p, state, cause)
		close(p.exited)
	})
	for again := true; again; {
		time.Sleep(2 * time.Second)
		m.update(func() {
			again = m.wanted && m.process == p
			if again && !m.diskFull {
				if err := m.startLocked(); err != nil {
					m.cluster.logf("%s cannot start: %v", m.name, err)
				}
			}
		})
	}
}

// fullDiskAftermath is how long after a full disk a member may still exit for it, if it was paused or starved.
const fullDiskAftermath = 30 * time.Second

// releaseLogSuffix ends the name of the log of a process that runs the release.
const releaseLogSuffix = "-release.log"

// exit is what is known about the end of a process.
type exit struct {
	status                     syscall.WaitStatus
	sent                       syscall.Signal
	log                        []byte
	diskFull, leaving, joining bool
}

var (
	fullDiskText = regexp.MustCompile(`(?i)the disk of \S+ is full|its disk is full|no room on disk|no space left on device`)
	// etcd fails so if it learns of its removal before it serves.
	removedAtStartText = regexp.MustCompile(`"msg":"listener failed","error":"server is stopping"`)
	// A new member gives up if a fault keeps it from asking the others for the members or their version.
	cannotJoinText = regexp.MustCompile(`cannot fetch cluster info from peer urls|incompatible with current running cluster`)
)

// exitCause names what made a member exit. It is empty if the documentation allows no such exit.
func exitCause(e exit) string {
	lastLines := e.log[max(0, len(e.log)-32<<10):]
	switch {
	case e.sent == syscall.SIGKILL && e.status.Signal() == syscall.SIGKILL:
		return "SIGKILL"
	case e.sent == syscall.SIGTERM && (e.status.Signal() == syscall.SIGTERM || e.status.ExitStatus() == 143):
		return "SIGTERM"
	case e.leaving && (e.status.ExitStatus() == 0 || e.status.ExitStatus() == 1 && removedAtStartText.Match(lastLines)):
		return "removal"
	case e.diskFull && e.status.ExitStatus() > 0 && fullDiskText.Match(lastLines):
		return "full disk"
	case e.joining && e.status.ExitStatus() == 1 && cannotJoinText.Match(lastLines):
		return "no peer to join"
	}
	return ""
}

// stop sends the signal and waits for the exit. A member that does not exit is killed, and that is an error.
func (m *member) stop(signal syscall.Signal) error {
	var p *process
	m.update(func() {
		m.wanted = false
		if p = m.process; p != nil {
			p.sent = signal
			p.Signal(signal)
		}
	})
	if p == nil {
		return nil
	}
	select {
	case <-p.exited:
		return nil
	case <-time.After(patience):
	}
	p.Signal(syscall.SIGQUIT)
	time.Sleep(5 * time.Second)
	m.update(func() { p.sent = syscall.SIGKILL })
	p.Signal(syscall.SIGKILL)
	<-p.exited
	return fmt.Errorf("%s did not exit within %v of the signal %q; see %s", m.name, patience, signal, p.Log)
}
