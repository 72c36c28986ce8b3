// Package link puts a slow or faulty network between two ends of a TCP connection.
//
// A Relay listens on a port, so it serves any program. A Link wraps a connection that the test itself has dialed.
//
//	var delay link.Delay
//	delay.Set(30 * time.Millisecond)
//	relay, err := delay.Relay("127.0.0.1:0", member) // clients dial relay.Addr()
package link

import (
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"sync"
)

// Pipe passes one direction of a connection. The connection ends when it returns.
type Pipe func(to, from net.Conn)

// Copy is the Pipe without a fault.
func Copy(to, from net.Conn) { _, _ = io.Copy(to, from) }

// Route leads one client to its server.
type Route struct {
	Server net.Conn
	// Up passes what the client sends, and Down what the server sends.
	Up, Down Pipe
}

// Relay forwards the connections of a listener.
type Relay struct {
	listener net.Listener
	open     sync.Map // has each net.Conn of both sides as a key
}

// Serve calls dial for each client, in a goroutine of its own. An error closes the client's connection.
func Serve(listener net.Listener, dial func() (Route, error)) *Relay {
	r := &Relay{listener: listener}
	go func() {
		for {
			client, err := listener.Accept()
			if err != nil {
				if !errors.Is(err, net.ErrClosed) {
					fmt.Fprintln(os.Stderr, "a relay has failed:", err)
				}
				return
			}
			go r.forward(client, dial)
		}
	}()
	return r
}

func (r *Relay) forward(client net.Conn, dial func() (Route, error)) {
	defer r.track(client)()
	route, err := dial()
	if err != nil {
		return
	}
	defer r.track(route.Server)()
	go func() {
		route.Up(route.Server, client)
		route.Server.Close()
	}()
	route.Down(client, route.Server)
}

func (r *Relay) track(conn net.Conn) (end func()) {
	r.open.Store(conn, nil)
	return func() {
		conn.Close()
		r.open.Delete(conn)
	}
}

// Addr is the host and port that clients dial.
func (r *Relay) Addr() string { return r.listener.Addr().String() }

// Drop closes the open connections. The relay still accepts new ones.
func (r *Relay) Drop() {
	for conn := range r.open.Range {
		conn.(net.Conn).Close()
	}
}

// Reset is Drop with a TCP reset to both sides.
func (r *Relay) Reset() {
	for conn := range r.open.Range {
		_ = conn.(*net.TCPConn).SetLinger(0)
	}
	r.Drop()
}

// Close closes the listener and the open connections.
func (r *Relay) Close() {
	r.listener.Close()
	r.Drop()
}
