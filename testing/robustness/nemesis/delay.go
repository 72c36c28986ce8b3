package main

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sys/unix"
)

// maxDelayedPackets is the capacity of a delay line. When it is full, the kernel drops packets as a router does.
const maxDelayedPackets = 8192

const (
	longestLatency = 100 * time.Millisecond
	drainTime      = 2 * longestLatency
)

// latencyOf returns by how much a delay fault delays each packet.
func latencyOf(f fault) time.Duration {
	return oneOf(f.random(), 2*time.Millisecond, 15*time.Millisecond, 40*time.Millisecond, longestLatency)
}

// delayLines counts the delay lines, to give each a device and a routing table of its own.
var delayLines atomic.Int32

// delay slows the links between the members and their peers, in both directions.
func (n *nemesis) delay(f fault, members []*member) (bool, error) {
	latency := latencyOf(f)
	n.logf("each packet is delayed by %v", latency)
	return n.divert(f, members, func() time.Time { return time.Now().Add(latency) })
}

// stallLinks holds the packets of those links until the fault ends. Unlike after a partition, the links then
// work at once, whatever TCP's timers have come to.
func (n *nemesis) stallLinks(f fault, members []*member) (bool, error) {
	end := sync.OnceValue(func() time.Time { return time.Now().Add(f.lasts) })
	return n.divert(f, members, end)
}

// divert delivers each packet of those links at the time that due returns on its arrival. Many kernels lack
// netem, so the hub routes the packets into a TUN device, and the harness writes them back.
func (n *nemesis) divert(f fault, members []*member, due func() time.Time) (bool, error) {
	table := 1000 + delayLines.Add(1)
	name := fmt.Sprint("delay", table)
	device, err := openTUN(name)
	if err != nil {
		return false, fmt.Errorf("cannot make a TUN device: %w", err)
	}
	defer device.Close()
	var delayed atomic.Bool
	go echoPackets(device, due, &delayed)

	var rules strings.Builder
	for _, m := range members {
		for _, peer := range without(n.cluster.members, m) {
			fmt.Fprintf(&rules, "rule add iif %s to %s table %d\n", m.name, peer.address, table)
		}
		for _, peer := range without(n.cluster.members, members...) {
			fmt.Fprintf(&rules, "rule add iif %s to %s table %d\n", peer.name, m.address, table)
		}
	}
	route := fmt.Sprintf("link set dev %s txqueuelen %d up\nroute add default dev %[1]s table %[3]d\n", name, maxDelayedPackets, table)
	if _, err := runTool(route+rules.String(), "ip", "-batch", "-"); err != nil {
		return false, err
	}
	time.Sleep(f.lasts)
	_, err = runTool(strings.ReplaceAll(rules.String(), "rule add", "rule delete"), "ip", "-batch", "-")
	// The packets that are under way still arrive.
	time.Sleep(drainTime)
	return delayed.Load(), err
}

// openTUN makes a device that exists until the file is closed.
func openTUN(name string) (*os.File, error) {
	request, err := unix.NewIfreq(name)
	if err != nil {
		return nil, err
	}
	request.SetUint16(unix.IFF_TUN | unix.IFF_NO_PI)
	descriptor, err := unix.Open("/dev/net/tun", unix.O_RDWR|unix.O_NONBLOCK|unix.O_CLOEXEC, 0)
	if err != nil {
		return nil, err
	}
	if err := unix.IoctlIfreq(descriptor, unix.TUNSETIFF, request); err != nil {
		return nil, errors.Join(err, unix.Close(descriptor))
	}
	return os.NewFile(uintptr(descriptor), name), nil
}

// echoPackets writes each IPv4 packet back when it is due, until the device is closed.
func echoPackets(device *os.File, due func() time.Time, echoed *atomic.Bool) {
	type packet struct {
		due   time.Time
		bytes []byte
	}
	queue := make(chan packet, maxDelayedPackets)
	defer close(queue)
	go func() {
		for p := range queue {
			time.Sleep(time.Until(p.due))
			if _, err := device.Write(p.bytes); err == nil {
				echoed.Store(true)
			}
		}
	}()
	for buffer := make([]byte, 64<<10); ; {
		length, err := device.Read(buffer)
		if err != nil {
			return
		}
		if version := buffer[0] >> 4; version == 4 {
			queue <- packet{due(), bytes.Clone(buffer[:length])}
		}
	}
}
