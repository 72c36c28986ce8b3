package main

import (
	"bytes"
	"net"
	"sync"
	"sync/atomic"
	"time"
)

// delayedChunks is how many reads of one connection can be in flight. The sender waits beyond that.
const delayedChunks = 1024

// readBuffer takes one read. Large reads are passed on in their buffer, which saves a copy and the garbage.
type readBuffer [64 << 10]byte

var readBuffers = sync.Pool{New: func() any { return new(readBuffer) }}

// linkDelay is a round trip that may change while connections are open.
type linkDelay struct{ nanos atomic.Int64 }

func (d *linkDelay) set(roundTrip time.Duration) { d.nanos.Store(int64(roundTrip)) }
func (d *linkDelay) oneWay() time.Duration       { return time.Duration(d.nanos.Load() / 2) }

// startDelayProxy forwards TCP connections to target, and delays both directions. Closing the
// listener stops it; a connection ends when either side closes it.
func startDelayProxy(address, target string, delay *linkDelay) (net.Listener, error) {
	listener, err := net.Listen("tcp", address)
	if err != nil {
		return nil, err
	}
	go func() {
		for {
			client, err := listener.Accept()
			if err != nil {
				return
			}
			server, err := net.Dial("tcp", target)
			if err != nil {
				client.Close()
				continue
			}
			go copyDelayed(server, client, delay)
			go copyDelayed(client, server, delay)
		}
	}()
	return listener, nil
}

// copyDelayed keeps reading while earlier chunks wait, so that their delays do not add up.
func copyDelayed(to, from net.Conn, delay *linkDelay) {
	type chunk struct {
		due    time.Time
		data   []byte
		buffer *readBuffer // nil if data is a copy
	}
	inFlight := make(chan chunk, delayedChunks)
	go func() {
		defer close(inFlight)
		buffer := readBuffers.Get().(*readBuffer)
		for {
			n, err := from.Read(buffer[:])
			if err != nil {
				return
			}
			if due := time.Now().Add(delay.oneWay()); n < len(buffer)/8 {
				inFlight <- chunk{due, bytes.Clone(buffer[:n]), nil}
			} else {
				inFlight <- chunk{due, buffer[:n], buffer}
				buffer = readBuffers.Get().(*readBuffer)
			}
		}
	}()
	defer to.Close()
	for c := range inFlight {
		time.Sleep(time.Until(c.due))
		if _, err := to.Write(c.data); err != nil {
			from.Close()
		}
		if c.buffer != nil {
			readBuffers.Put(c.buffer)
		}
	}
}
