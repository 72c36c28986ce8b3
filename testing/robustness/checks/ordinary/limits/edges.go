package limits

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/grpc"
)

// failingSamples are the RPCs whose sample gets an error: what it would create exists, or it would change the
// cluster or lock the check out if it were valid. The samples of all other RPCs must succeed.
var failingSamples = []string{
	"Lease/LeaseGrant", "Auth/UserAdd", "Auth/RoleAdd", "Auth/AuthEnable", "Auth/Authenticate", "KV/Compact",
	"Cluster/MemberAdd", "Cluster/MemberRemove", "Cluster/MemberUpdate", "Cluster/MemberPromote",
	"Maintenance/MoveLeader", "Maintenance/Downgrade", "Election/Proclaim",
}

// moment is how long a call may be silent if it need not get a response, as when it waits for a lock.
const moment = 200 * time.Millisecond

// samples notes how each RPC behaves. All other checks rest on that, so this one always runs.
func (r *run) samples() error {
	var problems []error
	for i, p := range r.rpcs {
		if i == 0 || r.rpcs[i-1].variants[0].proposes {
			problems = append(problems, r.reset())
		}
		conn := r.conn(leader)
		before := r.logIndex(conn)
		_, err := r.call(conn, p.variants[0])
		p.variants[0].proposes = r.logIndex(conn) != before
		if err != nil && !slices.Contains(failingSamples, p.String()) {
			problems = append(problems, fmt.Errorf("%s needs sampleValues: %w", p, err))
		}
		_, again := r.call(conn, p.variants[0])
		p.repeatable = err == nil && again == nil
	}
	return errors.Join(problems...)
}

func (r *run) logIndex(conn *grpc.ClientConn) uint64 {
	response, _ := ask(r.cluster, pb.NewMaintenanceClient(conn).Status, &pb.StatusRequest{})
	return max(response.GetRaftIndex(), response.GetRaftAppliedIndex())
}

// call sends the request until its answer is not transient.
func (r *run) call(conn *grpc.ClientConn, q *request) (responseBytes int, err error) {
	err = r.retry(func(ctx context.Context) (err error) {
		responseBytes, err = q.send(ctx, conn)
		return err
	})
	return responseBytes, err
}

// try sends the request once, and takes silence for success.
func try(conn *grpc.ClientConn, q *request) error {
	ctx, cancel := context.WithTimeout(context.Background(), moment)
	defer cancel()
	if _, err := q.send(ctx, conn); !isTransient(err) {
		return err
	}
	return nil
}

// alone sends one request at a time. The short form tries each field and each depth once, and what belongs
// to no field once for each class.
func (r *run) alone(chosen func(*rpc) bool) {
	tried := map[string]bool{}
	for _, p := range r.rpcs {
		if !chosen(p) {
			continue
		}
		for _, via := range r.roles() {
			r.check(fmt.Sprintf("%s, options and extreme numbers, through %s", p, via), p.String(), func() error {
				problems := []error{r.resetFor(p)}
				conn := r.conn(via)
				for _, q := range p.variants {
					if err := p.misanswered(try(conn, q)); err != nil {
						problems = append(problems, fmt.Errorf("the sample%s: %w", q.about, err))
					}
				}
				return errors.Join(problems...)
			})
		}
		for _, d := range p.dimensions {
			same := d.class()
			if len(d.at) > 0 {
				same = fmt.Sprint(d.kind, p, d.at[len(d.at)-1].FullName())
			}
			if !r.Long && tried[same] && d.kind != unknownDepth {
				continue
			}
			tried[same] = true
			for _, via := range r.roles() {
				r.check(fmt.Sprintf("%s, alone, through %s", d, via), "alone, "+string(d.kind), func() error { return r.findEdge(d, r.conn(via)) })
			}
		}
	}
}

// findEdge searches for the largest request that no limit refuses, and also tries the next smaller one and a far larger one.
func (r *run) findEdge(d *dimension, conn *grpc.ClientConn) error {
	problem := r.resetFor(d.rpc)
	// No dimension can grow beyond the size of a message.
	low, high := 0, r.messageBytes+envelopeBytes
	var atHigh error
	probe := func(n int) {
		limit, err := r.probe(d, conn, n)
		if err != nil {
			problem = cmp.Or(problem, fmt.Errorf("at %d: %w", n, err))
		}
		if low < n && n < high && limit == nil {
			low = n
		} else if low < n && n < high {
			high, atHigh = n, limit
		}
	}
	for _, edge := range r.edges[d.kind] {
		for _, n := range []int{edge, edge + 1} {
			if low < n && n < high {
				probe(n)
			}
		}
	}
	// Each field of a composed request has an edge of its own, and an exact search takes many large writes.
	for high-low > 1 && (r.Long || !d.isComposed() || d.kind != fieldBytes || high-low > low/2) && r.Exited() == nil {
		probe(min((low+high)/2, 8*low+8))
	}
	if atHigh == nil {
		return cmp.Or(problem, fmt.Errorf("no limit refuses %d", low))
	}
	if least := refusalOf(atHigh).least; least == nil || least(r.manual, d.grow(high), high) {
		return fmt.Errorf("%d is within the limits: %w", high, atHigh)
	}
	if r.Long || low < largeBytes {
		probe(low - 1)
	}
	probe(min(8*high, r.messageBytes+envelopeBytes))
	if d.kind == fieldBytes && d.variants[0].proposes {
		// A snapshot is in etcd's format, which has limits of its own.
		if _, err := r.call(conn, r.rpc("Maintenance/Snapshot").variants[0]); err != nil {
			problem = fmt.Errorf("a snapshot fails after %d: %w", low, err)
		}
	}
	d.edge = low
	if !d.isComposed() {
		r.edges[d.kind] = slices.Insert(slices.Clone(r.edges[d.kind]), 0, low)
	}
	return problem
}

// probe returns the error of the limit that refuses the request, and an error if the answer is wrong.
func (r *run) probe(d *dimension, conn *grpc.ClientConn, n int) (limit, problem error) {
	q := d.grow(n)
	err := r.send(d, conn, q)
	if refused := refusalOf(err); refused != nil && refused.least == nil {
		// Earlier probes have filled the store.
		if err := r.reset(); err != nil {
			return nil, err
		}
		err = r.send(d, conn, q)
	}
	switch {
	case d.kind == emptyElements && err != nil && strings.Contains(err.Error(), "too many operations"):
		// The member has parsed them all, and that is what this dimension tries.
	case refusalOf(err) != nil:
		limit = err
	case isTransient(err) || err != nil && d.repeatable && d.kind.isIgnored():
		return nil, err
	}
	return limit, d.misanswered(err)
}

// send does not wait for a stream that may have nothing to report, unless a limit must end it.
func (r *run) send(d *dimension, conn *grpc.ClientConn, q *request) error {
	if d.IsStreamingServer() && (d.kind == fieldBytes || len(d.at) > 0) && len(q.body) <= r.messageBytes {
		return try(conn, q)
	}
	_, err := r.call(conn, q)
	return err
}
