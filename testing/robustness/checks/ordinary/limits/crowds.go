package limits

import (
	"cmp"
	"context"
	"fmt"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"
)

const (
	// crowdBytes is more than the heap of a member, so it must not keep all that a crowd sends or asks for.
	crowdBytes = 320 << 20
	// A member can hold a wave of abandoned calls, so it reads them all.
	waveBytes = 32 << 20
	// readBytes is as much as a crowd reads.
	readBytes = 128 << 20
	// largeBytes is the size above which a request or a response waits for memory.
	largeBytes = 64 << 10
)

type mode string

const (
	atOnce        mode = "many at once"
	unread        mode = "many at once that read nothing"
	abandoned     mode = "abandoned"
	withoutQuorum mode = "abandoned without a quorum"
	heldNoQuorum  mode = "many at once without a quorum"
)

// crowds sends many requests at the edge of each dimension. The short form takes the large ones, and only
// the first RPC of each class.
func (r *run) crowds() {
	var chosen []*dimension
	first := map[string]*dimension{}
	for _, p := range r.rpcs {
		for _, d := range p.dimensions {
			first[d.class()] = cmp.Or(first[d.class()], d)
			isLarge := d.kind == fieldBytes || d.kind == headerBytes || d.kind == emptyElements
			if r.Long || first[d.class()] == d && isLarge && d.ParentFile().Package() == "etcdserverpb" {
				chosen = append(chosen, d)
			}
		}
	}
	// An outage ends with an election, so the modes without a quorum share one for each role.
	for _, modes := range [][]mode{{atOnce, abandoned}, {withoutQuorum, heldNoQuorum}} {
		for _, via := range bothRoles {
			for i, d := range chosen {
				for j, how := range modes {
					if r.Long || how != heldNoQuorum && bothRoles[(i+j)%2] == via {
						r.check(fmt.Sprintf("%s, %s, through %s", d, how, via), string(how)+d.class(), func() error {
							return r.crowdAtEdge(d, how, via, r.Long && first[d.class()] == d)
						})
					}
				}
			}
			r.check(fmt.Sprintf("the cluster serves after the calls that were %s, through %s", modes[0], via), "", func() error {
				r.regainQuorum()
				return nil
			})
			r.regainQuorum()
		}
	}
}

// class is the same for the dimensions that take the same way through a member.
func (d *dimension) class() string {
	if d.IsStreamingClient() {
		// Each of these has a handler of its own.
		return fmt.Sprint(d.kind, d.rpc)
	}
	return fmt.Sprint(d.kind, d.IsStreamingServer(), d.variants[0].proposes)
}

// crowdAtEdge is thorough if it also tries the sizes at which a request takes another way, and more calls than the pool holds.
func (r *run) crowdAtEdge(d *dimension, how mode, via role, thorough bool) error {
	if d.edge == 0 {
		r.regainQuorum()
		if err := r.findEdge(d, r.conn(via)); d.edge == 0 {
			return err
		}
	}
	sizes, mostCalls := []int{d.edge}, 1000
	if thorough {
		sizes, mostCalls = append(sizes, d.edge+1), 60_000
		if d.edge > largeBytes {
			sizes = append(sizes, largeBytes-envelopeBytes)
		}
	}
	if how == atOnce || how == abandoned {
		if err := r.reset(); err != nil {
			return err
		}
	}
	var problem error
	for _, n := range sizes {
		q := d.grow(n)
		requestBytes := max(n, len(q.body))
		problem = cmp.Or(problem, r.crowd(q, how, via, min(mostCalls, crowdBytes/requestBytes), waveBytes/requestBytes))
	}
	return problem
}

// crowd sends the request so many times. It judges the answers that come, and demands none.
func (r *run) crowd(q *request, how mode, via role, calls, callsPerWave int) (problem error) {
	if how == withoutQuorum || how == heldNoQuorum {
		r.loseQuorum(via)
	}
	endpoint := r.member(via).Endpoint()
	longest := patience
	if !r.Long {
		longest = 20 * time.Second
	}
	if how != abandoned && how != withoutQuorum {
		return wave(endpoint, q, how, calls, 2*time.Second, longest)
	}
	for sent := 0; sent < calls && r.Exited() == nil; sent += callsPerWave {
		problem = cmp.Or(problem, wave(endpoint, q, how, min(calls, callsPerWave), moment/2, longest))
	}
	return problem
}

// wave starts the calls on new connections. It abandons those that are open when all have a response, when
// the responses have readBytes, when no byte has moved for the time of stall, or after the longest time.
func wave(endpoint string, q *request, how mode, calls int, stall, longest time.Duration) (problem error) {
	var traffic traffic
	// Large requests share a connection, and small ones come from many clients.
	conns := make([]*grpc.ClientConn, 1)
	if len(q.body) < 1<<10 && q.headers == nil {
		conns = make([]*grpc.ClientConn, min(calls, 100))
	}
	for i := range conns {
		conn, err := grpc.NewClient(endpoint, grpc.WithTransportCredentials(insecure.NewCredentials()), grpc.WithContextDialer(traffic.dial),
			grpc.WithDisableRetry(), grpc.WithStaticStreamWindowSize(largeBytes), grpc.WithStaticConnWindowSize(waveBytes),
			grpc.WithDefaultCallOptions(grpc.MaxCallRecvMsgSize(1<<30)))
		if err != nil {
			return err
		}
		defer conn.Close()
		conns[i] = conn
	}
	ctx, abandon := context.WithCancel(context.Background())
	defer abandon()
	answers := make(chan error, calls)
	var running sync.WaitGroup
	for i := range calls {
		conn := conns[i%len(conns)]
		running.Go(func() {
			if how == unread {
				_, _ = q.open(ctx, conn)
				return
			}
			_, err := q.send(ctx, conn)
			answers <- q.misanswered(err)
		})
	}
	began := time.Now()
	ticks := time.NewTicker(stall)
	defer ticks.Stop()
	for open, moved := calls, int64(0); open > 0 && traffic.read.Load() < readBytes; {
		select {
		case err := <-answers:
			open, problem = open-1, cmp.Or(problem, err)
		case <-ticks.C:
			before := moved
			if moved = traffic.read.Load() + traffic.written.Load(); moved == before || time.Since(began) > longest {
				open = 0
			}
		}
	}
	abandon()
	running.Wait()
	return problem
}

// traffic counts the bytes of a client's connections.
type traffic struct{ read, written atomic.Int64 }

func (t *traffic) dial(ctx context.Context, endpoint string) (net.Conn, error) {
	conn, err := new(net.Dialer).DialContext(ctx, "tcp", endpoint)
	return countedConn{conn, t}, err
}

type countedConn struct {
	net.Conn
	*traffic
}

func (c countedConn) Read(buffer []byte) (int, error) {
	n, err := c.Conn.Read(buffer)
	c.read.Add(int64(n))
	return n, err
}

func (c countedConn) Write(buffer []byte) (int, error) {
	n, err := c.Conn.Write(buffer)
	c.written.Add(int64(n))
	return n, err
}
