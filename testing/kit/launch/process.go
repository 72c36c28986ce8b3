package launch

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"time"
)

// Process is a program whose output goes to a file. It is killed when this process exits.
type Process struct {
	PID     int
	Log     string
	command *exec.Cmd
	exited  chan struct{}
}

// Start starts the command and appends its output to the log. A Stdout that the command has is kept.
func Start(command *exec.Cmd, log string) (*Process, error) {
	out, err := os.OpenFile(log, os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o644)
	if err != nil {
		return nil, err
	}
	defer out.Close()
	if command.Stderr = out; command.Stdout == nil {
		command.Stdout = out
	}
	if command.SysProcAttr == nil {
		command.SysProcAttr = &syscall.SysProcAttr{}
	}
	command.SysProcAttr.Pdeathsig = syscall.SIGKILL
	if err := command.Start(); err != nil {
		return nil, err
	}
	p := &Process{command.Process.Pid, log, command, make(chan struct{})}
	go func() {
		_ = command.Wait() // ProcessState has the status
		close(p.exited)
	}()
	return p, nil
}

// StartAPIServer starts a kube-apiserver on 127.0.0.1, for clients with the certificate. The flags name its store.
func StartAPIServer(program, folder string, port int, c *Certificate, flags ...string) (*Process, error) {
	return Start(exec.Command(program, append(flags, "--bind-address", "127.0.0.1", "--secure-port", fmt.Sprint(port),
		"--advertise-address", "127.0.0.1", "--endpoint-reconciler-type", "none",
		"--tls-cert-file", c.CertFile, "--tls-private-key-file", c.KeyFile, "--client-ca-file", c.CAFile,
		"--service-account-issuer", "bench", "--service-account-key-file", c.CertFile,
		"--service-account-signing-key-file", c.KeyFile)...), filepath.Join(folder, "kube-apiserver.log"))
}

// Signal fails only when the process has exited.
func (p *Process) Signal(signal syscall.Signal) error { return p.command.Process.Signal(signal) }

// Wait waits for the exit without a limit.
func (p *Process) Wait() *os.ProcessState {
	<-p.exited
	return p.command.ProcessState
}

// AwaitExit waits at most the limit for the exit.
func (p *Process) AwaitExit(limit time.Duration) error {
	select {
	case <-p.exited:
		return nil
	case <-time.After(limit):
		return fmt.Errorf("%s did not exit within %v: %s", p.name(), limit, p.LogTail())
	}
}

// Stop sends the signal and waits at most the limit for the exit.
func (p *Process) Stop(signal syscall.Signal, limit time.Duration) error {
	_ = p.Signal(signal)
	return p.AwaitExit(limit)
}

// LogTail returns the end of the log, for an error message.
func (p *Process) LogTail() string {
	text, err := os.ReadFile(p.Log)
	if err != nil {
		return err.Error()
	}
	return string(text[max(0, len(text)-3000):])
}

func (p *Process) name() string { return strings.TrimSuffix(filepath.Base(p.Log), ".log") }

// Kill sends SIGKILL to all the processes at once, and returns when they have exited.
func Kill(processes ...*Process) {
	for _, p := range processes {
		_ = p.Signal(syscall.SIGKILL)
	}
	for _, p := range processes {
		p.Wait()
	}
}

// CheckRunning returns an error with the end of the log if one of the processes has exited.
func CheckRunning(processes ...*Process) error {
	for _, p := range processes {
		select {
		case <-p.exited:
			return fmt.Errorf("%s has exited (%v): %s", p.name(), p.Wait(), p.LogTail())
		default:
		}
	}
	return nil
}

// Retry has the limit of all attempts together, the timeout of one, and the pause between two.
type Retry struct{ Limit, Timeout, Pause time.Duration }

// Do repeats the attempt until it succeeds, or returns its last error. It gives up at once when one of
// the needed processes has exited.
func (r Retry) Do(attempt func(context.Context) error, needed ...*Process) error {
	for began := time.Now(); ; time.Sleep(r.Pause) {
		ctx, cancel := context.WithTimeout(context.Background(), r.Timeout)
		err := attempt(ctx)
		cancel()
		if exit := CheckRunning(needed...); exit != nil {
			return exit
		}
		if err == nil || time.Since(began) > r.Limit {
			return err
		}
	}
}
