package main

import (
	"net"

	"dev.etcdj/testing/kit/link"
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
	link.Serve(listener, func() (link.Route, error) {
		backend, err := inNamespace(m.name, func() (net.Conn, error) { return net.DialTimeout("tcp4", proxiedAddress, attemptTimeout) })
		return link.Route{Server: backend, Up: link.Copy, Down: link.Copy}, err
	})
	return nil
}
