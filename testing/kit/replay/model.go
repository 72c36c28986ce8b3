// Package replay plays the load of a Kubernetes control plane against a running cluster, through
// etcd's own Go client, and checks everything that its watches and lists return.
//
// The load is an open loop: each write has a time at which it is due, and its latency and the lag
// of its event count from that time. Writes and events are recorded while the load runs and compared
// after it, so the comparison takes no CPU from the servers.
//
// Read in this order: model, controlplane, run, objects, fill, writes, apiserver, cache, leaders, check, result.
// stage starts a cluster for a control plane. steady plays the load while the caller stops and starts members.
package replay

import "math"

// Form is the way in which the API servers use the store.
type Form int

const (
	// PrevKV has watches with prev_kv, one connection for all idle kinds, and GETs that read the store.
	PrevKV Form = iota
	// Kubernetes138 has watches without prev_kv, a connection per kind, GETs from the watch cache, and
	// the renewals of two leaders.
	Kubernetes138
	// Kubernetes138Encrypted differs in that GETs read the store, as they do for encrypted kinds.
	Kubernetes138Encrypted
)

func (f Form) cachedGets() bool { return f == Kubernetes138 }

// Size is a cluster in a busy hour. Rates are per second.
type Size struct {
	Nodes, Pods, Events, APIServers int // Events is the number that is stored
	LeaseRate, NodeRate             float64
	PodRate, EventRate              float64
}

const (
	eventLifeSeconds = 3600
	podsPerNamespace = 3000
	idleKinds        = 100 // kinds that every API server watches and nobody writes
)

// anchors come from Kubernetes' scalability thresholds and the published figures of large clusters.
var anchors = []struct{ nodes, pods, podRate, eventRate, apiServers float64 }{
	{0, 0, 0, 0, 3},
	{5_000, 150_000, 700, 300, 3},
	{30_000, 300_000, 1_750, 750, 5},
	{100_000, 900_000, 3_500, 1_500, 10},
}

// SizeOf interpolates between the anchors, and continues the last line beyond them.
func SizeOf(nodes int) Size {
	n, i := float64(nodes), 1
	for i < len(anchors)-1 && anchors[i].nodes < n {
		i++
	}
	low, high := anchors[i-1], anchors[i]
	between := func(a, b float64) float64 { return a + (b-a)*(n-low.nodes)/(high.nodes-low.nodes) }
	eventRate := between(low.eventRate, high.eventRate)
	return Size{
		Nodes:      nodes,
		Pods:       int(math.Round(between(low.pods, high.pods))),
		Events:     int(math.Round(eventRate * eventLifeSeconds)),
		APIServers: int(math.Round(between(low.apiServers, high.apiServers))),
		LeaseRate:  n / 10,
		NodeRate:   n / 300,
		PodRate:    between(low.podRate, high.podRate),
		EventRate:  eventRate,
	}
}

// WithPods keeps the rates and changes the number of pods. Stored events change in proportion.
func (s Size) WithPods(pods int) Size {
	s.Events = s.Events * pods / s.Pods
	s.Pods = pods
	return s
}

// WriteRate is the sum of all kinds.
func (s Size) WriteRate() float64 { return s.LeaseRate + s.NodeRate + s.PodRate + s.EventRate }

// Capacity raises the number of nodes by a quarter in each step, until a size is not carried or it
// has made maxSteps steps. A size gets two attempts, so that one stall of the machine does not end the
// search. A bound that it did not find is 0.
func Capacity(first, maxSteps int, carries func(nodes int) (bool, error)) (carried, notCarried int, err error) {
	nodes := first
	for range maxSteps {
		ok, err := carries(nodes)
		if err == nil && !ok {
			ok, err = carries(nodes)
		}
		if err != nil || !ok {
			return carried, nodes, err
		}
		carried, nodes = nodes, max(nodes+100, (nodes*5/4+50)/100*100)
	}
	return carried, 0, nil
}
