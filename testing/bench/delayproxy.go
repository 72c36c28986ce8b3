package main

import (
	"bytes"
	"net"
	"time"
)

// delayedChunks is how many reads of one connection can be in flight. The sender waits beyond that.
const delayedChunks = 1024

// startDelayProxy forwards TCP connections to target, and delays each direction by oneWay. Closing the
// listener stops it; a connection ends when either side closes it.
func startDelayProxy(address, target string, oneWay time.Duration) (net.Listener, error) {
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
			go copyDelayed(server, client, oneWay)
			go copyDelayed(client, server, oneWay)
		}
	}()
	return listener, nil
}

// copyDelayed keeps reading while earlier chunks wait, so that their delays do not add up.
func copyDelayed(to, from net.Conn, delay time.Duration) {
	type chunk struct {
		due  time.Time
		data []byte
	}
	inFlight := make(chan chunk, delayedChunks)
	go func() {
		defer close(inFlight)
		buffer := make([]byte, 64<<10)
		for {
			n, err := from.Read(buffer)
			if err != nil {
				return
			}
			inFlight <- chunk{time.Now().Add(delay), bytes.Clone(buffer[:n])}
		}
	}()
	defer to.Close()
	for c := range inFlight {
		time.Sleep(time.Until(c.due))
		if _, err := to.Write(c.data); err != nil {
			from.Close()
		}
	}
}
