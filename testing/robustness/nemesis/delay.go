package main

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"strings"
	"sync/atomic"
	"time"

	"golang.org/x/sys/unix"
)

// maxDelayedPackets is the capacity of a delay line. When it is full, the kernel drops packets as a router does.
const maxDelayedPackets = 8192

// delayLines counts the delay lines, to give each a device and a routing table of its own.
var delayLines atomic.Int32

// delay slows the links between the members and their peers, in both directions. Many kernels lack netem,
// so the hub routes these packets into a TUN device, and the harness writes them back later.
func (n *nemesis) delay(f fault, members []*member) (bool, error) {
	latency := oneOf[time.Duration](f.random(), 2, 15, 40, 100) * time.Millisecond
	table := 1000 + delayLines.Add(1)
	name := fmt.Sprint("delay", table)
	device, err := openTUN(name)
	if err != nil {
		return false, fmt.Errorf("cannot make a TUN device: %w", err)
	}
	defer device.Close()
	var delayed atomic.Bool
	go echoPackets(device, latency, &delayed)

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
	n.logf("%s delays each packet by %v", name, latency)
	time.Sleep(f.lasts)
	_, err = runTool(strings.ReplaceAll(rules.String(), "rule add", "rule delete"), "ip", "-batch", "-")
	// The packets that are under way still arrive.
	time.Sleep(2 * latency)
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

// echoPackets writes each IPv4 packet back after the latency, until the device is closed.
func echoPackets(device *os.File, latency time.Duration, echoed *atomic.Bool) {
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
			queue <- packet{time.Now().Add(latency), bytes.Clone(buffer[:length])}
		}
	}
}
