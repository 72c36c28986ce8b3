package main

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
)

// profilerLibrary is async-profiler's agent; the launcher script fetches it.
var profilerLibrary = os.Getenv("ETCDJ_BENCH_PROFILER")

// profiling is a profile being taken of the leader while a case is measured.
type profiling struct {
	pid  int
	file string
}

// startProfile attaches the profiler to our server, if profiles are wanted. Attaching at run time
// leaves start and warm-up out of the profile, and the server's start as it is without.
func (b *Bench) startProfile() (*profiling, error) { return b.profileTo(b.Profile) }

// profileFile is the name of a profile without its suffix, or empty without --profile.
func (s *setup) profileFile(name string, members int) string {
	if s.profile == "" {
		return ""
	}
	return filepath.Join(s.profile, fmt.Sprintf("%s-%d", name, members))
}

// profiled takes one profile of all turns that play runs. The bench is nil in a run without etcd-j.
func profiled(b *Bench, file string, play func() error) error {
	if b == nil {
		return play()
	}
	p, err := b.profileTo(file)
	if err != nil {
		return err
	}
	return errors.Join(play(), p.stop())
}

func (b *Bench) profileTo(file string) (*profiling, error) {
	if file == "" || b.Cluster.Side.Name != us {
		return nil, nil
	}
	p := &profiling{pid: b.leader().PID(), file: file}
	return p, p.tell("start,event=ctimer,interval=500us,threads")
}

func (p *profiling) stop() error {
	if p == nil {
		return nil
	}
	if err := p.tell("dump,threads,flamegraph,file=" + p.file + ".html"); err != nil {
		return err
	}
	return p.tell("stop,threads,collapsed,file=" + p.file + ".collapsed")
}

func (p *profiling) tell(command string) error {
	out, err := jcmd(p.pid, "JVMTI.agent_load", profilerLibrary, `"`+command+`"`)
	if err != nil || !strings.Contains(string(out), "return code: 0") {
		return fmt.Errorf("profiler: %s: %v: %s", command, err, out)
	}
	return nil
}

// jcmd runs the tool of the process's own JDK.
func jcmd(pid int, command ...string) ([]byte, error) {
	java, err := os.Readlink(fmt.Sprintf("/proc/%d/exe", pid))
	if err != nil {
		return nil, err
	}
	return exec.Command(filepath.Join(filepath.Dir(java), "jcmd"), append([]string{fmt.Sprint(pid)}, command...)...).CombinedOutput()
}

func (b *Bench) leader() *Member {
	for _, m := range b.Cluster.Members {
		if m.Endpoint() == b.Endpoints[0] {
			return m
		}
	}
	return b.Cluster.Members[0]
}
