package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"time"
	"unsafe"

	"dev.etcdj/testing/kit/launch"
	"golang.org/x/sys/unix"
)

// memoryLimit bounds the memory of a member together with the page cache of its store. A cgroup does
// that exactly. Without one the whole file is evicted whenever the sum exceeds the limit, which is
// harsher: the kernel would keep the pages that are used most.
type memoryLimit struct {
	cgroup   string // empty without one
	file     string
	bytes    int64
	stop     context.CancelFunc
	evicting sync.WaitGroup
}

// newMemoryLimit evicts the file, which no process may have mapped, and makes a cgroup below parent if that is set.
func newMemoryLimit(parent, file string, bytes int64) (*memoryLimit, error) {
	l := &memoryLimit{file: file, bytes: bytes, stop: func() {}}
	if err := l.dropCache(); err != nil || parent == "" {
		return l, err
	}
	var err error
	if l.cgroup, err = os.MkdirTemp(parent, "etcd-j-bench-"); err != nil {
		return l, err
	}
	for _, name := range []string{"memory.max", "memory.limit_in_bytes"} {
		if _, err := os.Stat(filepath.Join(l.cgroup, name)); err == nil {
			return l, os.WriteFile(filepath.Join(l.cgroup, name), fmt.Append(nil, bytes), 0o644)
		}
	}
	return l, fmt.Errorf("--cgroup: the children of %s have no memory controller", parent)
}

// evictFrom checks the process once a second until end.
func (l *memoryLimit) evictFrom(pid int) error {
	if err := l.evict(pid); err != nil {
		return fmt.Errorf("cannot evict the store's pages (this needs CAP_SYS_NICE; or use --cgroup): %w", err)
	}
	ctx, stop := context.WithCancel(context.Background())
	l.stop = stop
	l.evicting.Go(func() {
		for ; ctx.Err() == nil; time.Sleep(time.Second) {
			cached, err := l.cachedBytes()
			if err == nil && cached+int64(launch.StatusField(fmt.Sprintf("/proc/%d/status", pid), "RssAnon:")<<10) > l.bytes {
				err = l.evict(pid)
			}
			if err != nil && !errors.Is(err, unix.ESRCH) && !errors.Is(err, os.ErrNotExist) {
				fmt.Fprintln(os.Stderr, "  cannot evict the store's pages:", err)
			}
		}
	})
	return nil
}

func (l *memoryLimit) cachedBytes() (int64, error) {
	file, err := os.Open(l.file)
	if err != nil {
		return 0, err
	}
	defer file.Close()
	info, err := file.Stat()
	if err != nil {
		return 0, err
	}
	mapped, err := unix.Mmap(int(file.Fd()), 0, int(info.Size()), unix.PROT_READ, unix.MAP_SHARED)
	if err != nil {
		return 0, err
	}
	defer unix.Munmap(mapped)
	pages := make([]byte, len(mapped)/os.Getpagesize()+1)
	if _, _, errno := unix.Syscall(unix.SYS_MINCORE, uintptr(unsafe.Pointer(&mapped[0])), uintptr(len(mapped)), uintptr(unsafe.Pointer(&pages[0]))); errno != 0 {
		return 0, errno
	}
	var count int64
	for _, page := range pages {
		count += int64(page & 1)
	}
	return count * int64(os.Getpagesize()), nil
}

// evict pages the file out of the process first, because the kernel keeps mapped pages in its cache.
func (l *memoryLimit) evict(pid int) error {
	maps, err1 := os.ReadFile(fmt.Sprintf("/proc/%d/maps", pid))
	info, err2 := os.Stat(l.file)
	if err := errors.Join(err1, err2); err != nil {
		return err
	}
	process, err := unix.PidfdOpen(pid, 0)
	if err != nil {
		return err
	}
	defer unix.Close(process)
	for line := range strings.Lines(string(maps)) {
		var from, to uint64
		if n, _ := fmt.Sscanf(line, "%x-%x", &from, &to); n != 2 || !strings.HasSuffix(line, l.file+"\n") {
			continue
		}
		const step = 64 * mib
		for to = min(to, from+uint64(info.Size())); from < to; from += step {
			vector := [2]uint64{from, min(step, to-from)}
			if _, _, errno := unix.Syscall6(unix.SYS_PROCESS_MADVISE, uintptr(process), uintptr(unsafe.Pointer(&vector)), 1, unix.MADV_PAGEOUT, 0, 0); errno != 0 {
				return errno
			}
		}
	}
	return l.dropCache()
}

func (l *memoryLimit) dropCache() error {
	file, err := os.Open(l.file)
	if err != nil {
		return err
	}
	defer file.Close()
	return unix.Fadvise(int(file.Fd()), 0, 0, unix.FADV_DONTNEED)
}

// end removes the cgroup, whose process must have exited. A nil limit does nothing.
func (l *memoryLimit) end() {
	if l != nil {
		l.stop()
		l.evicting.Wait()
		if l.cgroup != "" {
			os.Remove(l.cgroup)
		}
	}
}
