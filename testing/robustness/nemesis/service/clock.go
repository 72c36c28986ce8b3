package service

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"sync/atomic"
	"time"
)

const (
	tick = 50 * time.Millisecond
	// ticksPerSample is how many ticks pass between two looks at the threads.
	ticksPerSample = 20
)

// Clock leaves out the time that a busy machine takes from the members. It slows down by the share of the
// time for which the worst-off thread of a member was runnable and had no CPU. A member that hangs has no
// such thread, so it does not slow the clock.
type Clock struct{ nanoseconds atomic.Int64 }

// Now returns the time since the start.
func (c *Clock) Now() time.Duration { return time.Duration(c.nanoseconds.Load()) }

func (c *Clock) run(ctx context.Context, pids func() []int) {
	before, rate := runQueueWaits(pids()), 1.0
	for ctx.Err() == nil {
		began := time.Now()
		// A tick that is late counts no more than another, because the clients were held up as well.
		for range ticksPerSample {
			time.Sleep(tick)
			c.nanoseconds.Add(int64(rate * float64(tick)))
		}
		after := runQueueWaits(pids())
		var longest time.Duration
		for thread, total := range after {
			if wait := total - before[thread]; wait > longest && !isCompiler(thread) {
				longest = wait
			}
		}
		before, rate = after, max(0, 1-longest.Seconds()/time.Since(began).Seconds())
	}
}

// runQueueWaits returns how long each thread of the processes has waited for a CPU, by its folder in /proc.
func runQueueWaits(pids []int) map[string]time.Duration {
	waits := map[string]time.Duration{}
	for _, pid := range pids {
		folder := fmt.Sprintf("/proc/%d/task/", pid)
		// A process or thread that has exited is left out.
		threads, _ := os.ReadDir(folder)
		for _, thread := range threads {
			text, _ := os.ReadFile(folder + thread.Name() + "/schedstat")
			var ran, waited time.Duration
			if _, err := fmt.Sscan(string(text), &ran, &waited); err == nil {
				waits[folder+thread.Name()] = waited
			}
		}
	}
	return waits
}

// isCompiler returns whether the thread is one of a JVM's compilers, for which no request waits.
func isCompiler(thread string) bool {
	name, _ := os.ReadFile(thread + "/comm")
	return bytes.Contains(name, []byte("Compiler"))
}
