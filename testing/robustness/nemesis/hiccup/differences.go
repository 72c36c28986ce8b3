package hiccup

import (
	"slices"
	"time"
)

const (
	// peerReadTimeout is the silence after which a member closes a stream of a peer.
	peerReadTimeout = 5 * time.Second
	// requestTimeout is how long a member waits for a proposal.
	requestTimeout = 7 * time.Second
	// restartAllowance is how much later than on etcd the clients of a member that restarts may be served. A JVM
	// under load serves up to 5 s later than etcd (docs/performance.md, "Restarts"). A client that just misses it
	// then waits for one more pause of gRPC's backoff, which has grown to 10 s after the longest hiccup.
	restartAllowance = 15 * time.Second
)

// difference is a cost that the build may have beyond a baseline's. ../README.md lists them too.
type difference struct {
	baseline, reason string
	covers           func(Schedule, Plays, Finding) bool
}

var differences = []difference{
	{Etcd, "a JVM takes seconds longer to start than etcd, and these clients need the member that restarts",
		func(s Schedule, _ Plays, f Finding) bool {
			h := s.Hiccups[0]
			needed := len(h.Members) > 1 || f.Route == onlyLeader && h.hits(Leader) || f.Route == onlyFollower && h.hits(Follower)
			return s.restarts() && needed && isWithinRestartAllowance(h, f)
		}},
	// In a long partition the leader closes the stream that it reads, and its FIN is lost. A follower that
	// hears the leader before TCP notices writes its proposals to that stream. etcd's follower does too.
	// The moment of the redial decides which calls are hit, so one seed can hit more of them in every play.
	{Etcd, "as on etcd, the follower forwards writes on a stream that the leader has closed, and timers decide which ones",
		func(s Schedule, p Plays, f Finding) bool {
			h := s.Hiccups[0]
			cutOff := h.Kind == "partition" && h.Lasts > peerReadTimeout && slices.Equal(h.Members, []int{Follower})
			forwarded := f.Route == onlyFollower && slices.Contains([]string{put, grant, lock}, f.Work)
			return cutOff && forwarded && (f.Measure == failedCalls || f.Measure == timeToNormal) && losesALatePut(p.Etcd)
		}},
}

// isWithinRestartAllowance reports whether a member that is back by restartAllowance later explains the cost.
func isWithinRestartAllowance(h Hiccup, f Finding) bool {
	excess := slices.Min(f.build) - f.limit
	switch {
	case f.Measure == timeToNormal || f.Measure == timeToServe:
		return excess <= restartAllowance.Seconds()
	case f.Measure == failedCalls || f.Measure == abnormalCalls:
		return excess <= restartAllowance.Seconds()/callInterval.Seconds()
	case f.Work == manyLeases:
		// A lease has two thirds of its TTL left when its keepalive is due.
		return h.Lasts+restartAllowance > leaseTTL*2/3
	}
	// A watch or a session counts once, and the allowance outlasts every session.
	return true
}

// losesALatePut reports whether a put through the follower timed out that was proposed after the hiccup.
func losesALatePut(plays []Costs) bool {
	return slices.Max(valuesOf(Item{"Go", onlyFollower, put, timeToNormal}, plays)) >= requestTimeout.Seconds()
}

func reasonFor(s Schedule, p Plays, f Finding) string {
	for _, d := range differences {
		if d.baseline == f.Baseline && d.covers(s, p, f) {
			return d.reason
		}
	}
	return ""
}
