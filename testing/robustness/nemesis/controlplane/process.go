package controlplane

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"
)

// The back-off doubles as a kubelet's does, within shorter limits.
const (
	firstBackOff = time.Second
	maxBackOff   = 16 * time.Second
	// healthyAfter is the run time that resets the back-off.
	healthyAfter = time.Minute
)

// process is a program that is started again whenever it exits.
type process struct {
	name, path string
	args, env  []string
	// onLine, if set, receives each line of the program's output.
	onLine   func(string)
	restarts atomic.Int64

	mutex     sync.Mutex
	running   *os.Process
	exitedCPU time.Duration
}

func newProcess(path string, args ...string) *process {
	// One thread and fewer garbage collections save CPU.
	return &process{name: filepath.Base(path), path: path, args: args, env: []string{"GOMAXPROCS=1", "GOGC=300"}}
}

// start keeps the program running until ctx ends. Its output goes to NAME.log.
func (p *process) start(ctx context.Context, config Config, group *sync.WaitGroup) error {
	if _, err := exec.LookPath(p.path); err != nil {
		return err
	}
	log, err := os.Create(filepath.Join(config.Folder, p.name+".log"))
	if err != nil {
		return err
	}
	group.Go(func() {
		defer log.Close()
		for backOff := firstBackOff; ; backOff = min(2*backOff, maxBackOff) {
			begin := time.Now()
			err := p.runOnce(ctx, log)
			if ctx.Err() != nil {
				return
			}
			if time.Since(begin) > healthyAfter {
				backOff = firstBackOff
			}
			config.Logf("control plane: %s exited (%v) and starts again in %v", p.name, err, backOff)
			if !sleep(ctx, backOff) {
				return
			}
			p.restarts.Add(1)
		}
	})
	return nil
}

func (p *process) runOnce(ctx context.Context, log io.Writer) error {
	command := exec.CommandContext(ctx, p.path, p.args...)
	command.Env = p.env
	output, err := command.StdoutPipe()
	if err != nil {
		return err
	}
	command.Stderr = command.Stdout
	if err := command.Start(); err != nil {
		return err
	}
	p.mutex.Lock()
	p.running = command.Process
	p.mutex.Unlock()

	for lines := bufio.NewReader(output); ; {
		line, err := lines.ReadString('\n')
		// A log that cannot be written must not stop the program.
		_, _ = io.WriteString(log, line)
		if p.onLine != nil {
			p.onLine(line)
		}
		if err != nil {
			break
		}
	}
	err = command.Wait()
	p.mutex.Lock()
	defer p.mutex.Unlock()
	p.running = nil
	if state := command.ProcessState; state != nil {
		p.exitedCPU += state.UserTime() + state.SystemTime()
	}
	return err
}

// kill makes the program start again.
func (p *process) kill() {
	p.mutex.Lock()
	defer p.mutex.Unlock()
	if p.running != nil {
		_ = p.running.Kill() // It may have exited already.
	}
}

// cpu returns the CPU time of all the program's runs.
func (p *process) cpu() time.Duration {
	p.mutex.Lock()
	defer p.mutex.Unlock()
	sum := p.exitedCPU
	if p.running == nil {
		return sum
	}
	stat, _ := os.ReadFile(fmt.Sprintf("/proc/%d/stat", p.running.Pid))
	// utime and stime are the fields 14 and 15, in hundredths of a second.
	if columns := strings.Fields(string(stat)); len(columns) >= 15 {
		for _, column := range columns[13:15] {
			ticks, _ := strconv.Atoi(column)
			sum += time.Duration(ticks) * 10 * time.Millisecond
		}
	}
	return sum
}
