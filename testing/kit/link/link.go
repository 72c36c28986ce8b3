package link

import (
	"bytes"
	"context"
	"net"
	"slices"
	"sync"
	"time"
)

// Link is the network between a client and a member. The zero value is the plain loopback device.
type Link struct {
	RoundTrip time.Duration
	// The speeds are those of each connection. Uploads become fast at SlowUntil.
	DownMbits, UpMbits int
	SlowUntil          time.Time
	Gate               *Gate
}

const (
	// Unlimited is the speed of a link that is not slowed.
	Unlimited = 0
	// slowLinkBufferBytes keeps the kernel from taking megabytes at the speed of the loopback device.
	slowLinkBufferBytes = 128 << 10
	slowLinkChunkBytes  = 16 << 10
	// slowLinkCredit lets a link make up for sleeps that took too long.
	slowLinkCredit = 100 * time.Millisecond
	// uplinkWrites is how many writes of a connection can be in flight. The client waits beyond that.
	uplinkWrites = 256
)

// Wrap returns the connection as it behaves on this link. Delayed writes end with ctx.
func (l Link) Wrap(ctx context.Context, tcp *net.TCPConn) (conn net.Conn, err error) {
	conn = tcp
	if l.DownMbits != Unlimited || l.Gate != nil {
		conn, err = &downlink{Conn: conn, Link: l}, tcp.SetReadBuffer(slowLinkBufferBytes)
	}
	if l.UpMbits != Unlimited || l.RoundTrip > 0 {
		up := &uplink{conn, l.RoundTrip, newQueue(ctx, uplinkWrites)}
		go up.queue.deliver(&pacedWriter{to: conn, Link: l})
		conn = up
	}
	return conn, err
}

// Gate pauses the reads of clients, as if their processes were suspended.
type Gate struct{ paused sync.RWMutex }

// Pause returns a function that may be called more than once.
func (g *Gate) Pause() (resume func()) {
	g.paused.Lock()
	return sync.OnceFunc(g.paused.Unlock)
}

func (g *Gate) await() {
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
	Link
	pace
}

func (l *downlink) Read(buffer []byte) (int, error) {
	if l.Gate != nil {
		defer l.Gate.await()
	}
	if l.DownMbits == Unlimited {
		return l.Conn.Read(buffer)
	}
	n, err := l.Conn.Read(buffer[:min(len(buffer), slowLinkChunkBytes)])
	l.sleep(n, l.DownMbits)
	return n, err
}

// uplink delays writes by the whole round trip. Neither end can tell that from half of it in each direction.
type uplink struct {
	net.Conn
	roundTrip time.Duration
	queue     *queue
}

func (l *uplink) Write(data []byte) (int, error) {
	if err := l.queue.add(chunk{due: time.Now().Add(l.roundTrip), data: bytes.Clone(data)}); err != nil {
		return 0, err
	}
	return len(data), nil
}

func (l *uplink) Close() error {
	l.queue.stop(net.ErrClosed)
	return l.Conn.Close()
}

// pacedWriter writes at the speed of the link's uploads.
type pacedWriter struct {
	to net.Conn
	Link
	pace
}

func (w *pacedWriter) Write(data []byte) (int, error) {
	for part := range slices.Chunk(data, slowLinkChunkBytes) {
		if _, err := w.to.Write(part); err != nil {
			return 0, err
		}
		if time.Now().Before(w.SlowUntil) {
			w.sleep(len(part), w.UpMbits)
		}
	}
	return len(data), nil
}
