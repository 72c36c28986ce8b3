package main

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"sync"
	"syscall"
	"time"

	"dev.etcdj/testing/robustness/nemesis/check"
)

// The resources of a member, as positions in a usage.
const (
	anonymousMiB = iota
	descriptors
	threads
	files
	liveHeapKiB
	resourceCount
)

type usage [resourceCount]int

// resources has for each resource the bound that a member must always keep, and the growth that is put down
// to chance. The live heap needs no bound, because a member exits when its heap is full.
var resources = [resourceCount]struct {
	name         string
	bound, slack int
}{
	anonymousMiB: {"MiB of anonymous memory", 512, 48},
	descriptors:  {"descriptors", 400, 8},
	threads:      {"threads", 150, 8},
	files:        {"files", 30, 3},
	liveHeapKiB:  {"KiB of live heap", 0, 8 << 10},
}

// minGrowthSamples is the number of samples from which growth is judged.
const minGrowthSamples = 6

// monitor samples what the members use.
type monitor struct {
	logf func(string, ...any)

	mu sync.Mutex
	// peak is the highest use by any member. It is guarded by mu.
	peak usage

	// series has the samples of one process at the quiet points. Only the goroutine that plays the rounds uses it.
	series  []usage
	sampled *process
}

// watch samples all members until the context ends.
func (r *monitor) watch(ctx context.Context, members []*member) {
	for ticker := time.NewTicker(2 * time.Second); ctx.Err() == nil; <-ticker.C {
		for _, m := range members {
			used := m.usage()
			r.mu.Lock()
			for i := range used {
				r.peak[i] = max(r.peak[i], used[i])
			}
			r.mu.Unlock()
		}
	}
}

var (
	anonymousLine = regexp.MustCompile(`RssAnon:\s+(\d+) kB`)
	threadsLine   = regexp.MustCompile(`Threads:\s+(\d+)`)
	histogramEnd  = regexp.MustCompile(`(?m)^Total +\d+ +(\d+)\n`)
)

func numberIn(text []byte, pattern *regexp.Regexp) int {
	match := pattern.FindSubmatch(text)
	if match == nil {
		return 0
	}
	number, _ := strconv.Atoi(string(match[1]))
	return number
}

// usage returns all but the live heap. A process that has exited uses nothing.
func (m *member) usage() usage {
	folder := fmt.Sprint("/proc/", m.current().PID)
	status, _ := os.ReadFile(folder + "/status")
	open, _ := os.ReadDir(folder + "/fd")
	used := usage{anonymousMiB: numberIn(status, anonymousLine) >> 10, threads: numberIn(status, threadsLine), descriptors: len(open)}
	filepath.WalkDir(m.disk, func(_ string, entry fs.DirEntry, err error) error {
		if err == nil && !entry.IsDir() {
			used[files]++
		}
		return nil
	})
	return used
}

// liveHeapBytes makes the member collect its garbage, and returns what remains.
func (m *member) liveHeapBytes() (bytes int, err error) {
	if m.realEtcd {
		err = eventually("read the heap's size", func(ctx context.Context) error {
			_, gcErr := m.get(ctx, "/debug/pprof/heap?gc=1")
			page, pageErr := m.get(ctx, "/metrics")
			value, err := metric(page, "go_memstats_heap_alloc_bytes")
			bytes = int(value)
			return errors.Join(gcErr, pageErr, err)
		})
		return bytes, err
	}
	// With -XX:+PrintClassHistogram, SIGQUIT makes the JVM collect and print the live objects by class.
	p := m.current()
	before, err := os.Stat(p.dumpFile())
	if err != nil {
		return 0, err
	}
	if err := p.Signal(syscall.SIGQUIT); err != nil {
		return 0, err
	}
	err = eventually("read the heap's histogram", func(context.Context) error {
		dump, err := os.ReadFile(p.dumpFile())
		if err != nil {
			return err
		}
		if bytes = numberIn(dump[before.Size():], histogramEnd); bytes == 0 {
			return errors.New("the JVM has printed none")
		}
		return nil
	})
	return bytes, err
}

// sampleQuiet adds a sample of the member, which must be serving, to the series.
func (r *monitor) sampleQuiet(m *member) error {
	if p := m.current(); p != r.sampled {
		r.series, r.sampled = nil, p
	}
	used := m.usage()
	heap, err := m.liveHeapBytes()
	if err != nil {
		return fmt.Errorf("%s: %w", m.name, err)
	}
	used[liveHeapKiB] = heap >> 10
	r.series = append(r.series, used)
	r.logf("%s uses %s", m.name, used.describe(resourceCount))
	return nil
}

// describe lists the first count resources.
func (u usage) describe(count int) string {
	text := ""
	for i := range count {
		text += fmt.Sprintf(", %d %s", u[i], resources[i].name)
	}
	return text[2:]
}

func (r *monitor) checkBounds() check.Result {
	r.mu.Lock()
	defer r.mu.Unlock()
	var errs []error
	for i, resource := range resources[:liveHeapKiB] {
		if r.peak[i] == 0 || r.peak[i] > resource.bound {
			errs = append(errs, fmt.Errorf("the peak was %d %s; expected 1 to %d", r.peak[i], resource.name, resource.bound))
		}
	}
	return check.Result{Name: "the members keep their bounds", Err: errors.Join(errs...), Detail: "at most " + r.peak.describe(liveHeapKiB)}
}

// checkPools requires the memory pools to be at their baseline after the clients have ended. A pool that
// becomes negative logs an error, which checkLogs finds.
func checkPools(members []*member) check.Result {
	err := each(members, func(m *member) error {
		if m.realEtcd {
			return nil
		}
		return eventually("find the pool empty", func(ctx context.Context) error {
			page, pageErr := m.get(ctx, "/metrics")
			held, err := metric(page, "etcdj_server_memory_pool_call_bytes")
			if held != 0 {
				return fmt.Errorf("calls hold %.0f bytes on %s", held, m.name)
			}
			return errors.Join(pageErr, err)
		})
	})
	return check.Result{Name: "closed calls hold no memory", Err: err, Detail: fmt.Sprint(len(members), " members")}
}

// checkGrowth compares the medians of the first and the last third of the series. Medians ignore the
// connections and files that a fault leaves for a short time.
func checkGrowth(series []usage) check.Result {
	result := check.Result{Name: "the member that keeps running does not grow"}
	if len(series) < minGrowthSamples {
		result.Err = fmt.Errorf("only %d samples of one process were taken; %d are needed", len(series), minGrowthSamples)
		return result
	}
	third := len(series) / 3
	early, late := medians(series[:third]), medians(series[len(series)-third:])
	result.Detail = fmt.Sprintf("%d samples", len(series))
	for i, resource := range resources {
		result.Detail += fmt.Sprintf(", %d to %d %s", early[i], late[i], resource.name)
		if late[i] > early[i]+resource.slack {
			result.Err = errors.Join(result.Err, fmt.Errorf("it grew from %d to %d %s", early[i], late[i], resource.name))
		}
	}
	return result
}

func medians(series []usage) usage {
	var result usage
	for i := range result {
		var values []int
		for _, used := range series {
			values = append(values, used[i])
		}
		slices.Sort(values)
		result[i] = values[len(values)/2]
	}
	return result
}
