package main

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// moveToCgroup moves a running process with all its threads.
func moveToCgroup(cgroup string, pid int) error {
	return os.WriteFile(filepath.Join(cgroup, "cgroup.procs"), fmt.Append(nil, pid), 0o644)
}

// quotaPeriodMicros is the default of the kernel and of Kubernetes.
const quotaPeriodMicros = 100_000

// newCPUQuota makes a cgroup with a quota of so many cores, below parent or else below the bench's own.
// The caller removes it when its processes have exited.
func newCPUQuota(parent string, cores float64) (cgroup string, err error) {
	if parent == "" {
		if parent, err = ownCPUCgroup(); err != nil {
			return "", err
		}
	}
	if cgroup, err = os.MkdirTemp(parent, "etcd-j-bench-"); err != nil {
		return "", err
	}
	err = fmt.Errorf("the children of %s have no cpu controller", parent)
	for _, name := range []string{"cpu.max", "cpu.cfs_quota_us"} {
		if _, missing := os.Stat(filepath.Join(cgroup, name)); missing == nil {
			err = os.WriteFile(filepath.Join(cgroup, name), fmt.Append(nil, int(cores*quotaPeriodMicros)), 0o644)
		}
	}
	if err != nil {
		return "", errors.Join(err, os.Remove(cgroup))
	}
	return cgroup, nil
}

// ownCPUCgroup prefers the cpu hierarchy of cgroup v1 to the unified one.
func ownCPUCgroup() (directory string, err error) {
	text, err := os.ReadFile("/proc/self/cgroup")
	for line := range strings.Lines(string(text)) {
		fields := strings.SplitN(strings.TrimSpace(line), ":", 3)
		if slices.Contains(strings.Split(fields[1], ","), "cpu") {
			return filepath.Join("/sys/fs/cgroup/cpu", fields[2]), nil
		}
		if fields[1] == "" {
			directory = filepath.Join("/sys/fs/cgroup", fields[2])
		}
	}
	return directory, err
}
