package main

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"dev.etcdj/testing/robustness/nemesis/check"
	"dev.etcdj/testing/robustness/nemesis/history"
	"dev.etcdj/testing/robustness/nemesis/planted"
)

const (
	// plantedRun is the default limit of a run with a planted fault. The run ends when the fault is caught.
	plantedRun = 5 * time.Minute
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

// playPlanted hits the leader with the planted fault's trigger again and again. Its only check is that the
// clients notice the planted fault. Members with such a fault may exit or diverge.
func (r *run) playPlanted() {
	bug, err := planted.Find(r.options.planted)
	schedule, start := newSchedule(r.options), time.Now()
	var result check.Result
	for err == nil && !errors.Is(result.Err, history.ErrViolation) && time.Since(start) < r.options.duration {
		f := schedule.planAlone(kindNamed(bug.Trigger))
		f.atLeader, f.lasts = true, isolation
		err = r.nemesis.play(f, -1)
		if bug.Check == history.AppliedOnce {
			result = r.auditWriteOnce()
		} else {
			// The old leader finds its successor meanwhile.
			time.Sleep(isolation / 2)
			result = r.recorder.CheckSoFar(bug.Check)
		}
	}
	r.summary.Seconds, r.summary.Faults = time.Since(start).Seconds(), r.nemesis.counts
	if !errors.Is(result.Err, history.ErrViolation) {
		err = errors.Join(err, fmt.Errorf("the check %q found no violation", bug.Check))
	}
	r.report(check.Result{Name: "the planted fault " + bug.Name + " is caught", Err: err, Detail: fmt.Sprintf("%s: %.300s", result.Name, result.Err)})
}
