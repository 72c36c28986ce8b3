// Package culprit plants causes of trouble in a running cluster, and knows for each which command of
// etcdctl-j must name it.
//
// Read in this order: culprit, plant, answer.
package culprit

import (
	"cmp"
	"crypto/tls"
	"fmt"
	"strings"

	"dev.etcdj/testing/kit/replay/corpus"
)

// Scene is the member in which culprits are planted.
type Scene struct {
	Member  string // its name
	PID     int
	Address string      // host:port
	TLS     *tls.Config // nil for plain connections
	Corpus  *corpus.Corpus
	// PodRate is the replay's pod writes per second, which the growing prefix must exceed to be a culprit.
	PodRate float64
}

// Culprit is one cause of trouble.
type Culprit struct {
	Name string
	// Command has the arguments of etcdctl-j.
	Command string
	// Plant starts the trouble. Stop ends it, and returns an error if there was none.
	Plant func(Scene) (stop func() error, err error)
	// Named returns nil if the command's output names the culprit, and else what it names.
	Named func(Scene, Answer) error
	// Kind is that of its entry in the history, whose summary has the Subject, or else the member's name.
	Kind, Subject string
}

// Remembered returns nil if the history names the culprit, and says that it is over.
func (c Culprit) Remembered(s Scene, h History) error {
	return h.Names(c.Kind, cmp.Or(c.Subject, s.Member))
}

// The clients connect from loopback addresses of their own, as if from other machines than the API servers.
const (
	watcherHost = "127.0.0.2"
	writerHost  = "127.0.0.3"
	listerHost  = "127.0.0.4"
)

const (
	podsPrefix    = "/registry/pods/"
	hotKey        = "/registry/configmaps/team-0000/hot"
	growingKind   = "/registry/example.org/"
	growingPrefix = growingKind + "reports/"
)

// All has the culprits. The slow disk comes last, because it disturbs the member the most.
var All = []Culprit{
	{"a watcher that does not read", "top --by watcher", plantWatcher, func(_ Scene, a Answer) error {
		return a.first(func(e Entry) bool { return isHost(e.Address, watcherHost) && e.StalledSeconds > 0 })
	}, "stalled-watcher", watcherHost + ":"},
	{"a hot key", "top --by key", plantHotKey, func(_ Scene, a Answer) error {
		return a.first(func(e Entry) bool { return e.Name == hotKey })
	}, "hot-key", hotKey},
	{"a growing prefix", "top --by prefix --sort bytes", plantGrowth, func(_ Scene, a Answer) error {
		return a.first(func(e Entry) bool { return strings.HasPrefix(e.Name, growingKind) })
	}, "growth", growingKind},
	{"a client that lists in a loop", "top --by client --sort bytes", plantLister, func(_ Scene, a Answer) error {
		return a.first(func(e Entry) bool { return isHost(e.Name, listerHost) })
	}, "repeated-lists", listerHost + ":"},
	{"a slow disk", "doctor", plantSlowDisk, func(s Scene, a Answer) error {
		if members := a.membersWith("slow-disk"); len(members) != 1 || members[0] != s.Member {
			return fmt.Errorf("it finds slow disks on %v, and not only on %s", members, s.Member)
		}
		return nil
	}, "slow-disk", ""},
}
