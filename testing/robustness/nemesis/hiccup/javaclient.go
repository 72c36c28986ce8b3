package hiccup

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"strings"
	"sync"
	"syscall"

	"dev.etcdj/testing/kit/launch"
)

// JVM runs Java clients. Clients.java describes the lines that it reads and writes. Its methods may be
// called from any goroutine.
type JVM struct {
	Process *launch.Process
	input   io.Writer

	mu sync.Mutex
	// requests counts the lines that were sent. It and open are guarded by mu.
	requests int
	open     map[string]request
}

type request struct {
	progress func()
	ended    chan error
}

// StartJVM starts the script `java-clients` with the Java client of the checkout.
func StartJVM(script, checkout, log string) (*JVM, error) {
	command := exec.Command(script, checkout, fmt.Sprint(callTimeout.Milliseconds()))
	input, err := command.StdinPipe()
	if err != nil {
		return nil, err
	}
	output, stdout, err := os.Pipe()
	if err != nil {
		return nil, err
	}
	defer stdout.Close()
	command.Stdout, command.SysProcAttr = stdout, &syscall.SysProcAttr{Setsid: true}
	j := &JVM{input: input, open: map[string]request{}}
	if j.Process, err = launch.Start(command, log); err != nil {
		return nil, err
	}
	go j.read(output)
	return j, nil
}

func (j *JVM) read(output io.Reader) {
	for lines := bufio.NewScanner(output); lines.Scan(); {
		id, outcome, _ := strings.Cut(lines.Text(), " ")
		j.mu.Lock()
		r, found := j.open[id]
		if outcome != "progress" {
			delete(j.open, id)
		}
		j.mu.Unlock()
		switch {
		case !found:
		case outcome == "progress":
			r.progress()
		case outcome == "ok":
			r.ended <- nil
		default:
			r.ended <- errors.New(outcome)
		}
	}
}

func (j *JVM) send(ctx context.Context, client, kind, argument string, progress func()) error {
	r := request{progress, make(chan error, 1)}
	j.mu.Lock()
	j.requests++
	id := fmt.Sprint(j.requests)
	j.open[id] = r
	j.mu.Unlock()
	if _, err := fmt.Fprintln(j.input, id, client, kind, argument); err != nil {
		return err
	}
	select {
	case err := <-r.ended:
		return err
	case <-ctx.Done():
		return ctx.Err()
	}
}

// javaClient is our client with its default settings, but for the timeout of a call.
type javaClient struct {
	jvm  *JVM
	name string
}

func (j *JVM) openClient(ctx context.Context, name string, endpoints []string) (javaClient, error) {
	c := javaClient{j, name}
	context.AfterFunc(ctx, func() { c.call(ctx, "close", "-") })
	opening, cancel := context.WithTimeout(ctx, startLimit)
	defer cancel()
	return c, errors.Join(c.call(opening, "open", strings.Join(endpoints, ",")), launch.CheckRunning(j.Process))
}

func (c javaClient) call(ctx context.Context, kind, argument string) error {
	return c.jvm.send(ctx, c.name, kind, argument, nil)
}

func (c javaClient) hold(ctx context.Context, kind, argument string, progress func()) error {
	return c.jvm.send(ctx, c.name, kind, argument, progress)
}
