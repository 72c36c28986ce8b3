package main

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"
)

// partition cuts each of the members off from its peers and perhaps from the clients, or cuts one link.
func (n *nemesis) partition(f fault, members []*member) (bool, error) {
	random := f.random()
	action := oneOf(random, "drop", "drop", "reject with tcp reset")
	shape := oneOf(random, "peers", "peers", "peers and clients", "one link")
	var rules []string
	for _, m := range members {
		peers := n.peersOf(m)
		if shape == "one link" {
			peers = []string{oneOf(random, peers...)}
		}
		rules = append(rules, cutLinks(m.address, peers)...)
		if shape == "peers and clients" {
			rules = append(rules, "input ip saddr "+m.address, "output ip daddr "+m.address)
		}
	}
	return n.filter(f, rules, action)
}

// partitionOneWay cuts one direction between the member and one or both of its peers.
func (n *nemesis) partitionOneWay(f fault, members []*member) (bool, error) {
	random := f.random()
	peers := n.peersOf(members[0])
	if random.IntN(3) == 0 {
		peers = []string{oneOf(random, peers...)}
	}
	// TCP soon stalls in both directions if packets are lost in one. If only the connections that one side
	// makes are cut, the messages on the other side's connections keep arriving.
	only := oneOf(random, "", " tcp dport 2380")
	inbound := random.IntN(2) == 0
	var rules []string
	for _, peer := range peers {
		from, to := members[0].address, peer
		if inbound {
			from, to = to, from
		}
		rules = append(rules, packets(from, to)+only)
	}
	return n.filter(f, rules, "drop")
}

func cutLinks(address string, peers []string) []string {
	var rules []string
	for _, peer := range peers {
		rules = append(rules, packets(address, peer), packets(peer, address))
	}
	return rules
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

// filter applies the action to the packets that match a rule, in a table of the fault's own. A rule begins
// with its hook. The fault had an effect if a packet matched.
func (n *nemesis) filter(f fault, rules []string, action string) (bool, error) {
	table := fmt.Sprintf("fault%x", f.seed)
	var script strings.Builder
	fmt.Fprintf(&script, "add table inet %s\n", table)
	for _, hook := range []string{"forward", "input", "output"} {
		fmt.Fprintf(&script, "add chain inet %s %s { type filter hook %[2]s priority 0; }\n", table, hook)
	}
	for _, rule := range rules {
		fmt.Fprintf(&script, "add rule inet %s %s meta l4proto tcp counter %s\n", table, rule, action)
	}
	if _, err := runTool(script.String(), "nft", "-f", "-"); err != nil {
		return false, err
	}
	n.logf("the hub will %s: %s", action, strings.Join(rules, "; "))
	time.Sleep(f.lasts)
	counters, err := runTool("", "nft", "list", "table", "inet", table)
	if err != nil {
		return false, err
	}
	_, err = runTool("", "nft", "delete", "table", "inet", table)
	return countedPackets.MatchString(counters), err
}
