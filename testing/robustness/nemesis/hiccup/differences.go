package hiccup

// difference is a cost that the build may have beyond a baseline's. ../README.md lists them too.
type difference struct {
	baseline, reason string
	covers           func(Schedule, Item) bool
}

var differences = []difference{
	{Etcd, "a JVM takes seconds longer to start than etcd, and these clients need the member that restarts",
		func(s Schedule, i Item) bool {
			h := s.Hiccups[0]
			return s.restarts() && (len(h.Members) > 1 || i.Route == onlyLeader && h.hits(Leader) || i.Route == onlyFollower && h.hits(Follower))
		}},
}

func reasonFor(s Schedule, f Finding) string {
	for _, d := range differences {
		if d.baseline == f.Baseline && d.covers(s, f.Item) {
			return d.reason
		}
	}
	return ""
}
