package main

import (
	"context"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strings"
	"syscall"
	"time"

	"dev.etcdj/testing/bench/culprit"
	"dev.etcdj/testing/bench/replay"
)

const (
	// askEvery is the pause before each run of a command.
	askEvery = time.Second
	// commandLimit ends a command that hangs.
	commandLimit = 30 * time.Second
	// culpritLife covers two whole samples of the history.
	culpritLife = 30 * time.Second
	// shortCulprits suits CI, where a busy machine may take seconds to start etcdctl-j.
	shortCulprits = "--members 1 --tls=false --nodes 200 --pods 200 --events 100 --warmup 0 --seconds 2 --within 30s --healthy 20s"
)

// inquiry asks etcdctl-j about a cluster under the replay.
type inquiry struct {
	*stage
	ctl                    string
	within, healthy, later time.Duration
}

// culpritsCommand plants one culprit after the other under the replay, and checks that etcdctl-j names it in time.
// Then it kills the leader, and checks that `doctor` still names them all.
func culpritsCommand(args []string) error {
	// `top` covers a minute, so the fill would head its lists after a shorter warm-up.
	defaults := "--members 3 --nodes 1000 --pods 10000 --events 5000 --warmup 60 --seconds 5"
	if len(args) > 0 && args[0] == "short" {
		defaults, args = shortCulprits, args[1:]
	}
	var q inquiry
	o, err := parseStaged("culprits", defaults, args, func(flags *flag.FlagSet) {
		flags.StringVar(&q.ctl, "ctl", os.Getenv("ETCDJ_BENCH_CTL"), "`path` of etcdctl-j")
		flags.DurationVar(&q.within, "within", 10*time.Second, "`time` from the planting of a culprit to the end of the command that names it")
		flags.DurationVar(&q.healthy, "healthy", 2*time.Minute, "`time` of the replay before the first culprit, in which the history must show no trouble")
		flags.DurationVar(&q.later, "later", 30*time.Second, "`time` from the last incident until doctor must tell of all")
	})
	if err != nil {
		return err
	}
	if len(o.sides) > 1 || o.sides[0].Name != us || o.rounds > 1 || o.page != "" {
		return errors.New("culprits runs once, on etcd-j alone, and writes no page")
	}
	// The launcher builds what is missing at its first run.
	if output, err := exec.Command(q.ctl, "version").CombinedOutput(); err != nil {
		return fmt.Errorf("cannot run etcdctl-j: %w: %s", err, output)
	}
	if q.stage, err = o.openStage(o.sides[0], o.nodes[0]); err != nil {
		return err
	}
	defer q.close()
	if err := q.warm(o.nodes[0]); err != nil {
		return err
	}
	var checks []replay.Check
	scene := q.scene()
	stop := make(chan struct{})
	result, err := q.playRound("the replay", replay.Round{Rates: replay.SizeOf(o.nodes[0]), Warmup: o.seconds, Stop: stop,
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
	return conclude(slices.Concat(checks, remembered, about("the replay", rounds{result}.delivered())))
}

// recall kills and restarts the leader, and then the culprits' member. Later it asks what has happened.
func (q inquiry) recall(scene culprit.Scene) (checks []replay.Check, err error) {
	members := q.bench.Cluster.Members
	if q.bench.Endpoints, err = q.bench.Cluster.Endpoints(); err != nil {
		return nil, err
	}
	leader := q.bench.leader()
	for _, member := range slices.Compact([]*Member{leader, members[len(members)-1]}) {
		// A member that is killed loses what it has not sampled yet.
		time.Sleep(11 * time.Second)
		member.Kill()
		time.Sleep(3 * time.Second)
		if err := errors.Join(member.Start(), q.bench.Cluster.AwaitReady(time.Minute)); err != nil {
			return nil, err
		}
	}
	time.Sleep(q.later)
	answer, err := q.ask("doctor")
	if err != nil {
		return nil, err
	}
	check := func(what string, err error) {
		checks = append(checks, must(fmt.Sprintf("%v after the restarts, `doctor` names %s", q.later, what), err == nil, "%v", err))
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
	last := len(q.endpoints) - 1
	member := q.bench.Cluster.Members[last]
	_, address, _ := strings.Cut(q.endpoints[last], "://")
	scene := culprit.Scene{Member: member.Name, PID: member.PID(), Address: address, Corpus: q.config.Corpus, PodRate: replay.SizeOf(q.nodes[0]).PodRate}
	if pki := q.bench.Cluster.Side.PKI; pki != nil {
		scene.TLS = pki.Client
	}
	return scene
}

func (q inquiry) inquire(scene culprit.Scene) []replay.Check {
	time.Sleep(q.healthy)
	answer, err := q.ask("doctor --since " + q.healthy.String())
	if err == nil {
		err = errors.Join(answer.NothingFound(), answer.History.NoTrouble(len(q.endpoints)))
	}
	checks := []replay.Check{must(fmt.Sprintf("`doctor` finds nothing in a healthy %v", q.healthy), err == nil, "%v", err)}
	for _, c := range culprit.All {
		err := q.find(c, scene)
		checks = append(checks, must(fmt.Sprintf("`%s` names %s within %v", c.Command, c.Name, q.within), err == nil, "%v", err))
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
			q.say("%s is named after %.1f s", c.Name, took.Seconds())
		case took+askEvery < q.within:
			q.say("after %.1f s, %v", took.Seconds(), err)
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
	ctl := exec.CommandContext(ctx, q.ctl, append(strings.Fields(command), "-w", "json", "--endpoints", q.bench.Cluster.Members[0].ClientURL)...)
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
