package hiccup

import (
	"context"
	"net"
	"strings"
	"sync/atomic"
	"time"

	"dev.etcdj/testing/kit/link"
)

const balancerDialTimeout = time.Second

// startBalancer returns the URL of a TCP balancer that ends with ctx. It gives each connection to the next
// member that accepts it, beginning with the first, and makes no health checks.
func startBalancer(ctx context.Context, endpoints []string, first int) (string, error) {
	listener, err := net.Listen("tcp4", "127.0.0.1:0")
	if err != nil {
		return "", err
	}
	var accepted atomic.Int64
	relay := link.Serve(listener, func() (route link.Route, err error) {
		next := first + int(accepted.Add(1)) - 1
		route.Up, route.Down = link.Copy, link.Copy
		for i := range endpoints {
			address := strings.TrimPrefix(endpoints[(next+i)%len(endpoints)], "http://")
			if route.Server, err = net.DialTimeout("tcp4", address, balancerDialTimeout); err == nil {
				break
			}
		}
		return route, err
	})
	context.AfterFunc(ctx, relay.Close)
	return "http://" + relay.Addr(), nil
}
