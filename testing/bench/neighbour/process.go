package neighbour

import (
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"runtime/debug"
	"sync/atomic"
	"time"

	"go.etcd.io/etcd/client/pkg/v3/transport"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
	"google.golang.org/grpc"
)

// Command is the argument with which the bench runs itself as a neighbour. The child reads JSON
// values from its input: an Order, which it confirms when it is prepared, and then the signal to
// begin. When the input ends, it writes its Tally and exits.
const Command = "be-a-neighbour"

const prepareLimit = 2 * time.Minute

// Order tells a child process what to be.
type Order struct {
	Name      string
	Percent   int
	Endpoints []string
	// These are empty for plain connections.
	CAFile, CertFile, KeyFile string
}

type process struct {
	child  *exec.Cmd
	input  io.WriteCloser
	output *json.Decoder
}

// Spawn starts a neighbour in a process of its own, and waits until it is prepared.
func Spawn(order Order) (Running, error) {
	self, err := os.Executable()
	if err != nil {
		return nil, err
	}
	child := exec.Command(self, Command)
	child.Stderr = os.Stderr
	input, err1 := child.StdinPipe()
	output, err2 := child.StdoutPipe()
	if err := errors.Join(err1, err2, child.Start()); err != nil {
		return nil, err
	}
	defer time.AfterFunc(prepareLimit, func() { child.Process.Kill() }).Stop()
	p := &process{child, input, json.NewDecoder(output)}
	var prepared bool
	if err := errors.Join(json.NewEncoder(input).Encode(order), p.output.Decode(&prepared)); err != nil {
		input.Close()
		return nil, fmt.Errorf("the neighbour %s did not start: %w", order.Name, errors.Join(err, child.Wait()))
	}
	return p, nil
}

// Begin leaves it to End to report a child that has exited.
func (p *process) Begin() { _ = json.NewEncoder(p.input).Encode(true) }

func (p *process) End() (t Tally, err error) {
	p.input.Close()
	err = p.output.Decode(&t)
	return t, errors.Join(err, p.child.Wait())
}

// Main is the child process.
func Main(input io.Reader, output io.Writer) error {
	debug.SetGCPercent(400)
	debug.SetMemoryLimit(4 << 30)
	orders, reports := json.NewDecoder(input), json.NewEncoder(output)
	var order Order
	if err := orders.Decode(&order); err != nil {
		return err
	}
	kind, err := Named(order.Name)
	if err != nil {
		return err
	}
	var received atomic.Int64
	clients, err := order.connect(kind.connections, &received)
	if err != nil {
		return err
	}
	load, err := kind.Prepare(clients, order.Percent)
	if err != nil {
		return err
	}
	if err := reports.Encode(true); err != nil {
		return err
	}
	for begin := false; orders.Decode(&begin) == nil; {
		received.Store(0)
		load.Begin()
	}
	tally, err := load.End()
	tally.Received = received.Load()
	return errors.Join(err, reports.Encode(tally))
}

// connect makes clients that add up the bytes that they receive. The process's exit closes them.
func (o Order) connect(count int, received *atomic.Int64) (clients []*clientv3.Client, err error) {
	var secure *tls.Config
	if o.CAFile != "" {
		if secure, err = (transport.TLSInfo{TrustedCAFile: o.CAFile, CertFile: o.CertFile, KeyFile: o.KeyFile}).ClientConfig(); err != nil {
			return nil, err
		}
	}
	dialer := grpc.WithContextDialer(func(ctx context.Context, address string) (net.Conn, error) {
		conn, err := new(net.Dialer).DialContext(ctx, "tcp", address)
		if err != nil {
			return nil, err
		}
		return countingConn{conn, received}, nil
	})
	for range count {
		client, err := clientv3.New(clientv3.Config{Endpoints: o.Endpoints, TLS: secure, DialTimeout: requestTimeout,
			DialOptions: []grpc.DialOption{dialer}, Logger: zap.NewNop()})
		if err != nil {
			return nil, err
		}
		clients = append(clients, client)
	}
	return clients, nil
}

type countingConn struct {
	net.Conn
	received *atomic.Int64
}

func (c countingConn) Read(buffer []byte) (int, error) {
	n, err := c.Conn.Read(buffer)
	c.received.Add(int64(n))
	return n, err
}
