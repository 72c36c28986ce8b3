package main

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
)

// regressionPercent is how much worse than the baseline a figure may be before the bench lists it.
const regressionPercent = 10

// regressions are the figures of one table that are worse than the baseline's.
type regressions []string

// check adds the figure if the median of its ratios to the baseline is too bad. A rate is better when
// it is higher, and every other figure when it is lower.
func (all *regressions) check(label string, toBaseline ratios, isRate bool) {
	if len(toBaseline) == 0 {
		return
	}
	worse := median(toBaseline) - 1
	if isRate {
		worse = -worse
	}
	if 100*worse > regressionPercent {
		*all = append(*all, fmt.Sprintf("%s: %s", label, toBaseline))
	}
}

// isRate is true for a unit such as puts/s. Milliseconds per second are a cost.
func (e Extra) isRate() bool { return strings.HasSuffix(e.Unit, "/s") && e.Unit != "ms/s" }

func (all regressions) String() string {
	if len(all) == 0 {
		return ""
	}
	return fmt.Sprintf("More than %d %% worse than the baseline:\n\n- %s\n\n", regressionPercent, strings.Join(all, "\n- "))
}

// releaseLauncher builds a released commit, or for "last" the latest release, and returns its launcher.
func releaseLauncher(commit string) (string, error) {
	build := exec.Command(os.Getenv("ETCDJ_BENCH_RELEASE"))
	if commit != "last" {
		build.Args = append(build.Args, commit)
	}
	build.Stderr = os.Stderr
	folder, err := build.Output()
	if err != nil {
		return "", fmt.Errorf("--release: cannot build %s: %w", commit, err)
	}
	return filepath.Join(strings.TrimSpace(string(folder)), "bin", "etcd-j"), nil
}
