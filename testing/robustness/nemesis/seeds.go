package main

import (
	"bufio"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"time"
)

// insideVariable tells the first process of a run's namespaces which programs it uses, as JSON.
const insideVariable = "ETCDJ_NEMESIS_INSIDE"

// summaryFile is the file in a run's folder by which the run reports to the process that started it.
const summaryFile = "summary.json"

var errChecksFailed = errors.New("checks failed")

// summary counts what one or several runs did.
type summary struct {
	Passed, Failed int
	Seconds        float64
	Faults         map[string]int
}

func (s *summary) add(other summary) {
	s.Passed += other.Passed
	s.Failed += other.Failed
	s.Seconds += other.Seconds
	for kind, count := range other.Faults {
		s.Faults[kind] += count
	}
}

func (s *summary) faultCounts() string {
	var counts []string
	for _, kind := range kindNames() {
		counts = append(counts, fmt.Sprintf("%s %d", kind, s.Faults[kind]))
	}
	return strings.Join(counts, ", ")
}

// playSeeds plays each seed in namespaces of its own, and prints the total.
func playSeeds(o *options) error {
	programs, err := findPrograms(o)
	if err != nil {
		return err
	}
	if err := os.MkdirAll(o.folder, 0o755); err != nil {
		return err
	}
	if o.planted != "" {
		folder, err := os.MkdirTemp(o.folder, "planted-")
		if err != nil {
			return err
		}
		defer os.RemoveAll(folder)
		if err := programs.plant(o, folder); err != nil {
			return err
		}
	}
	if o.server == realEtcd && !o.comparesHiccups() {
		fmt.Println(noClockJumps)
	}
	summaries := make([]summary, o.seeds)
	var runs sync.WaitGroup
	for i := range summaries {
		runs.Go(func() {
			time.Sleep(time.Duration(i) * o.stagger)
			summaries[i] = playSeed(o, programs, o.seed+int64(i))
		})
	}
	runs.Wait()
	total := summary{Faults: map[string]int{}}
	for _, s := range summaries {
		total.add(s)
	}
	if o.seeds > 1 {
		fmt.Printf("%d seeds, %.1f minutes of nemesis: %s\n", o.seeds, total.Seconds/60, total.faultCounts())
	}
	fmt.Printf("%d passed, %d failed\n", total.Passed, total.Failed)
	if total.Failed > 0 {
		return errChecksFailed
	}
	return nil
}

func playSeed(o *options, p *programs, seed int64) summary {
	prefix := ""
	if o.seeds > 1 {
		prefix = fmt.Sprintf("seed %d: ", seed)
	}
	var result summary
	name := fmt.Sprintf("seed-%d-", seed)
	if o.comparesHiccups() {
		name = "hiccups-"
	}
	folder, err := os.MkdirTemp(o.folder, name)
	if err == nil {
		result, err = runInNamespaces(append(o.arguments(seed), "--folder="+folder), p, folder, prefix)
	}
	if err != nil {
		fmt.Printf("%sFAILED the run ended without a verdict: %v\n", prefix, err)
		result.Failed++
	}
	if result.Failed == 0 && !o.keep {
		os.RemoveAll(folder)
		return result
	}
	fmt.Printf("%sthe logs are in %s\n%sto repeat the run: testing/robustness/nemesis/run %s\n",
		prefix, folder, prefix, strings.Join(o.arguments(seed), " "))
	return result
}

// runInNamespaces starts this program as the first process of new network, mount and PID namespaces.
// When that process exits, the kernel removes everything that the run has made, except its folder.
func runInNamespaces(arguments []string, p *programs, folder, prefix string) (summary, error) {
	var result summary
	encoded, err := json.Marshal(p)
	if err != nil {
		return result, err
	}
	child := exec.Command("/proc/self/exe", arguments...)
	child.Env = append(os.Environ(), insideVariable+"="+string(encoded))
	child.SysProcAttr = &syscall.SysProcAttr{
		Cloneflags: syscall.CLONE_NEWNET | syscall.CLONE_NEWNS | syscall.CLONE_NEWPID}
	// The child exits when its standard input closes, so it does not outlive this process.
	if _, err := child.StdinPipe(); err != nil {
		return result, err
	}
	output, err := child.StdoutPipe()
	if err != nil {
		return result, err
	}
	child.Stderr = child.Stdout
	if err := child.Start(); err != nil {
		return result, fmt.Errorf("cannot make namespaces: %w", err)
	}
	for lines := bufio.NewReader(output); ; {
		line, err := lines.ReadString('\n')
		if err != nil {
			break
		}
		fmt.Print(prefix + line)
	}
	if err := child.Wait(); err != nil {
		return result, err
	}
	text, err := os.ReadFile(filepath.Join(folder, summaryFile))
	if err != nil {
		return result, err
	}
	err = json.Unmarshal(text, &result)
	return result, err
}
