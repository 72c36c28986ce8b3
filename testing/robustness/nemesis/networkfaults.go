package main

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"dev.etcdj/testing/robustness/nemesis/service"
)

// The actions of a filter's rules.
const (
	drop        = "counter drop"
	resetSender = "counter reject with tcp reset"
)

// partition cuts each of the members off from its peers, or cuts one link.
func (n *nemesis) partition(f fault, members []*member) (bool, error) {
	random := f.random()
	oneLink := random.IntN(3) == 0
	var rules []string
	for _, m := range members {
		peers := n.peersOf(m)
		if oneLink {
			peers = []string{oneOf(random, peers...)}
		}
		rules = append(rules, cutLinks(m.address, peers)...)
	}
	return n.filter(f, withAction(rules, oneOf(random, drop, drop, resetSender)))
}

// unplug cuts each of the members off from its peers and from the clients.
func (n *nemesis) unplug(f fault, members []*member) (bool, error) {
	var rules []string
	for _, m := range members {
		rules = slices.Concat(rules, cutLinks(m.address, n.peersOf(m)), cutClients(m.address))
	}
	return n.filter(f, withAction(rules, oneOf(f.random(), drop, drop, resetSender)))
}

// partitionOneWay cuts one direction between the member and one or all of its peers.
func (n *nemesis) partitionOneWay(f fault, members []*member) (bool, error) {
	random := f.random()
	peers := n.peersOf(members[0])
	oneLink := random.IntN(3) == 0
	if oneLink {
		peers = []string{oneOf(random, peers...)}
	}
	// TCP soon stalls in both directions if packets are lost in one. If only the connections that one side
	// makes are cut, the messages on the other side's connections keep arriving.
	only := oneOf(random, "", " tcp dport 2380")
	inbound := random.IntN(2) == 0
	// A follower that the leader cannot dial still gets heartbeats, but its responses are lost, so it soon gets no
	// entries. It has a leader, so its watches stay open, on etcd too. Leadership may move during the fault, so any
	// such link is exempt, except those of a member that can dial nobody: that member cannot lead.
	if only != "" && (inbound || oneLink) {
		defer n.impair(members[0], &kind{name: oneWay, harm: service.BlocksWatches}, "lost responses to the leader")()
	}
	if only != "" && inbound && !oneLink {
		n.allowLeaderWithoutAppends(members[0], f)
	}
	var rules []string
	for _, peer := range peers {
		from, to := members[0].address, peer
		if inbound {
			from, to = to, from
		}
		rules = append(rules, packets(from, to)+only)
	}
	return n.filter(f, withAction(rules, drop))
}

func cutLinks(address string, peers []string) []string {
	var rules []string
	for _, peer := range peers {
		rules = append(rules, packets(address, peer), packets(peer, address))
	}
	return rules
}

func cutClients(address string) []string {
	return []string{"input ip saddr " + address, "output ip daddr " + address}
}

func packets(from, to string) string { return "forward ip saddr " + from + " ip daddr " + to }

func (n *nemesis) peersOf(m *member) []string {
	var addresses []string
	for _, peer := range n.cluster.members {
		addresses = append(addresses, peer.address)
	}
	return slices.DeleteFunc(addresses, func(address string) bool { return address == m.address })
}

var countedPackets = regexp.MustCompile(`counter packets [1-9]`)

// withAction makes a rule of each match, which begins with its hook.
func withAction(matches []string, action string) (rules []string) {
	for _, match := range matches {
		rules = append(rules, match+" meta l4proto tcp "+action)
	}
	return rules
}

// filter applies the rules while the fault lasts, in a table of its own. It had an effect if a packet matched.
func (n *nemesis) filter(f fault, rules []string) (bool, error) {
	return n.filterDuring(f, rules, func() { time.Sleep(f.lasts) })
}

func (n *nemesis) filterDuring(f fault, rules []string, during func()) (bool, error) {
	table := fmt.Sprintf("%s_fault%x", n.cluster.options.clusterName, f.seed)
	var script strings.Builder
	fmt.Fprintf(&script, "add table inet %s\n", table)
	for _, hook := range []string{"forward", "input", "output"} {
		fmt.Fprintf(&script, "add chain inet %s %s { type filter hook %[2]s priority 0; }\n", table, hook)
	}
	for _, rule := range rules {
		fmt.Fprintf(&script, "add rule inet %s %s\n", table, rule)
	}
	if _, err := runTool(script.String(), "nft", "-f", "-"); err != nil {
		return false, err
	}
	n.logf("the hub has the rules: %s", strings.Join(rules, "; "))
	during()
	counters, err := runTool("", "nft", "list", "table", "inet", table)
	if err != nil {
		return false, err
	}
	_, err = runTool("", "nft", "delete", "table", "inet", table)
	return countedPackets.MatchString(counters), err
}
