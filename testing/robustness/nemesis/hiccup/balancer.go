package hiccup

import (
	"context"
	"io"
	"net"
	"strings"
	"time"
)

const balancerDialTimeout = time.Second

// startBalancer returns the URL of a TCP balancer that ends with ctx. It gives each connection to the next
// member that accepts it, beginning with the first, and makes no health checks.
func startBalancer(ctx context.Context, endpoints []string, first int) (string, error) {
	listener, err := net.Listen("tcp4", "127.0.0.1:0")
	if err != nil {
		return "", err
	}
	context.AfterFunc(ctx, func() { listener.Close() })
	go func() {
		for next := first; ; next++ {
			client, err := listener.Accept()
			if err != nil {
				return
			}
			go relay(ctx, client, endpoints, next)
		}
	}()
	return "http://" + listener.Addr().String(), nil
}

func relay(ctx context.Context, client net.Conn, endpoints []string, first int) {
	defer client.Close()
	for i := range endpoints {
		member, err := net.DialTimeout("tcp4", strings.TrimPrefix(endpoints[(first+i)%len(endpoints)], "http://"), balancerDialTimeout)
		if err != nil {
			continue
		}
		defer context.AfterFunc(ctx, func() { member.Close() })()
		go func() {
			io.Copy(member, client)
			member.Close()
		}()
		io.Copy(client, member)
		return
	}
}
