package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"sync"
	"sync/atomic"
	"syscall"
	"time"
)

func processLock(m *member) *sync.Mutex { return &m.processFault }

func (n *nemesis) kill(f fault, members []*member) (bool, error) {
	return restart(members, syscall.SIGKILL, f.downtime())
}

func (n *nemesis) terminate(f fault, members []*member) (bool, error) {
	return restart(members, syscall.SIGTERM, f.downtime())
}

// downtime leaves half of an overlapping fault's time for the start.
func (f fault) downtime() time.Duration {
	if f.alone {
		return f.lasts
	}
	return f.lasts / 2
}

func restart(members []*member, signal syscall.Signal, downtime time.Duration) (bool, error) {
	defer lockAll(members, processLock)()
	var hit atomic.Bool
	err := each(members, func(m *member) error {
		if m.current().running() {
			hit.Store(true)
		}
		err := m.stop(signal)
		time.Sleep(downtime)
		return errors.Join(err, m.start())
	})
	return hit.Load(), err
}

// upgrade restarts the member with the program under test.
func (n *nemesis) upgrade(_ fault, members []*member) (bool, error) {
	defer lockAll(members, processLock)()
	m := members[0]
	err := m.stop(syscall.SIGTERM)
	m.update(func() { m.program = n.cluster.programs.Server })
	return true, errors.Join(err, m.start())
}

func (n *nemesis) pause(f fault, members []*member) (bool, error) {
	defer lockAll(members, processLock)()
	hit := false
	for _, m := range members {
		p := m.current()
		if p.Signal(syscall.SIGSTOP) == nil {
			n.logf("%s is paused", m.name)
			hit = true
			defer p.Signal(syscall.SIGCONT)
		}
	}
	time.Sleep(f.lasts)
	return hit, nil
}

// defragment has an effect if a member completes it. Other faults may make it fail.
func (n *nemesis) defragment(_ fault, members []*member) (bool, error) {
	ctx, cancel := context.WithTimeout(context.Background(), attemptTimeout)
	defer cancel()
	var hit atomic.Bool
	err := each(members, func(m *member) error {
		_, err := m.maintenance().Defragment(ctx, m.clientURL())
		if err == nil {
			hit.Store(true)
		}
		return err
	})
	if err != nil {
		n.logf("defragmentation failed: %v", err)
	}
	return hit.Load(), nil
}

// jumpClock sets the member's wall clock ahead or back, and then right again.
func (n *nemesis) jumpClock(f fault, members []*member) (bool, error) {
	m, random := members[0], f.random()
	m.clockFault.Lock()
	defer m.clockFault.Unlock()
	offset := oneOf(random, 5*time.Second, time.Minute, time.Hour, 30*24*time.Hour) * oneOf[time.Duration](random, 1, -1)
	if err := m.setClock(offset); err != nil {
		return false, err
	}
	n.logf("the clock of %s is off by %v", m.name, offset)
	// libfaketime reads its file once a second.
	time.Sleep(2*time.Second + f.lasts)
	libraries, _ := os.ReadFile(fmt.Sprintf("/proc/%d/maps", m.current().PID))
	return bytes.Contains(libraries, []byte("libfaketime")), m.setClock(0)
}

func (m *member) setClock(offset time.Duration) error {
	next := m.clockFile() + ".next"
	if err := os.WriteFile(next, fmt.Appendf(nil, "%+d\n", int64(offset.Seconds())), 0o600); err != nil {
		return err
	}
	return os.Rename(next, m.clockFile())
}

// clockEnvironment makes libfaketime shift the wall clock, and leave the monotonic clock and file times alone.
func (m *member) clockEnvironment() []string {
	library := m.cluster.programs.FakeTime
	if library == "" {
		return nil
	}
	return []string{"LD_PRELOAD=" + library, "FAKETIME_TIMESTAMP_FILE=" + m.clockFile(), "FAKETIME_CACHE_DURATION=1",
		"FAKETIME_DONT_FAKE_MONOTONIC=1", "NO_FAKE_STAT=1",
		// With that workaround, every timed wait of a JVM returns at once.
		"FAKETIME_FORCE_MONOTONIC_FIX=0"}
}
