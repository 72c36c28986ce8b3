package main

import (
	"context"
	"errors"
	"fmt"
	"time"

	"dev.etcdj/testing/bench/replay"
	clientv3 "go.etcd.io/etcd/client/v3"
)

// stage is a running cluster with a control plane, on which a command plays several rounds.
type stage struct {
	*replayOptions
	bench     *Bench
	endpoints []string
	plane     *replay.ControlPlane
	close     func()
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
	b, config, stop, err := o.startCluster(side, o.members[0], nodes)
	if err != nil {
		return nil, err
	}
	s := &stage{replayOptions: o, bench: b, endpoints: config.Endpoints}
	s.say("filling the store for %s", o.title(o.members[0], nodes))
	if s.plane, err = replay.Open(context.Background(), config); err != nil {
		err = errors.Join(b.Cluster.Exited(), err)
		stop()
		return nil, err
	}
	s.close = func() {
		s.plane.Close()
		stop()
	}
	return s, nil
}

func (s *stage) say(format string, args ...any) {
	s.bench.Cluster.Side.Say(format, args...)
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
	if round.Measure == nil {
		round.Measure = func() func() { return func() {} }
	}
	r, err := s.plane.Play(context.Background(), round)
	if err = errors.Join(s.bench.Cluster.Exited(), err); err != nil {
		return nil, fmt.Errorf("%s: %w", name, err)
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
	_, err := s.playRound(fmt.Sprintf("warm-up at %s nodes", grouped(nodes)),
		replay.Round{Rates: replay.SizeOf(nodes), Duration: s.warmup, CompactEvery: s.warmup/3 + 1})
	if err != nil {
		return err
	}
	return s.tidy("")
}

const tidyLimit = 5 * time.Minute

// tidy deletes the prefix, if there is one, and waits for a compaction of all history. The next
// round then finds the store as the last one did.
func (s *stage) tidy(prefix string) error {
	ctx, cancel := context.WithTimeout(context.Background(), tidyLimit)
	defer cancel()
	client := s.plane.Client()
	for {
		// The put makes a new revision, and a member compacts to each revision only once.
		ops := []clientv3.Op{clientv3.OpPut("compact_rev_key", "")}
		if prefix != "" {
			ops = append(ops, clientv3.OpDelete(prefix, clientv3.WithPrefix()))
		}
		response, err := client.Txn(ctx).Then(ops...).Commit()
		if err == nil {
			_, err = client.Compact(ctx, response.Header.Revision, clientv3.WithCompactPhysical())
		}
		if err == nil {
			return nil
		}
		if failure := errors.Join(ctx.Err(), s.bench.Cluster.Exited()); failure != nil {
			return fmt.Errorf("cannot clean up after a round: %w", errors.Join(err, failure))
		}
		// A member may still be busy with what a neighbour has sent.
		time.Sleep(time.Second)
	}
}

// shrink defragments the members whose files are mostly free pages, which a snapshot would copy.
func (s *stage) shrink() error {
	ctx, cancel := context.WithTimeout(context.Background(), tidyLimit)
	defer cancel()
	for _, endpoint := range s.endpoints {
		status, err := s.plane.Client().Status(ctx, endpoint)
		if err == nil && status.DbSize > 2*status.DbSizeInUse {
			_, err = s.plane.Client().Defragment(ctx, endpoint)
		}
		if err != nil {
			return fmt.Errorf("cannot defragment: %w", err)
		}
	}
	return nil
}
