package main

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"
)

// The kernel keeps 15 characters of a thread's name. The serial collector runs on the VM thread.
var (
	compilerThreads  = regexp.MustCompile(` CompilerThre`)
	collectorThreads = regexp.MustCompile(`^(GC Thread|G1 |VM Thread|Z[A-Z]|Shenandoah)`)
)

// thread has the CPU time of one thread of a member.
type thread struct {
	name string
	cpu  time.Duration
}

// threadsOf returns the threads of all members, by their folders in /proc.
func threadsOf(c *Cluster) map[string]thread {
	all := map[string]thread{}
	for _, m := range c.Members {
		tasks, _ := filepath.Glob(fmt.Sprintf("/proc/%d/task/*", m.PID()))
		for _, task := range tasks {
			name, cpu, err := cpuTime(task + "/stat")
			if err != nil {
				continue // The thread has exited.
			}
			// Where the kernel has this file, it gives nanoseconds instead of ticks.
			var exact time.Duration
			if text, err := os.ReadFile(task + "/schedstat"); err == nil {
				fmt.Sscan(string(text), &exact)
			}
			all[task] = thread{name, cmp.Or(exact, cpu)}
		}
	}
	return all
}

// metered is a counted load with what it has cost the members.
type metered struct {
	counted
	usage   Usage
	threads []thread // the busiest first
}

func (b *Bench) meterThreads(profile string, load func() counted) (m metered, err error) {
	err = profiled(b, profile, func() error {
		before, err1 := usageOf(b.Cluster)
		threads := threadsOf(b.Cluster)
		m.counted = load()
		for task, t := range threadsOf(b.Cluster) {
			m.threads = append(m.threads, thread{t.name, t.cpu - threads[task].cpu})
		}
		after, err2 := usageOf(b.Cluster)
		m.usage = after.Minus(before)
		return errors.Join(b.Cluster.Exited(), err1, err2)
	})
	slices.SortFunc(m.threads, func(a, b thread) int { return cmp.Compare(b.cpu, a.cpu) })
	return m, err
}

func (m metered) microsEach(cpu time.Duration) float64 {
	return cpu.Seconds() * 1e6 / float64(m.requests)
}

func (m metered) rate() float64            { return float64(m.requests-m.failed) / m.took.Seconds() }
func (m metered) p99Millis() float64       { return inMillis(m.p99) }
func (m metered) cpuMicros() float64       { return m.microsEach(m.usage.CPU) }
func (m metered) compilerMicros() float64  { return m.microsOf(compilerThreads) }
func (m metered) collectorMicros() float64 { return m.microsOf(collectorThreads) }

func (m metered) microsOf(names *regexp.Regexp) (sum float64) {
	for _, t := range m.threads {
		if names.MatchString(t.name) {
			sum += m.microsEach(t.cpu)
		}
	}
	return sum
}

// serving leaves out the compilers, for which no request waits.
func (m metered) serving() []thread {
	return slices.DeleteFunc(slices.Clone(m.threads), func(t thread) bool { return compilerThreads.MatchString(t.name) })
}

func (m metered) String() string {
	var busiest []string
	for _, t := range m.serving()[:min(6, len(m.serving()))] {
		busiest = append(busiest, t.name+" "+figure(m.microsEach(t.cpu)))
	}
	return fmt.Sprintf("%s/s, p99 %s ms, %d failed; µs each: all %s, compilers %s, collector %s; threads: %s", figure(m.rate()), figure(m.p99Millis()),
		m.failed, figure(m.cpuMicros()), figure(m.compilerMicros()), figure(m.collectorMicros()), strings.Join(busiest, ", "))
}

// busiestThread gives the median CPU time per request of each turn's busiest thread, and the most frequent name.
func busiestThread(turns []metered) string {
	counts := map[string]int{}
	for _, m := range turns {
		counts[m.serving()[0].name]++
	}
	name := slices.MaxFunc(slices.Sorted(maps.Keys(counts)), func(a, b string) int { return counts[a] - counts[b] })
	return fmt.Sprintf("%s (`%s`)", figure(medianOf(turns, func(m metered) float64 { return m.microsEach(m.serving()[0].cpu) })), name)
}

func failuresOf(turns []metered) (sum failures) {
	for _, m := range turns {
		sum.merge(m.failures)
	}
	return sum
}
