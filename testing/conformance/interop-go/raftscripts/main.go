// Command raftscripts plays scripts of raft's interaction tests to etcd's raft library and tells where
// its answers differ from those in the files.
//
// usage: raftscripts FILE...
//
// For each file it prints a line: "same NAME"; "merged NAME" when both do and know the same all the
// way, but we have sent fewer messages, because ours are made when they are fetched and say then
// what several would have said; or "differs NAME:LINE: COMMAND" with both answers.
package main

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"reflect"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"unsafe"

	"github.com/cockroachdb/datadriven"
	"go.etcd.io/raft/v3"
	pb "go.etcd.io/raft/v3/raftpb"
	"go.etcd.io/raft/v3/rafttest"
)

func main() {
	for _, file := range os.Args[1:] {
		steps, err := read(file)
		if err != nil {
			fmt.Fprintln(os.Stderr, err)
			os.Exit(1)
		}
		fmt.Println(play(filepath.Base(file), steps))
	}
}

// step is a command with the answer that the file has for it.
type step struct {
	line     int
	command  string
	input    []string
	expected []string
}

func read(file string) ([]step, error) {
	text, err := os.ReadFile(file)
	if err != nil {
		return nil, err
	}
	lines := strings.Split(strings.TrimRight(string(text), "\n"), "\n")
	var steps []step
	for at := 0; at < len(lines); at++ {
		if lines[at] == "" || strings.HasPrefix(lines[at], "#") {
			continue
		}
		next := step{line: at + 1, command: lines[at]}
		for at++; at < len(lines) && lines[at] != "----"; at++ {
			next.input = append(next.input, lines[at])
		}
		for at++; at < len(lines) && lines[at] != ""; at++ {
			next.expected = append(next.expected, lines[at])
		}
		steps = append(steps, next)
	}
	return steps, nil
}

func play(name string, steps []step) string {
	env := newPlayer()
	verdict := "same "
	for _, each := range steps {
		found := strings.Split(env.answer(each), "\n")
		if slices.Equal(found, each.expected) {
			continue
		}
		verdict = "merged "
		if !maps.Equal(deeds(found), deeds(each.expected)) {
			return fmt.Sprintf("differs %s:%d: %s\n--- expected\n%s\n--- found\n%s", name, each.line, each.command,
				strings.Join(each.expected, "\n"), strings.Join(found, "\n"))
		}
	}
	return verdict + name
}

var (
	node    = regexp.MustCompile(`^> (\d+) `)
	message = regexp.MustCompile(`^(dropped: )?\w+->\w+ `)
	frame   = regexp.MustCompile(`^(Messages:|Ready MustSync=.*|<empty Ready>|no messages|ok)?$`)
)

// deeds gives what the nodes store, apply and know according to an answer: all of it but messages.
func deeds(answer []string) map[string]bool {
	found := make(map[string]bool)
	by, nested := "", false
	for _, line := range answer {
		if title := node.FindStringSubmatch(line); title != nil {
			by = title[1] + ": "
			continue
		}
		line = strings.TrimPrefix(line, "  ")
		switch {
		case nested:
			nested = line != "]"
		case message.MatchString(line):
			nested = strings.HasSuffix(line, "[")
		case !frame.MatchString(line):
			found[by+line] = true
		}
	}
	return found
}

// player runs the commands: most by the library's own test environment, the others here.
type player struct {
	*rafttest.InteractionEnv
	// config holds the options of the add-nodes at hand that the environment does not know.
	config func(*raft.Config)
}

func newPlayer() *player {
	p := &player{}
	p.InteractionEnv = rafttest.NewInteractionEnv(&rafttest.InteractionOpts{
		OnConfig:                     func(c *raft.Config) { p.config(c) },
		SetRandomizedElectionTimeout: setElectionTimeout,
	})
	// Only what nodes do is compared, not what they log.
	p.Output.Lvl = 4
	return p
}

// setElectionTimeout reaches a field that the library opens to its own tests only.
func setElectionTimeout(node *raft.RawNode, ticks int) {
	field := reflect.ValueOf(node).Elem().FieldByName("raft").Elem().FieldByName("randomizedElectionTimeout")
	*(*int)(unsafe.Pointer(field.UnsafeAddr())) = ticks
}

func (p *player) answer(s step) (answer string) {
	done := make(chan struct{})
	go func() { // the environment ends its goroutine at what it cannot read
		defer close(done)
		defer func() {
			if cause := recover(); cause != nil {
				answer = fmt.Sprint("panic: ", cause)
			}
		}()
		answer = "not understood"
		answer = strings.TrimRight(p.run(s), "\n")
	}()
	<-done
	return answer
}

func (p *player) run(s step) string {
	name, args, err := datadriven.ParseLine(s.command)
	if err != nil {
		return err.Error()
	}
	data := datadriven.TestData{Cmd: name, CmdArgs: args, Input: strings.Join(s.input, "\n")}
	switch name {
	case "add-nodes":
		data.CmdArgs, p.config = ownOptions(args)
	case "propose-batch":
		var entries []*pb.Entry
		for _, word := range args[1:] {
			entries = append(entries, &pb.Entry{Data: []byte(word.Key)})
		}
		propose := pb.MsgProp
		return outcome(p.node(args).Step(&pb.Message{Type: &propose, Entries: entries}))
	case "read-index":
		p.node(args).ReadIndex([]byte(args[1].Key))
		return "ok"
	case "report-snapshot":
		status := raft.SnapshotFinish
		if args[2].Key == "failure" {
			status = raft.SnapshotFailure
		}
		p.node(args).ReportSnapshot(uint64(number(args[1].Key)), status)
		return "ok"
	}
	return p.Handle(&testing.T{}, data)
}

func (p *player) node(args []datadriven.CmdArg) *raft.RawNode {
	return p.Nodes[number(args[0].Key)-1].RawNode
}

func number(word string) int {
	n, err := strconv.Atoi(word)
	if err != nil {
		panic(err)
	}
	return n
}

func outcome(err error) string {
	if err != nil {
		return err.Error()
	}
	return "ok"
}

// ownOptions takes out the options that the environment would not hand on.
func ownOptions(args []datadriven.CmdArg) ([]datadriven.CmdArg, func(*raft.Config)) {
	known := args[:1:1]
	var own []func(*raft.Config)
	for _, arg := range args[1:] {
		value := arg.Vals[0]
		switch arg.Key {
		case "max-size-per-msg":
			own = append(own, func(c *raft.Config) { c.MaxSizePerMsg = uint64(number(value)) })
		case "max-uncommitted-size":
			own = append(own, func(c *raft.Config) { c.MaxUncommittedEntriesSize = uint64(number(value)) })
		case "inflight-bytes":
			own = append(own, func(c *raft.Config) { c.MaxInflightBytes = uint64(number(value)) })
		case "disable-proposal-forwarding":
			own = append(own, func(c *raft.Config) { c.DisableProposalForwarding = value == "true" })
		default:
			known = append(known, arg)
		}
	}
	return known, func(c *raft.Config) {
		for _, set := range own {
			set(c)
		}
	}
}
