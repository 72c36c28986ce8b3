package main

import (
	"errors"
	"fmt"
	"slices"

	"dev.etcdj/testing/kit/replay"
	"dev.etcdj/testing/kit/verdict"
)

// overloadCommand plays the replay alone on one warm cluster, at twice its capacity. The capacity is
// --nodes, or with --capacity what a search from there finds.
func overloadCommand(args []string) error {
	o, err := parseStaged("overload", "--pods 20000 --events 5000 --rounds 3 --warmup 20 --seconds 15", args, nil)
	if err != nil {
		return err
	}
	t := &table{}
	t.add(slices.Concat([]string{"nodes", "server", "writes/s due", "acknowledged"}, roundsHeading, []string{"verdict"})...)
	title := fmt.Sprintf("Twice the capacity; %s pods; %s; %g s", grouped(o.size(2*o.nodes[0]).Pods), o.cluster(o.members[0]), o.seconds.Seconds())
	return o.judge(title, t, nil, func(side Side) ([]verdict.Check, error) {
		nodes, all, err := o.playOverload(side)
		if len(all) == 0 {
			return nil, err
		}
		checks := overloadChecks(nodes, all)
		acknowledged := all.median(func(p played) float64 { return float64(p.Writes.Succeeded) / max(p.Measured, o.seconds).Seconds() })
		t.add(slices.Concat([]string{grouped(nodes), side.Name, figure(replay.SizeOf(nodes).WriteRate()), figure(acknowledged)},
			all.cells(), []string{verdictOf(checks)})...)
		return checks, err
	})
}

func (o *replayOptions) playOverload(side Side) (nodes int, all rounds, err error) {
	capacity := o.nodes[0]
	s, err := o.openStage(side, 2*capacity)
	if err != nil {
		return 0, nil, err
	}
	defer s.Close()
	if err := s.warm(capacity); err != nil {
		return 0, nil, err
	}
	if o.capacitySteps > 0 {
		found, err := s.findCapacity(capacity, o.seconds)
		capacity = found.carried
		if err == nil && (capacity == 0 || found.notCarried == 0) {
			err = errors.New("the search found no capacity: begin it at fewer --nodes, or give --capacity more steps")
		}
		if err != nil {
			return 0, nil, err
		}
		s.say("carries %s nodes, and not %s", grouped(capacity), grouped(found.notCarried))
	}
	for range o.rounds {
		if err := s.Tidy(""); err != nil {
			return 2 * capacity, all, err
		}
		result, err := s.round(grouped(2*capacity)+" nodes", 2*capacity, nil)
		if err != nil {
			return 2 * capacity, all, err
		}
		all = append(all, result)
	}
	return 2 * capacity, all, nil
}

// overloadChecks fails a size that every round carries, which would prove nothing.
func overloadChecks(nodes int, all rounds) []verdict.Check {
	return verdict.About(grouped(nodes)+" nodes",
		verdict.Must("the load is beyond the capacity", all.carried("").Problem != "", "every round was carried; raise --nodes"),
		all.delivered(), all.noRenewalFails())
}
