package main

import (
	"bytes"
	"errors"
	"net"
	"sync/atomic"
	"time"

	"dev.etcdj/testing/kit/link"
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
	*link.Relay
	target  string
	fault   atomic.Int32
	uploads atomic.Int64
	broken  atomic.Int64 // uploads that uploadsFail has broken off
}

func startStoreProxy(address, target string) (*storeProxy, error) {
	listener, err := net.Listen("tcp", address)
	if err != nil {
		return nil, err
	}
	p := &storeProxy{target: target}
	p.Relay = link.Serve(listener, p.dial)
	return p, nil
}

// set changes the fault and closes all connections.
func (p *storeProxy) set(fault storeFault) {
	p.fault.Store(int32(fault))
	p.Drop()
}

func (p *storeProxy) is(fault storeFault) bool { return storeFault(p.fault.Load()) == fault }

func (p *storeProxy) dial() (link.Route, error) {
	if p.is(storeDown) {
		return link.Route{}, errors.New("the store is down")
	}
	var dropResponse, awaitsResponse atomic.Bool
	down := filtered(func(chunk []byte) ([]byte, bool) {
		if awaitsResponse.Swap(false) && p.is(storeSlow) {
			time.Sleep(200 * time.Millisecond)
		}
		if dropResponse.Load() {
			return nil, false
		}
		return chunk, true
	})
	cutBody := false
	up := filtered(func(chunk []byte) ([]byte, bool) {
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
	server, err := net.Dial("tcp", p.target)
	return link.Route{Server: server, Up: up, Down: down}, err
}

// filtered passes what filter makes of each chunk, until a side closes or filter returns false.
func filtered(filter func(chunk []byte) (passed []byte, goOn bool)) link.Pipe {
	return func(to, from net.Conn) {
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
}
