package main

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"runtime"
	"strings"
	"sync/atomic"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// The harness, the clients and the control plane run in the hub's network namespace. Each member has a
// namespace with one link to the hub, which routes between them. No link leads out of the run.

// prepareHub sets up the namespaces that this process was started in.
func prepareHub() error {
	if os.Getpid() != 1 {
		return fmt.Errorf("%s is set, but this process has no namespaces of its own", insideVariable)
	}
	if err := syscall.Mount("", "/", "", syscall.MS_REC|syscall.MS_PRIVATE, ""); err != nil {
		return fmt.Errorf("cannot make the mounts private: %w", err)
	}
	if err := os.MkdirAll("/run/netns", 0o755); err != nil {
		return err
	}
	// libfaketime names files in /dev/shm after process IDs, which other runs use too.
	for folder, kind := range map[string]string{"/proc": "proc", "/run/netns": "tmpfs", "/dev/shm": "tmpfs"} {
		if err := syscall.Mount(kind, folder, kind, 0, ""); err != nil {
			return fmt.Errorf("cannot mount %s: %w", folder, err)
		}
	}
	// These settings belong to the hub's namespace. A delayed packet comes from another device than its sender's.
	for setting, value := range map[string]string{"ip_forward": "1", "conf/all/rp_filter": "0", "conf/default/rp_filter": "0"} {
		if err := os.WriteFile("/proc/sys/net/ipv4/"+setting, []byte(value), 0o644); err != nil {
			return err
		}
	}
	_, err := runTool("", "ip", "link", "set", "lo", "up")
	return err
}

// addNamespace makes a network namespace with a link to the hub, and returns its address.
func addNamespace(name string, number int) (string, error) {
	hub, address := fmt.Sprintf("10.55.%d.1", number), fmt.Sprintf("10.55.%d.2", number)
	names := strings.NewReplacer("NAME", name, "HUB", hub, "ADDRESS", address)
	if _, err := runTool(names.Replace(`netns add NAME
link add name NAME type veth peer name eth0 netns NAME
address add HUB/24 dev NAME
link set dev NAME up
`), "ip", "-batch", "-"); err != nil {
		return "", err
	}
	_, err := runTool(names.Replace(`link set dev lo up
address add ADDRESS/24 dev eth0
link set dev eth0 up
route add default via HUB
`), "ip", "-netns", name, "-batch", "-")
	return address, err
}

// limitRetransmissionPause makes TCP repeat a lost packet every second in the caller's namespace. Otherwise the
// pause doubles, and a link recovers up to its outage's length later, by when its first packet happened to be
// lost. Kernels before Linux 6.15 lack the setting.
func limitRetransmissionPause() error {
	const pause = "/proc/sys/net/ipv4/tcp_rto_max_ms"
	if _, err := os.Stat(pause); err != nil {
		return nil
	}
	// The usual 15 repeats would now end a connection within a hiccup.
	return errors.Join(os.WriteFile(pause, []byte("1000"), 0o644), os.WriteFile("/proc/sys/net/ipv4/tcp_retries2", []byte("255"), 0o644))
}

// inNamespace calls open in a member's network namespace. A socket stays in the namespace that it was made in.
func inNamespace[T any](name string, open func() (T, error)) (socket T, err error) {
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	hub, err := os.Open("/proc/thread-self/ns/net")
	if err != nil {
		return socket, err
	}
	defer hub.Close()
	target, err := os.Open("/run/netns/" + name)
	if err != nil {
		return socket, err
	}
	defer target.Close()
	if err := unix.Setns(int(target.Fd()), unix.CLONE_NEWNET); err != nil {
		return socket, err
	}
	socket, err = open()
	if err := unix.Setns(int(hub.Fd()), unix.CLONE_NEWNET); err != nil {
		panic(fmt.Errorf("a thread cannot return to the hub's namespace: %w", err))
	}
	return socket, err
}

// cpuCounter adds up the CPU time of processes that have exited.
type cpuCounter struct{ nanoseconds atomic.Int64 }

func (c *cpuCounter) add(state *os.ProcessState) {
	if state != nil {
		c.nanoseconds.Add(int64(state.UserTime() + state.SystemTime()))
	}
}

func (c *cpuCounter) total() time.Duration { return time.Duration(c.nanoseconds.Load()) }

var toolCPU, memberCPU cpuCounter

// usedCPU returns the CPU time of syscall.RUSAGE_SELF or syscall.RUSAGE_CHILDREN.
func usedCPU(who int) time.Duration {
	var usage syscall.Rusage
	syscall.Getrusage(who, &usage)
	return time.Duration(usage.Utime.Nano() + usage.Stime.Nano())
}

// runTool runs a program to its end, and returns what it printed.
func runTool(input, program string, arguments ...string) (string, error) {
	command := exec.Command(program, arguments...)
	command.Stdin = strings.NewReader(input)
	output, err := command.CombinedOutput()
	toolCPU.add(command.ProcessState)
	if err != nil {
		return "", fmt.Errorf("%s: %w: %s", command, err, strings.TrimSpace(string(output)))
	}
	return string(output), nil
}
