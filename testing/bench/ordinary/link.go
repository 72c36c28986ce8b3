package ordinary

import (
	"bytes"
	"context"
	"net"
	"slices"
	"sync"
	"time"
)

// link is the network between a client and a member. The zero value is the plain loopback device.
type link struct {
	roundTrip time.Duration
	// The speeds are those of each connection. Uploads become fast at slowUntil.
	downMbits, upMbits int
	slowUntil          time.Time
	gate               *gate
	// A tapped link notes the traits of its frames and chunks.
	tapped bool
}

const (
	// unlimited is the speed of a link that is not slowed.
	unlimited = 0
	// slowLinkBufferBytes keeps the kernel from taking megabytes at the speed of the loopback device.
	slowLinkBufferBytes = 128 << 10
	slowLinkChunkBytes  = 16 << 10
	// slowLinkCredit lets a link make up for sleeps that took too long.
	slowLinkCredit = 100 * time.Millisecond
	// uplinkWrites is how many writes of a connection can be in flight. The client waits beyond that.
	uplinkWrites = 256
)

func (l link) wrap(ctx context.Context, tcp *net.TCPConn) (conn net.Conn, err error) {
	conn = tcp
	if l.downMbits != unlimited || l.gate != nil {
		conn, err = &downlink{Conn: conn, link: l}, tcp.SetReadBuffer(slowLinkBufferBytes)
	}
	if l.upMbits != unlimited || l.roundTrip > 0 {
		up := &uplink{Conn: conn, link: l, inFlight: make(chan delayedWrite, uplinkWrites)}
		up.ctx, up.stop = context.WithCancelCause(ctx)
		go up.deliver()
		conn = up
	}
	return conn, err
}

// gate pauses the reads of clients, as if their processes were suspended.
type gate struct{ paused sync.RWMutex }

// pause returns a function that may be called more than once.
func (g *gate) pause() (resume func()) {
	g.paused.Lock()
	return sync.OnceFunc(g.paused.Unlock)
}

func (g *gate) await() {
	g.paused.RLock()
	defer g.paused.RUnlock()
}

// pace keeps a transfer at a fixed rate.
type pace struct{ due time.Time }

func (p *pace) sleep(bytes, mbits int) {
	wait := max(time.Until(p.due), -slowLinkCredit) + time.Duration(bytes)*8*time.Microsecond/time.Duration(mbits)
	p.due = time.Now().Add(wait)
	time.Sleep(wait)
}

type downlink struct {
	net.Conn
	link
	pace
}

func (l *downlink) Read(buffer []byte) (int, error) {
	if l.gate != nil {
		defer l.gate.await()
	}
	if l.downMbits == unlimited {
		return l.Conn.Read(buffer)
	}
	n, err := l.Conn.Read(buffer[:min(len(buffer), slowLinkChunkBytes)])
	l.sleep(n, l.downMbits)
	return n, err
}

// uplink delays writes by the whole round trip. Neither end can tell that from half of it in each direction.
type uplink struct {
	net.Conn
	link
	pace
	ctx      context.Context
	stop     context.CancelCauseFunc
	inFlight chan delayedWrite
}

type delayedWrite struct {
	due  time.Time
	data []byte
}

func (l *uplink) Write(data []byte) (int, error) {
	select {
	case l.inFlight <- delayedWrite{time.Now().Add(l.roundTrip), bytes.Clone(data)}:
		return len(data), nil
	case <-l.ctx.Done():
		return 0, context.Cause(l.ctx)
	}
}

func (l *uplink) Close() error {
	l.stop(net.ErrClosed)
	return l.Conn.Close()
}

func (l *uplink) deliver() {
	for {
		select {
		case <-l.ctx.Done():
			return
		case write := <-l.inFlight:
			time.Sleep(time.Until(write.due))
			for chunk := range slices.Chunk(write.data, slowLinkChunkBytes) {
				if _, err := l.Conn.Write(chunk); err != nil {
					l.stop(err)
					return
				}
				if time.Now().Before(l.slowUntil) {
					l.sleep(len(chunk), l.upMbits)
				}
			}
		}
	}
}
