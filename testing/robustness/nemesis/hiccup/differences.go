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
)

// difference is a cost that the build may have beyond a baseline's. ../README.md lists them too.
type difference struct {
	baseline, reason string
	covers           func(Schedule, Plays, Item) bool
}

var differences = []difference{
	{Etcd, "a JVM takes seconds longer to start than etcd, and these clients need the member that restarts",
		func(s Schedule, _ Plays, i Item) bool {
			h := s.Hiccups[0]
			return s.restarts() && (len(h.Members) > 1 || i.Route == onlyLeader && h.hits(Leader) || i.Route == onlyFollower && h.hits(Follower))
		}},
	// In a long partition the leader closes the stream that it reads, and its FIN is lost. A follower that
	// hears the leader before TCP notices writes its proposals to that stream. etcd's follower does too.
	// The moment of the redial decides which calls are hit, so one seed can hit more of them in every play.
	{Etcd, "as on etcd, the follower forwards writes on a stream that the leader has closed, and timers decide which ones",
		func(s Schedule, p Plays, i Item) bool {
			h := s.Hiccups[0]
			cutOff := h.Kind == "partition" && h.Lasts > peerReadTimeout && slices.Equal(h.Members, []int{Follower})
			forwarded := i.Route == onlyFollower && slices.Contains([]string{put, grant, lock}, i.Work)
			return cutOff && forwarded && (i.Measure == failedCalls || i.Measure == timeToNormal) && losesALatePut(p.Etcd)
		}},
}

// losesALatePut reports whether a put through the follower timed out that was proposed after the hiccup.
func losesALatePut(plays []Costs) bool {
	return slices.Max(valuesOf(Item{"Go", onlyFollower, put, timeToNormal}, plays)) >= requestTimeout.Seconds()
}

func reasonFor(s Schedule, p Plays, f Finding) string {
	for _, d := range differences {
		if d.baseline == f.Baseline && d.covers(s, p, f.Item) {
			return d.reason
		}
	}
	return ""
}
