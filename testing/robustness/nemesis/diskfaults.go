package main

import (
	"errors"
	"fmt"
	"os/exec"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"time"
)

func (n *nemesis) slowDisk(f fault, members []*member) (bool, error) {
	return n.delaySyncs(f, members, oneOf(f.random(), 50*time.Millisecond, 300*time.Millisecond, 1500*time.Millisecond, 5*time.Second))
}

// stallDisk lets no sync return until the fault is over.
func (n *nemesis) stallDisk(f fault, members []*member) (bool, error) {
	return n.delaySyncs(f, members, f.lasts)
}

// delaySyncs makes strace delay each sync of the members. It has an effect if there was a sync to delay.
func (n *nemesis) delaySyncs(f fault, members []*member, delay time.Duration) (bool, error) {
	defer lockAll(members, func(m *member) *sync.Mutex { return &m.slowDiskFault })()
	var hit atomic.Bool
	err := each(members, func(m *member) error {
		p := m.current()
		if !p.running() {
			return nil
		}
		strace := exec.Command("strace", "-f", "-q", "-p", strconv.Itoa(p.PID), "-e", "trace=fsync,fdatasync", "-e", "signal=none",
			"-e", fmt.Sprintf("inject=fsync,fdatasync:delay_enter=%d", delay.Microseconds()))
		var output strings.Builder
		strace.Stderr = &output
		if err := strace.Start(); err != nil {
			return err
		}
		n.logf("each sync of %s takes %v", m.name, delay)
		time.Sleep(f.lasts)
		strace.Process.Signal(syscall.SIGTERM)
		// strace can wait without end for a process that was killed while it was delayed.
		giveUp := time.AfterFunc(attemptTimeout, func() { strace.Process.Kill() })
		defer giveUp.Stop()
		strace.Wait()
		toolCPU.add(strace.ProcessState)
		if strings.Contains(output.String(), "sync(") {
			hit.Store(true)
		} else {
			n.logf("strace delayed no sync of %s: %.200q", m.name, output.String())
		}
		return nil
	})
	return hit.Load(), err
}

// fillDisk shrinks the members' file systems until little or nothing is free, and later gives the space
// back. That is all that an operator has to do: a full disk raises no alarm, and a member that has exited
// is started again.
func (n *nemesis) fillDisk(f fault, members []*member) (bool, error) {
	defer lockAll(members, func(m *member) *sync.Mutex { return &m.fullDiskFault })()
	free := oneOf[int64](f.random(), 0, 0, 64<<10, 1<<20)
	if f.alone {
		free = 0
	}
	return true, each(members, func(m *member) error {
		span := &logSpan{}
		m.update(func() {
			span.start = *m.logEndLocked()
			m.diskFull, m.fullDiskSpans = true, append(m.fullDiskSpans, span)
		})
		err := m.leaveFree(free)
		n.logf("the disk of %s has %d bytes free", m.name, free)
		time.Sleep(f.lasts)
		err = errors.Join(err, m.resizeDisk(diskBytes))
		m.update(func() { m.diskFull, m.diskFreed = false, time.Now() })
		time.AfterFunc(fullDiskAftermath, func() { m.update(func() { span.end = m.logEndLocked() }) })
		return err
	})
}

func (m *member) leaveFree(free int64) (err error) {
	// The kernel refuses the size if the member has written more in the meantime.
	for range 100 {
		var disk syscall.Statfs_t
		if err := syscall.Statfs(m.disk, &disk); err != nil {
			return err
		}
		// A size of 0 would mean no limit.
		if err = m.resizeDisk(max(1, int64(disk.Blocks-disk.Bfree)*disk.Bsize+free)); err == nil {
			break
		}
	}
	return err
}

func (m *member) resizeDisk(bytes int64) error {
	return syscall.Mount("tmpfs", m.disk, "tmpfs", syscall.MS_REMOUNT, fmt.Sprint("size=", bytes))
}
