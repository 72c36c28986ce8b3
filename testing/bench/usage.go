package main

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"time"

	"dev.etcdj/testing/kit/launch"
)

// Usage is what servers have used up since they started, or, as a difference, meanwhile.
type Usage struct {
	CPU       time.Duration // user and system time of all threads, in steps of 10 ms
	Compiling time.Duration // of CPU, that of just-in-time compiler threads still alive
	Switches  uint64        // voluntary context switches: how often a thread went to sleep
	Syncs     uint64        // fdatasyncs, as the servers count them in their metrics
	RSS       uint64        // bytes resident now: never a difference
	Anonymous uint64        // the part of RSS that maps no file
}

// Minus is the usage since before.
func (u Usage) Minus(before Usage) Usage {
	return Usage{u.CPU - before.CPU, max(0, u.Compiling-before.Compiling), u.Switches - before.Switches, u.Syncs - before.Syncs, u.RSS, u.Anonymous}
}

// usageOf adds up all members, without their syncs: a server spends CPU time on telling those.
func usageOf(c *Cluster) (Usage, error) {
	var sum Usage
	for _, m := range c.Members {
		u, err := processUsage(m.PID())
		if err != nil {
			return sum, err
		}
		sum = Usage{sum.CPU + u.CPU, sum.Compiling + u.Compiling, sum.Switches + u.Switches, 0, sum.RSS + u.RSS, sum.Anonymous + u.Anonymous}
	}
	return sum, nil
}

// syncsOf adds up what the members count in their metrics.
func syncsOf(c *Cluster) (sum uint64, err error) {
	for _, m := range c.Members {
		n, err := syncs(m.ClientURL)
		if err != nil {
			return 0, err
		}
		sum += n
	}
	return sum, nil
}

// rssOf is the resident memory of all members.
func rssOf(c *Cluster) (bytes uint64) {
	for _, m := range c.Members {
		bytes += residentBytes(m.PID())
	}
	return bytes
}

func residentBytes(pid int) uint64 {
	return launch.StatusField(fmt.Sprintf("/proc/%d/status", pid), "VmRSS:") << 10
}

// clockTick is the unit of the times in /proc/PID/stat: USER_HZ, which is 100 on every Linux.
const clockTick = 10 * time.Millisecond

func processUsage(pid int) (u Usage, err error) {
	if _, u.CPU, err = cpuTime(fmt.Sprintf("/proc/%d/stat", pid)); err != nil {
		return u, err
	}
	tasks, err := filepath.Glob(fmt.Sprintf("/proc/%d/task/*", pid))
	if err != nil {
		return u, err
	}
	for _, task := range tasks {
		u.Switches += launch.StatusField(task+"/status", "voluntary_ctxt_switches:")
		// A thread that has ended meanwhile has no name, and so no part in this.
		if name, cpu, err := cpuTime(task + "/stat"); err == nil && compilerThreads.MatchString(name) {
			u.Compiling += cpu
		}
	}
	u.RSS = residentBytes(pid)
	u.Anonymous = launch.StatusField(fmt.Sprintf("/proc/%d/status", pid), "RssAnon:") << 10
	return u, nil
}

// cpuTime reads the name and the user and system time of a process or thread.
func cpuTime(file string) (name string, cpu time.Duration, err error) {
	text, err := os.ReadFile(file)
	if err != nil {
		return "", 0, err
	}
	// The name in parentheses may hold spaces; utime and stime are the 12th and 13th field after it.
	stat := string(text)
	open, end := strings.IndexByte(stat, '('), strings.LastIndexByte(stat, ')')
	for _, field := range strings.Fields(stat[end+1:])[11:13] {
		ticks, err := strconv.ParseInt(field, 10, 64)
		if err != nil {
			return "", 0, err
		}
		cpu += time.Duration(ticks) * clockTick
	}
	return stat[open+1 : end], cpu, nil
}

// syncs counts the log's fsyncs and the backend's commits, which end in one each.
func syncs(url string) (uint64, error) {
	return launch.SumMetrics(url, "etcd_disk_wal_fsync_duration_seconds_count ", "etcd_disk_backend_commit_duration_seconds_count ")
}

// allocated is how much disk a file or folder takes, holes and preallocation as the disk counts them.
func allocated(path string) (bytes int64, err error) {
	err = filepath.WalkDir(path, func(_ string, entry fs.DirEntry, err error) error {
		var info fs.FileInfo
		if err == nil {
			info, err = entry.Info()
		}
		if entry != nil && errors.Is(err, fs.ErrNotExist) {
			return nil // a running member has just deleted the file
		}
		if err != nil {
			return err
		}
		if stat, ok := info.Sys().(*syscall.Stat_t); ok && !entry.IsDir() {
			bytes += stat.Blocks * 512
		}
		return nil
	})
	return bytes, err
}
