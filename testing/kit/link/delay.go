package link

import (
	"bytes"
	"context"
	"io"
	"net"
	"sync"
	"sync/atomic"
	"time"
)

// Delay is a round trip that may change while connections are open. The zero value adds none.
type Delay struct{ nanos atomic.Int64 }

// Set applies to the bytes that are sent from now on.
func (d *Delay) Set(roundTrip time.Duration) { d.nanos.Store(int64(roundTrip)) }

// Relay forwards the connections of address to target, and delays each direction by half of the round trip.
func (d *Delay) Relay(address, target string) (*Relay, error) {
	listener, err := net.Listen("tcp", address)
	if err != nil {
		return nil, err
	}
	return Serve(listener, func() (Route, error) {
		server, err := net.Dial("tcp", target)
		return Route{server, d.pipe, d.pipe}, err
	}), nil
}

// relayedReads is how many reads of one connection can be in flight. The sender waits beyond that.
const relayedReads = 1024

// readBuffer takes one read. Large reads are passed on in their buffer, which saves a copy and the garbage.
type readBuffer [64 << 10]byte

var readBuffers = sync.Pool{New: func() any { return new(readBuffer) }}

func (d *Delay) pipe(to, from net.Conn) {
	q := newQueue(context.Background(), relayedReads)
	go func() {
		defer close(q.inFlight)
		buffer := readBuffers.Get().(*readBuffer)
		for {
			n, err := from.Read(buffer[:])
			if err != nil {
				return
			}
			c := chunk{due: time.Now().Add(time.Duration(d.nanos.Load() / 2))}
			if n < len(buffer)/8 {
				c.data = bytes.Clone(buffer[:n])
			} else {
				c.data, c.buffer, buffer = buffer[:n], buffer, readBuffers.Get().(*readBuffer)
			}
			if q.add(c) != nil {
				return
			}
		}
	}()
	q.deliver(to)
}

// queue holds the bytes that are in flight. Chunks are added while earlier ones wait, so their delays do not add up.
type queue struct {
	ctx      context.Context
	stop     context.CancelCauseFunc
	inFlight chan chunk
}

type chunk struct {
	due    time.Time
	data   []byte
	buffer *readBuffer // nil if data is a copy
}

func newQueue(ctx context.Context, chunks int) *queue {
	q := &queue{inFlight: make(chan chunk, chunks)}
	q.ctx, q.stop = context.WithCancelCause(ctx)
	return q
}

func (q *queue) add(c chunk) error {
	select {
	case q.inFlight <- c:
		return nil
	case <-q.ctx.Done():
		return context.Cause(q.ctx)
	}
}

// deliver returns when inFlight is closed and empty, when the queue is stopped, or when a write fails.
func (q *queue) deliver(to io.Writer) {
	for {
		select {
		case <-q.ctx.Done():
			return
		case c, more := <-q.inFlight:
			if !more {
				return
			}
			time.Sleep(time.Until(c.due))
			if _, err := to.Write(c.data); err != nil {
				q.stop(err)
				return
			}
			if c.buffer != nil {
				readBuffers.Put(c.buffer)
			}
		}
	}
}
