// Command codes ends calls in every way in which a member does and asks clients in three languages
// which code they saw. None may take it for its own cancellation: Go's watch does not come back
// from that.
//
//	codes CLIENT… ENDPOINTS CLUSTER_COMMAND
//
// Each CLIENT is a name and a command line that speaks as "codes client" does (see client.go).
// Members must ping as often as they can, and have so little memory that a few hundred requests of
// 60 kB fill it. "CLUSTER_COMMAND terminate N" ends member N, as does kill, and restart starts it. Prints one line per check; ends
// with the counts and 1 when a check failed.
package main

import (
	"bufio"
	"fmt"
	"io"
	"os"
	"os/exec"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"
)

const patience = time.Minute

var passed, failed int

func check(name string, right bool, found any) {
	if right {
		passed++
		fmt.Printf("ok %s: %v\n", name, found)
	} else {
		failed++
		fmt.Printf("FAILED %s: %v\n", name, found)
	}
}

func must(err error) {
	if err != nil {
		check("to go on", false, err)
		end()
	}
}

func end() {
	fmt.Printf("%d passed, %d failed\n", passed, failed)
	os.Exit(min(failed, 1))
}

// client is one of the programs whose view is asked for.
type client struct {
	name  string
	in    io.Writer
	lines chan string
	relay *relay
}

func start(command string) *client {
	words := strings.Fields(command)
	process := exec.Command(words[1], words[2:]...)
	process.Stderr = os.Stderr
	in, err := process.StdinPipe()
	must(err)
	out, err := process.StdoutPipe()
	must(err)
	must(process.Start())
	c := &client{name: words[0], in: in, lines: make(chan string, 10_000)}
	go func() {
		for scanner := bufio.NewScanner(out); scanner.Scan(); {
			c.lines <- scanner.Text()
		}
		c.lines <- "gone"
	}()
	return c
}

func (c *client) tell(words ...any) {
	_, err := fmt.Fprintln(c.in, words...)
	must(err)
}

// read gives the next lines, fewer when no more come.
func (c *client) read(count int, within time.Duration) (lines []string) {
	late := time.After(within)
	for len(lines) < count {
		select {
		case line := <-c.lines:
			lines = append(lines, line)
		case <-late:
			return lines
		}
	}
	return lines
}

// streams are the calls that a client opens with its connection.
var streams = []string{"keepalive", "leader-watch", "watch"}

// connect gives each client a new connection to the endpoint, with its streams.
func connect(clients []*client, endpoint string) {
	for _, c := range clients {
		if c.relay != nil {
			c.relay.Reset()
		}
		c.relay = relayTo(endpoint)
		c.tell("open", c.relay.Addr())
	}
	for _, c := range clients {
		for line := ""; line != "ready"; {
			lines := c.read(1, patience)
			if lines == nil {
				must(fmt.Errorf("%s cannot connect", c.name))
			}
			line = lines[0]
		}
	}
}

// expect checks that each client sees these calls end, with one of the codes.
func expect(how string, clients []*client, calls []string, codes ...string) {
	for _, c := range clients {
		lines := c.read(len(calls), patience)
		slices.Sort(lines)
		right := len(lines) == len(calls)
		for i, line := range lines {
			call, code, _ := strings.Cut(line, " ")
			right = right && call == calls[i] && slices.Contains(codes, code)
		}
		check(how+", "+c.name, right, summary(lines))
	}
}

// summary names each line once, with its number.
func summary(lines []string) string {
	var parts []string
	for i := 0; i < len(lines); {
		n := i
		for n < len(lines) && lines[n] == lines[i] {
			n++
		}
		part := lines[i]
		if n-i > 1 {
			part = fmt.Sprint(n-i, " ", part)
		}
		parts = append(parts, part)
		i = n
	}
	return strings.Join(parts, ", ")
}

func control(what string, n int) {
	command := append(strings.Fields(os.Args[len(os.Args)-1]), what, strconv.Itoa(n))
	out, err := exec.Command(command[0], command[1:]...).CombinedOutput()
	if err != nil {
		must(fmt.Errorf("%v: %w: %s", command, err, out))
	}
}

func main() {
	if len(os.Args) == 2 && os.Args[1] == "client" {
		answer(os.Stdin)
		return
	}
	if len(os.Args) < 4 {
		fmt.Fprintln(os.Stderr, "codes CLIENT… ENDPOINTS CLUSTER_COMMAND")
		os.Exit(2)
	}
	time.AfterFunc(5*time.Minute, func() { must(fmt.Errorf("it takes too long")) })
	last := len(os.Args) - 2
	member := strings.Split(os.Args[last], ",")[0]
	var clients []*client
	for _, command := range os.Args[1:last] {
		clients = append(clients, start(command))
	}
	// gRPC's libraries have either for a connection that was ended because of its client.
	const gone, refused = "UNAVAILABLE", "RESOURCE_EXHAUSTED"
	// As with etcd: of a write that never saw a leader, and of "too many requests" (ERR-3).
	const timeout, tooMany = "DEADLINE_EXCEEDED", "UNKNOWN"

	connect(clients, member)
	for _, c := range clients {
		c.relay.suspend()
	}
	expect("a ping is not answered", clients, streams, gone)

	connect(clients, member)
	for _, c := range clients {
		c.relay.inject(pings(10))
	}
	expect("too many pings", clients, streams, gone, refused)

	connect(clients, member)
	for _, c := range clients {
		c.relay.inject(unknownFrames(500_000))
	}
	expect("a flood of frames", clients, streams, gone, refused)

	connect(clients, member)
	for _, c := range clients {
		c.relay.Reset()
	}
	expect("the connection is lost", clients, streams, gone)

	connect(clients, member)
	control("kill", 2)
	control("kill", 3)
	expect("no leader, and one is required", clients, []string{"leader-watch"}, gone)
	for _, c := range clients {
		c.tell("put", 1, 10, 0)
	}
	expect("no quorum for a write", clients, []string{"put"}, timeout)
	for _, c := range clients {
		c.tell("put", 100, 10, 300)
	}
	expect("the deadline passes", clients, slices.Repeat([]string{"put"}, 100), timeout)
	// What waits for a quorum holds its memory.
	for _, c := range clients {
		c.tell("put", 600, 60_000, 0)
		expect("requests fill their memory", []*client{c}, slices.Repeat([]string{"put"}, 600),
			timeout, refused, tooMany)
	}
	for _, c := range clients {
		c.tell("put", 1, 10, 0)
	}
	time.Sleep(500 * time.Millisecond)
	control("terminate", 1)
	expect("the member is terminated", clients, []string{"keepalive", "put", "watch"}, gone)

	// None serves before there is a majority.
	var started sync.WaitGroup
	for n := range 3 {
		started.Go(func() { control("restart", n+1) })
	}
	started.Wait()
	connect(clients, member)
	control("kill", 1)
	expect("the member is killed", clients, streams, gone)
	control("restart", 1)
	end()
}
