package main

import (
	"slices"

	"dev.etcdj/testing/kit/verdict"
)

// freshCommand plays the replay on clusters that have just started. The store is small, because a
// long fill would warm the members. The last cluster is then warmed, to show that it carries the size.
func freshCommand(args []string) error {
	o, err := parseStaged("fresh", "--members 3 --nodes 1000 --pods 2000 --events 1000 --rounds 3 --warmup 60 --seconds 20", args, nil)
	if err != nil {
		return err
	}
	t := &table{}
	t.add(slices.Concat([]string{"members", "server"}, roundsHeading)...)
	return o.judge(o.title(o.members[0], o.nodes[0]), t, nil, func(side Side) ([]verdict.Check, error) {
		var f freshRounds
		for round := range o.rounds {
			if err := f.play(o, side, round == o.rounds-1); err != nil {
				return nil, err
			}
		}
		t.add(slices.Concat([]string{"fresh", side.Name}, f.fresh.cells())...)
		t.add(slices.Concat([]string{"warm", side.Name}, f.warm.cells())...)
		return f.checks(), nil
	})
}

type freshRounds struct {
	fresh, warm rounds
	fillRetries int
}

func (f *freshRounds) play(o *replayOptions, side Side, thenWarm bool) error {
	nodes := o.nodes[0]
	s, err := o.openStage(side, nodes)
	if err != nil {
		return err
	}
	defer s.Close()
	result, err := s.round("fresh", nodes, nil)
	if err != nil {
		return err
	}
	f.fresh, f.fillRetries = append(f.fresh, result), f.fillRetries+s.Plane.FillRetries()
	if !thenWarm {
		return nil
	}
	if err := s.warm(nodes); err != nil {
		return err
	}
	result, err = s.round("warm", nodes, nil)
	f.warm = rounds{result}
	return err
}

func (f *freshRounds) checks() []verdict.Check {
	return append(verdict.About("fresh", verdict.Must("no write of the fill fails", f.fillRetries == 0, "%d were sent again", f.fillRetries),
		f.fresh.noWriteFails(), f.fresh.noRenewalFails(), f.fresh.delivered()),
		verdict.About("warm", f.warm.carried("the size is carried"))...)
}
