package main

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"dev.etcdj/nemesis/check"
	"dev.etcdj/nemesis/history"
	"dev.etcdj/nemesis/planted"
)

const (
	// plantedRun is the default duration with a planted fault.
	plantedRun = 30 * time.Second
	// isolation is long enough for the other members to elect a leader and to write.
	isolation = 8 * time.Second
)

func plantedNames() string {
	var names []string
	for _, bug := range planted.Faults {
		names = append(names, bug.Name)
	}
	return strings.Join(names, ", ")
}

// plant builds the server with the planted fault in the folder.
func (p *programs) plant(o *options, folder string) error {
	bug, err := planted.Find(o.planted)
	if err == nil {
		p.Server, err = bug.Build(context.Background(), o.server, folder)
	}
	return err
}

// playPlanted cuts the leader off from its peers again and again, while clients still reach it. Its only
// check is that the history shows the planted fault. Members with such a fault may exit or diverge.
func (r *run) playPlanted() {
	bug, err := planted.Find(r.options.planted)
	c, start := r.cluster, time.Now()
	for turn := uint64(0); err == nil && time.Since(start) < r.options.duration; turn++ {
		time.Sleep(isolation / 2)
		leader := c.leader()
		if leader < 0 {
			continue
		}
		m := c.members[leader]
		_, err = r.nemesis.filter(fault{seed: turn, lasts: isolation}, cutLinks(m.address, r.nemesis.peersOf(m)), "drop")
		r.nemesis.counts[partition]++
	}
	r.summary.Seconds, r.summary.Faults = time.Since(start).Seconds(), r.nemesis.counts
	verdict := check.Result{Name: "the planted fault " + bug.Name + " is caught",
		Err: errors.Join(err, fmt.Errorf("the check %q found no violation", bug.Check))}
	ctx, cancel := context.WithTimeout(context.Background(), 2*patience)
	defer cancel()
	for _, result := range r.recorder.Finish(ctx) {
		r.logf("%s: %s, error %v", result.Name, result.Detail, result.Err)
		if result.Name == bug.Check && errors.Is(result.Err, history.ErrViolation) {
			verdict.Err, verdict.Detail = err, fmt.Sprintf("%s: %.300s", result.Name, result.Err)
		}
	}
	r.report(verdict)
}
