package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	"dev.etcdj/testing/kit/launch"
	"dev.etcdj/testing/kit/replay"
	"dev.etcdj/testing/kit/replay/corpus"
	"dev.etcdj/testing/kit/verdict"
	"dev.etcdj/testing/robustness/checks/culprit"
)

const (
	// askEvery is the pause before each run of a command.
	askEvery = time.Second
	// commandLimit ends a command that hangs.
	commandLimit = 30 * time.Second
	// culpritLife covers two whole samples of the history.
	culpritLife = 30 * time.Second
)

// inquiry asks etcdctl-j about a cluster under the replay.
type inquiry struct {
	*replay.Stage
	nodes                  int
	corpus                 *corpus.Corpus
	ctl                    string
	within, healthy, later time.Duration
}

// culpritsCommand plants one culprit after the other under the replay, and checks that etcdctl-j names it in time.
// Then it kills the leader, and checks that `doctor` still names them all.
func culpritsCommand(o *options, args []string) error {
	// `top` covers a minute, so the fill would head its lists after a shorter warm-up.
	members, pods, events, warmup, lead := 3, 10_000, 5000, time.Minute, 5*time.Second
	q := inquiry{nodes: 1000, within: 10 * time.Second, healthy: 2 * time.Minute}
	// The short form suits a busy machine, which may take seconds to start etcdctl-j.
	short := len(args) > 0 && args[0] == "short"
	if short {
		members, pods, events, warmup, lead = 1, 200, 100, 0, 2*time.Second
		q, args = inquiry{nodes: 200, within: 30 * time.Second, healthy: 20 * time.Second}, args[1:]
	}
	o.flags.StringVar(&q.ctl, "ctl", filepath.Join(root, "bin/etcdctl-j"), "`path` of etcdctl-j")
	o.flags.DurationVar(&q.within, "within", q.within, "`time` from the planting of a culprit to the end of the command that names it")
	o.flags.DurationVar(&q.healthy, "healthy", q.healthy, "`time` of the replay before the first culprit, in which the history must show no trouble")
	o.flags.DurationVar(&q.later, "later", 30*time.Second, "`time` from the last incident until doctor must tell of all")
	err := o.parse(args)
	if err != nil {
		return err
	}
	// The launcher builds what is missing at its first run.
	if output, err := exec.Command(q.ctl, "version").CombinedOutput(); err != nil {
		return fmt.Errorf("cannot run etcdctl-j: %w: %s", err, output)
	}
	config := replay.Config{Size: replay.SizeOf(q.nodes).WithPods(pods), PageSize: 10_000, Drain: 30 * time.Second}
	config.Size.Events, o.server.Secure = events, !short
	if q.Stage, err = o.openStage(members, &config); err != nil {
		return err
	}
	defer q.Close()
	if q.corpus = config.Corpus; warmup > 0 {
		if _, err := q.Play("the warm-up", replay.WarmUp(q.nodes, warmup)); err != nil {
			return err
		}
		if err := q.Tidy(""); err != nil {
			return err
		}
	}
	var checks []verdict.Check
	scene := q.scene()
	stop := make(chan struct{})
	result, err := q.Play("the replay", replay.Round{Rates: replay.SizeOf(q.nodes), Warmup: lead, Stop: stop,
		Duration: q.healthy + time.Duration(len(culprit.All)+1)*(q.within+commandLimit+culpritLife), CompactEvery: 10 * time.Second,
		Measure: func() func() {
			checks = q.inquire(scene)
			close(stop)
			return func() {}
		}})
	if err != nil {
		return err
	}
	remembered, err := q.recall(scene)
	if err != nil {
		return err
	}
	return verdict.Conclude(slices.Concat(checks, remembered, verdict.About("the replay", replay.Delivered(result))))
}

