package main

import (
	"errors"
	"fmt"
	"net/url"
	"os"
	"os/exec"
	"regexp"
	"strconv"
	"strings"
)

// kernelCounts is what the kernel has counted for all members, in the same way for both servers.
type kernelCounts struct {
	systemCalls, syncs float64
	// A packet is a TCP segment with data. On the loopback device, each write of up to 64 KB makes one.
	peerPackets, peerBytes float64
}

const (
	everyCall     = "raw_syscalls:sys_enter"
	fdatasyncCall = "syscalls:sys_enter_fdatasync"
	fsyncCall     = "syscalls:sys_enter_fsync"
)

// startCounts counts with perf and ss until stop is called. Tracing makes each system call a little slower.
func startCounts(c *Cluster) (stop func() (kernelCounts, error), err error) {
	before, err := peerTraffic(c)
	if err != nil {
		return nil, err
	}
	var pids []string
	for _, m := range c.Members {
		pids = append(pids, strconv.Itoa(m.PID()))
	}
	perf := exec.Command("perf", "stat", "-x", ",", "-e", everyCall+","+fdatasyncCall+","+fsyncCall, "-p", strings.Join(pids, ","))
	var output strings.Builder
	perf.Stderr = &output
	if err := perf.Start(); err != nil {
		return nil, fmt.Errorf("--counts: %w", err)
	}
	return func() (kernelCounts, error) {
		perf.Process.Signal(os.Interrupt)
		perf.Wait() // perf exits by the signal, so only its output shows a failure
		counts, err1 := peerTraffic(c)
		counts.peerPackets -= before.peerPackets
		counts.peerBytes -= before.peerBytes
		var err2 error
		counts.systemCalls, counts.syncs, err2 = parsePerf(output.String())
		return counts, errors.Join(err1, err2)
	}, nil
}

func parsePerf(output string) (systemCalls, syncs float64, err error) {
	events := map[string]float64{}
	for line := range strings.Lines(output) {
		if fields := strings.Split(line, ","); len(fields) > 2 {
			if count, err := strconv.ParseFloat(fields[0], 64); err == nil {
				events[fields[2]] = count
			}
		}
	}
	if events[everyCall] == 0 {
		return 0, 0, fmt.Errorf("--counts: perf counted no system calls; it needs the right to use tracepoints: %s", output)
	}
	return events[everyCall], events[fdatasyncCall] + events[fsyncCall], nil
}

// peerTraffic adds up both ends of the open connections to the peer ports.
func peerTraffic(c *Cluster) (kernelCounts, error) {
	var ports []string
	for _, m := range c.Members {
		peer, err := url.Parse(m.PeerURL)
		if err != nil {
			return kernelCounts{}, err
		}
		ports = append(ports, "sport = :"+peer.Port(), "dport = :"+peer.Port())
	}
	sockets, err := exec.Command("ss", "-tinH", "state", "established", "( "+strings.Join(ports, " or ")+" )").Output()
	if err != nil {
		return kernelCounts{}, fmt.Errorf("--counts: ss: %w", err)
	}
	return kernelCounts{peerPackets: sumOfField(string(sockets), "data_segs_out"), peerBytes: sumOfField(string(sockets), "bytes_sent")}, nil
}

func sumOfField(sockets, name string) (sum float64) {
	for _, match := range regexp.MustCompile(`\b`+name+`:(\d+)`).FindAllStringSubmatch(sockets, -1) {
		n, _ := strconv.ParseFloat(match[1], 64)
		sum += n
	}
	return sum
}
