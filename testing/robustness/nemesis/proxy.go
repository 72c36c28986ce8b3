package main

import (
	"io"
	"net"
)

// proxiedAddress is where a member behind a proxy listens for its peers, in its own namespace.
const proxiedAddress = "127.0.0.1:2380"

// startProxy puts a TCP proxy at the member's peer URL, as a service mesh does. Unlike the member itself,
// the proxy accepts connections while the member is down, and turns a reset into an orderly close.
func (m *member) startProxy() error {
	listener, err := inNamespace(m.name, func() (net.Listener, error) { return net.Listen("tcp4", m.address+":2380") })
	if err != nil {
		return err
	}
	go func() {
		for {
			peer, err := listener.Accept()
			if err != nil {
				m.cluster.logf("the proxy of %s has failed: %v", m.name, err)
				return
			}
			go m.relay(peer)
		}
	}()
	return nil
}

// relay copies both ways until one of the two connections ends.
func (m *member) relay(peer net.Conn) {
	defer peer.Close()
	backend, err := inNamespace(m.name, func() (net.Conn, error) { return net.DialTimeout("tcp4", proxiedAddress, attemptTimeout) })
	if err != nil {
		return
	}
	defer backend.Close()
	go func() {
		io.Copy(backend, peer)
		backend.Close()
	}()
	io.Copy(peer, backend)
}
