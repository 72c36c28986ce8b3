package main

import (
	"bytes"
	"net"
	"sync"
	"sync/atomic"
	"time"
)

// storeFault is what a storeProxy does to the traffic.
type storeFault int32

const (
	noFault     storeFault = iota
	storeDown              // closes every connection
	storeHangs             // accepts requests and never responds
	storeSlow              // delays every response, and passes 2 MB/s
	uploadsFail            // breaks off every third upload: in turn in its body, and before its response
)

// storeProxy is a TCP proxy in front of the S3 server.
type storeProxy struct {
	listener net.Listener
	target   string
	fault    atomic.Int32
	uploads  atomic.Int64
	broken   atomic.Int64 // uploads that uploadsFail has broken off

	mu   sync.Mutex
	open map[net.Conn]bool
}

func startStoreProxy(address, target string) (*storeProxy, error) {
	listener, err := net.Listen("tcp", address)
	if err != nil {
		return nil, err
	}
	p := &storeProxy{listener: listener, target: target, open: map[net.Conn]bool{}}
	go func() {
		for {
			client, err := listener.Accept()
			if err != nil {
				return
			}
			go p.serve(client)
		}
	}()
	return p, nil
}

// set changes the fault and closes all connections.
func (p *storeProxy) set(fault storeFault) {
	p.fault.Store(int32(fault))
	p.mu.Lock()
	defer p.mu.Unlock()
	for conn := range p.open {
		conn.Close()
	}
	clear(p.open)
}

func (p *storeProxy) is(fault storeFault) bool { return storeFault(p.fault.Load()) == fault }

func (p *storeProxy) serve(client net.Conn) {
	defer client.Close()
	p.mu.Lock()
	p.open[client] = true
	p.mu.Unlock()
	if p.is(storeDown) {
		return
	}
	server, err := net.Dial("tcp", p.target)
	if err != nil {
		return
	}
	defer server.Close()
	var dropResponse, awaitsResponse atomic.Bool
	go func() {
		defer client.Close()
		forward(client, server, func(chunk []byte) ([]byte, bool) {
			if awaitsResponse.Swap(false) && p.is(storeSlow) {
				time.Sleep(200 * time.Millisecond)
			}
			if dropResponse.Load() {
				return nil, false
			}
			return chunk, true
		})
	}()
	cutBody := false
	forward(server, client, func(chunk []byte) ([]byte, bool) {
		awaitsResponse.Store(true)
		body := 0
		if p.is(uploadsFail) && bytes.HasPrefix(chunk, []byte("PUT /")) && p.uploads.Add(1)%3 == 0 {
			cutBody = p.broken.Add(1)%2 == 1
			dropResponse.Store(!cutBody)
			body = bytes.Index(chunk, []byte("\r\n\r\n")) + 4
		}
		switch {
		case cutBody && body < len(chunk):
			return chunk[:(body+len(chunk))/2], false
		case p.is(storeHangs):
			return nil, true
		case p.is(storeSlow):
			time.Sleep(time.Duration(len(chunk)) * time.Second / 2e6)
		}
		return chunk, true
	})
}

// forward copies what filter makes of each chunk, until a side closes or filter returns false.
func forward(to, from net.Conn, filter func(chunk []byte) (passed []byte, goOn bool)) {
	buffer := make([]byte, 64<<10)
	for {
		n, err := from.Read(buffer)
		if err != nil {
			return
		}
		passed, goOn := filter(buffer[:n])
		if _, err := to.Write(passed); err != nil || !goOn {
			return
		}
	}
}

func (p *storeProxy) close() {
	p.listener.Close()
	p.set(storeDown)
}
