package main

import (
	"fmt"
	"slices"
	"time"

	"dev.etcdj/testing/kit/replay"
)

func (p played) failedRequests() int {
	return p.FailedWrites() + p.Gets.Failed + p.Reads.Failed + p.ConsistentReads.Failed + p.Renewals.Failed
}

func (p played) watchFailures() int { return p.EndedWatches() + p.ExpectedEvents - p.DeliveredEvents }

// addSums adds one row for a count of several parts.
func addSums(s *summary, label string, count func(played) int, parts ...bySide[played]) {
	all := bySide[played]{}
	for _, part := range parts {
		for side, turns := range part {
			all[side] = slices.Concat(all[side], turns)
		}
	}
	all.addSum(s, label, count)
}

const watchFailuresLabel = "ended watches and missing events"

// loadPage is the table of a page for all parts but the restarts of members. Its failures include the warm-up.
func (o *replayOptions) loadPage(r replayResults) string {
	s, runs := newSummary("", pageSides(o.sides)), r.first()
	if r.newCluster != nil {
		runs.addMedian(s, "time to start, fill and connect, s", func(p played) float64 { return p.loadBegins.Seconds() })
	}
	runs.addMedian(s, "write p50, ms", played.writeP50)
	runs.addMedian(s, "write p99, ms", played.writeP99)
	runs.addMedian(s, "watch lag p99, ms", played.lagP99)
	if o.config.Form != replay.PrevKV {
		runs.addMedian(s, "GET p99, ms", played.getP99)
	}
	addSums(s, "failed requests", played.failedRequests, r.warmup, runs, r.apiServerStart)
	addSums(s, watchFailuresLabel, played.watchFailures, r.warmup, runs, r.apiServerStart)
	runs.addMedian(s, "CPU per write, all members, µs", played.cpuPerWrite)
	runs.addMedian(s, "anonymous memory per member, MiB", func(p played) float64 { return float64(p.servers.Anonymous) / mib / float64(o.members[0]) })
	repeated := fmt.Sprintf(" (%d rounds)", o.repeatRounds())
	if o.config.Restart {
		r.apiServerStart.addMedian(s, "an API server lists everything, s"+repeated, played.listSeconds)
	}
	if o.config.Behind > 0 {
		r.apiServerStart.addMedian(s, fmt.Sprintf("a watch from %g s in the past catches up, s%s", o.config.Behind.Seconds(), repeated), played.lateSeconds)
	}
	if r.capacity != nil {
		s.addCapacity(r.capacity)
	}
	page := o.pageTitle(o.seconds) + s.markdown()
	if verdict, failed := r.control(); failed {
		page += verdict
	}
	return page
}

func (o *replayOptions) restartsPage(r replayResults) string {
	s := newSummary("", pageSides(o.sides))
	add := func(event string, runs bySide[played]) {
		if runs != nil {
			runs.addMedian(s, event+": time to serve again, s", played.servesSeconds)
			runs.addMedian(s, event+": write p99, ms", played.writeP99)
			runs.addSum(s, event+": failed requests", played.failedRequests)
		}
	}
	add("one follower restarts", r.oneStart)
	add("all members are killed", r.allStart)
	addSums(s, watchFailuresLabel, played.watchFailures, r.oneStart, r.allStart)
	return o.pageTitle(o.startWindow()) + s.markdown()
}

func (o *replayOptions) pageTitle(turn time.Duration) string {
	size := o.size(o.nodes[0])
	return fmt.Sprintf("The generated load of %s nodes (%s writes/s, %s pods) runs on %s, in turns of %g s:\n\n",
		grouped(o.nodes[0]), figure(size.WriteRate()), grouped(size.Pods), o.cluster(o.members[0]), turn.Seconds())
}