// recall kills and restarts the leader, and then the culprits' member. Later it asks what has happened.
func (q inquiry) recall(scene culprit.Scene) (checks []verdict.Check, err error) {
	members := q.Cluster.Members
	endpoints, err := q.Cluster.Endpoints()
	if err != nil {
		return nil, err
	}
	leader := q.Cluster.At(endpoints[0])
	for _, member := range slices.Compact([]*launch.Member{leader, members[len(members)-1]}) {
		// A member that is killed loses what it has not sampled yet.
		time.Sleep(11 * time.Second)
		member.Kill()
		time.Sleep(3 * time.Second)
		if err := errors.Join(member.Start(), q.Cluster.AwaitReady(time.Minute)); err != nil {
			return nil, err
		}
	}
	time.Sleep(q.later)
	answer, err := q.ask("doctor")
	if err != nil {
		return nil, err
	}
	check := func(what string, err error) {
		checks = append(checks, verdict.Must(fmt.Sprintf("%v after the restarts, `doctor` names %s", q.later, what), err == nil, "%v", err))
	}
	for _, c := range culprit.All {
		check(c.Name, c.Remembered(scene, answer.History))
	}
	check("the killed leader", answer.History.Names("crash", leader.Name))
	if len(members) > 1 {
		check("the cause of the election", answer.History.Names("election", leader.Name+" was killed"))
	}
	check("no current problem", answer.NothingFound())
	return checks, nil
}

func (q inquiry) scene() culprit.Scene {
	// The command asks the first member, so it must find a culprit at the last one by itself.
	last := len(q.URLs) - 1
	member := q.Cluster.Members[last]
	_, address, _ := strings.Cut(q.URLs[last], "://")
	scene := culprit.Scene{Member: member.Name, PID: member.PID(), Address: address, Corpus: q.corpus, PodRate: replay.SizeOf(q.nodes).PodRate}
	if pki := q.Cluster.Side.PKI; pki != nil {
		scene.TLS = pki.Client
	}
	return scene
}

func (q inquiry) inquire(scene culprit.Scene) []verdict.Check {
	time.Sleep(q.healthy)
	answer, err := q.ask("doctor --since " + q.healthy.String())
	if err == nil {
		err = errors.Join(answer.NothingFound(), answer.History.NoTrouble(len(q.URLs)))
	}
	checks := []verdict.Check{verdict.Must(fmt.Sprintf("`doctor` finds nothing in a healthy %v", q.healthy), err == nil, "%v", err)}
	for _, c := range culprit.All {
		err := q.find(c, scene)
		checks = append(checks, verdict.Must(fmt.Sprintf("`%s` names %s within %v", c.Command, c.Name, q.within), err == nil, "%v", err))
	}
	return checks
}

// find plants the culprit, and runs its command until that names it or the time is up.
func (q inquiry) find(c culprit.Culprit, scene culprit.Scene) error {
	planted := time.Now()
	stop, err := c.Plant(scene)
	if err != nil {
		return fmt.Errorf("cannot plant it: %w", err)
	}
	for {
		time.Sleep(askEvery)
		answer, err := q.ask(c.Command)
		if err == nil {
			err = c.Named(scene, answer)
		}
		took := time.Since(planted)
		switch {
		case err == nil && took > q.within:
			err = fmt.Errorf("it is named only after %.1f s", took.Seconds())
		case err == nil:
			q.Cluster.Side.Say("%s is named after %.1f s", c.Name, took.Seconds())
		case took+askEvery < q.within:
			q.Cluster.Side.Say("after %.1f s, %v", took.Seconds(), err)
			continue
		}
		time.Sleep(culpritLife - took)
		return errors.Join(err, stop())
	}
}

// ask runs etcdctl-j. `doctor` has an exit status other than 0 for its findings, so only the output counts.
func (q inquiry) ask(command string) (answer culprit.Answer, err error) {
	ctx, cancel := context.WithTimeout(context.Background(), commandLimit)
	defer cancel()
	ctl := exec.CommandContext(ctx, q.ctl, append(strings.Fields(command), "-w", "json", "--endpoints", q.Cluster.Members[0].ClientURL)...)
	// An operator's shell is a session of its own. Where Linux shares the CPU by session, the command then does not
	// compete with each thread of the members and the replay.
	ctl.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	var messages strings.Builder
	ctl.Stderr = &messages
	output, failure := ctl.Output()
	if err := json.Unmarshal(output, &answer); err != nil {
		return answer, fmt.Errorf("it prints no JSON (%v): %s%s", failure, output, &messages)
	}
	return answer, nil
}
