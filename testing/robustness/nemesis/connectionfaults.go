package main

import (
	"errors"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"time"
)

// connectionFaultRate is the write-once keys a second while single connections break.
const connectionFaultRate = 60

// maxResetPause is the longest time between two resets that the harness makes itself.
const maxResetPause = 600 * time.Millisecond

// These filters of ss select a member's connections.
const (
	peerConnections   = "( sport = :2380 or dport = :2380 )"
	clientConnections = "sport = :2379"
)

// resetPeers breaks connections between the members and their peers in the middle of their traffic. On
// most links of the first member, only one side can connect again, as behind a NAT that is out of ports.
func (n *nemesis) resetPeers(f fault, members []*member) (bool, error) {
	random := f.random()
	var links, dials []string
	for _, m := range members {
		links = append(links, cutLinks(m.address, n.peersOf(m))...)
	}
	for _, peer := range n.peersOf(members[0]) {
		if random.IntN(6) > 0 {
			dials = append(dials, oneOf(random, cutLinks(members[0].address, []string{peer})...)+" tcp flags & (syn | ack) == syn")
		}
	}
	n.recorder.WriteOnce(connectionFaultRate, f.lasts)
	var sweepErr error
	hadEffect, err := n.filterDuring(f, append(randomResets(random, links), withAction(dials, drop)...), func() {
		for start := time.Now(); sweepErr == nil && time.Since(start) < f.lasts; {
			time.Sleep(between(random, 0, maxResetPause))
			sweepErr = n.resetHalfOpen(members)
		}
	})
	return hadEffect, errors.Join(err, sweepErr)
}

// resetHalfOpen resets the remaining end of each of the members' peer connections that has lost the other.
func (n *nemesis) resetHalfOpen(members []*member) error {
	owners := map[connection]*member{}
	for _, m := range n.cluster.members {
		open, err := m.connections(peerConnections)
		if err != nil {
			return err
		}
		for _, c := range open {
			owners[c] = m
		}
	}
	for c, owner := range owners {
		if owners[connection{c.remote, c.local}] == nil && slices.ContainsFunc(members, c.endsAt) {
			if _, err := owner.connections(c.filter(), "--kill"); err != nil {
				return err
			}
		}
	}
	return nil
}

// resetClients breaks the connections of the members' clients in the middle of their traffic.
func (n *nemesis) resetClients(f fault, members []*member) (bool, error) {
	var links []string
	for _, m := range members {
		links = append(links, cutClients(m.address)...)
	}
	n.recorder.WriteOnce(connectionFaultRate, f.lasts)
	return n.filter(f, randomResets(f.random(), links))
}

// randomResets returns rules that drop some packets that carry data and reset their senders, like a firewall
// that has lost the state of a connection. The receiver is not told.
func randomResets(random *rand.Rand, links []string) []string {
	oneIn := oneOf[uint32](random, 20, 30, 60)
	return withAction(links, fmt.Sprintf("tcp flags & psh == psh meta random < %d %s", math.MaxUint32/oneIn, resetSender))
}

// disconnect resets one or all of the peer connections of the member again and again, or one of its client
// connections. Both ends learn of it at once, and idle connections are hit too.
func (n *nemesis) disconnect(f fault, members []*member) (bool, error) {
	m, random, count := members[0], f.random(), 0
	n.recorder.WriteOnce(connectionFaultRate, f.lasts)
	for start := time.Now(); time.Since(start) < f.lasts; time.Sleep(between(random, 0, maxResetPause)) {
		filter := peerConnections
		if random.IntN(6) > 0 {
			open, err := m.connections(oneOf(random, peerConnections, peerConnections, clientConnections))
			if err != nil {
				return false, err
			}
			if len(open) == 0 {
				continue
			}
			filter = oneOf(random, open...).filter()
		}
		closed, err := m.connections(filter, "--kill")
		if err != nil {
			return false, err
		}
		count += len(closed)
	}
	n.logf("%d connections of %s were reset", count, m.name)
	return count > 0, nil
}

// connection is one end of a TCP connection. The addresses have ports.
type connection struct{ local, remote string }

func (c connection) filter() string { return "src " + c.local + " and dst " + c.remote }

func (c connection) endsAt(m *member) bool {
	return strings.HasPrefix(c.local, m.address+":") || strings.HasPrefix(c.remote, m.address+":")
}

// A JVM's sockets have IPv4 addresses in the notation of IPv6.
var toIPv4 = strings.NewReplacer("[::ffff:", "", "]", "")

// connections runs ss in the member's namespace, and returns the connections that it lists.
func (m *member) connections(filter string, options ...string) (listed []connection, err error) {
	output, err := runTool("", "ss", append(options, "--net="+m.name, "-Htn", "state", "established", filter)...)
	for line := range strings.Lines(toIPv4.Replace(output)) {
		// The columns are the two queues and the two addresses.
		if columns := strings.Fields(line); len(columns) == 4 {
			listed = append(listed, connection{columns[2], columns[3]})
		}
	}
	return listed, err
}
