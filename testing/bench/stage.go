package main

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"dev.etcdj/testing/kit/replay"
)

// stage is a running cluster with a control plane, on which a command plays several rounds.
type stage struct {
	*replayOptions
	*replay.Stage
	bench *Bench
}

// parseStaged parses the flags of a command that uses a stage.
func parseStaged(command, defaults string, args []string, ownFlags ownFlags) (*replayOptions, error) {
	o, err := parseReplay(command, "--only us --tls --restart=false --compactions 2 "+defaults, args, ownFlags)
	switch {
	case err != nil:
		return nil, err
	case len(o.members) > 1 || len(o.nodes) > 1:
		return nil, fmt.Errorf("%s takes one number for --members and one for --nodes", command)
	case o.config.Restart || o.config.Behind > 0 || o.config.Form == replay.PrevKV || o.profile != "" || o.svg != "":
		return nil, fmt.Errorf("%s does not support --restart, --behind, --form prev-kv, --profile or --svg", command)
	case o.capacitySteps > 0 && command != "overload":
		return nil, fmt.Errorf("%s does not support --capacity", command)
	}
	return o, nil
}

// openStage starts a cluster and fills it for this many nodes.
func (o *replayOptions) openStage(side Side, nodes int) (*stage, error) {
	side.Secure, side.LogsCollector, side.Flags = o.tls, !isEtcd(side), nil
	cluster := time.Now().Format("20060102-150405.000") // a backup URL serves one cluster only
	for _, flag := range o.memberFlags {
		side.Flags = append(side.Flags, strings.ReplaceAll(flag, "{cluster}", cluster))
	}
	// The generator stands for API servers that have CPUs of their own. The kernel shares CPU time by
	// thread, so at equal priority busy members would keep it from reading its watches.
	side.Command = slices.Concat([]string{"nice", "-n", strconv.Itoa(o.nice)}, side.Command)
	started, err := replay.StartStage(side, o.members[0], o.basePort, o.dataDir(side))
	if err != nil {
		return nil, err
	}
	s := &stage{replayOptions: o, Stage: started}
	if s.bench, err = o.benchOn(s.Cluster); err == nil {
		s.say("filling the store for %s", o.title(o.members[0], nodes))
		config := o.config
		config.Size = o.size(nodes)
		err = s.Fill(config)
	}
	if err != nil {
		s.Close()
		return nil, err
	}
	return s, nil
}

func (s *stage) say(format string, args ...any) {
	s.Cluster.Side.Say(format, args...)
}

// lead is how long the load runs before a round's measurement. Writes that fail in it count too.
const lead = time.Second

// round plays the rates of this many nodes for --seconds. beside, if not nil, is called when the
// measurement begins, and the function that it returns when the last write has ended.
func (s *stage) round(name string, nodes int, beside func() func()) (*replay.Result, error) {
	return s.playRound(name, replay.Round{Rates: replay.SizeOf(nodes), Warmup: lead, Duration: s.seconds,
		CompactEvery: s.config.CompactEvery, Measure: beside})
}

func (s *stage) playRound(name string, round replay.Round) (*replay.Result, error) {
	r, err := s.Play(name, round)
	if err != nil {
		return nil, err
	}
	p := played{Result: r}
	s.say("%s: failed writes %d, renewals %d, GETs %d; ended watches %d; p99 of writes %s, lag %s, GETs %s ms; load %s", name,
		r.FailedWrites(), r.Renewals.Failed, r.Gets.Failed, r.EndedWatches(), figure(p.writeP99()), figure(p.lagP99()), figure(p.getP99()), loadAverage())
	return r, nil
}

// warm plays the rates of this many nodes for --warmup, and judges nothing.
func (s *stage) warm(nodes int) error {
	if s.warmup == 0 {
		return nil
	}
	_, err := s.playRound(fmt.Sprintf("warm-up at %s nodes", grouped(nodes)), replay.WarmUp(nodes, s.warmup))
	if err != nil {
		return err
	}
	return s.Tidy("")
}

// shrink defragments the members whose files are mostly free pages, which a snapshot would copy.
func (s *stage) shrink() error {
	ctx, cancel := context.WithTimeout(context.Background(), replay.TidyLimit)
	defer cancel()
	for _, endpoint := range s.URLs {
		status, err := s.Plane.Client().Status(ctx, endpoint)
		if err == nil && status.DbSize > 2*status.DbSizeInUse {
			_, err = s.Plane.Client().Defragment(ctx, endpoint)
		}
		if err != nil {
			return fmt.Errorf("cannot defragment: %w", err)
		}
	}
	return nil
}
