package main

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"dev.etcdj/testing/robustness/nemesis/history"
	"dev.etcdj/testing/robustness/nemesis/service"
)

// Each fault begins burstLead into a burst of write-once keys, so it meets writes at every stage. That
// rate would cost too much CPU for a whole run.
const (
	burstRate  = 1000
	burstLead  = 30 * time.Millisecond
	burstLasts = 120 * time.Millisecond
)

// nemesis injects faults into the cluster.
type nemesis struct {
	cluster  *cluster
	logf     func(string, ...any)
	recorder *history.Recorder
	// prober is set before the first round. A planted fault and the hiccups have none.
	prober *service.Prober
	// replacing is held during a replacement, and taken before the member's lock.
	replacing sync.Mutex

	mu sync.Mutex
	// counts has the number of faults of each kind that had an effect. It is guarded by mu.
	counts map[string]int
}

// playRound returns when all the faults are over. The member at the position spared keeps its process.
func (n *nemesis) playRound(round []fault, spared int) error {
	errs := make([]error, len(round))
	var faults sync.WaitGroup
	faults.Go(func() { time.Sleep(roundStarts) })
	for i, f := range round {
		faults.Go(func() {
			time.Sleep(f.at)
			errs[i] = n.play(f, spared)
		})
	}
	faults.Wait()
	return errors.Join(errs...)
}

func (n *nemesis) play(f fault, spared int) error {
	leader := -1
	if f.atLeader {
		leader = n.cluster.leader()
	}
	if f.kind.name == upgrade {
		spared = -1
	}
	positions := f.targets(len(n.cluster.members), leader, spared)
	slices.Sort(positions)
	var members []*member
	var names []string
	for _, position := range positions {
		m := n.cluster.members[position]
		members, names = append(members, m), append(names, m.name)
		if position == leader {
			names = append(names, "(leader)")
		}
	}
	what := f.kind.name + " of " + strings.Join(names, " ")
	n.logf("%s is due, for %v", what, f.lasts)
	n.recorder.WriteOnce(burstRate, burstLasts)
	time.Sleep(burstLead)
	for _, m := range members {
		defer n.impair(m, f.kind, what)()
		n.allowStalledLeader(m, f)
	}
	hadEffect, err := f.kind.inject(n, f, members)
	if err != nil {
		return fmt.Errorf("%s: %w", what, err)
	}
	if !hadEffect {
		n.logf("%s had no effect", what)
		return nil
	}
	n.logf("%s is over", what)
	n.mu.Lock()
	defer n.mu.Unlock()
	n.counts[f.kind.name]++
	return nil
}

// missingKinds returns the kinds that have had no effect yet. No round may be under way.
func (n *nemesis) missingKinds() []string {
	o := n.cluster.options
	return slices.DeleteFunc(slices.Clone(o.faults), func(kind string) bool {
		return n.counts[kind] > 0 || kind == clockJump && o.server == realEtcd || o.alone && !slices.Contains(aloneKinds, kind)
	})
}

// lockAll takes one lock of each member, and returns the function that releases them.
func lockAll(members []*member, lockOf func(*member) *sync.Mutex) func() {
	for _, m := range members {
		lockOf(m).Lock()
	}
	return func() {
		for _, m := range members {
			lockOf(m).Unlock()
		}
	}
}
