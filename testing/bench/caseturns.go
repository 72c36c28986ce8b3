package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"time"

	"dev.etcdj/testing/kit/launch"
	"dev.etcdj/testing/kit/replay"
	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
)

// caseRun measures the cases on clusters of one size.
type caseRun struct {
	options
	size    int
	running map[string]*Bench // by side
}

// measure runs one case after the other. Cases that neither need new members nor restart them share clusters.
func measure(o options, members int) (rows []*Row, err error) {
	r := &caseRun{o, members, map[string]*Bench{}}
	defer r.stop()
	for _, c := range o.cases {
		play := r.onWarmClusters
		if c.Fresh {
			play = r.onNewClusters
		} else if c.Restarts {
			play = r.onOwnClusters
		}
		row := &Row{Case: c, Members: members, Sides: map[string]*Result{}}
		for _, side := range o.sides {
			row.Sides[side.Name] = &Result{}
		}
		if err := play(row); err != nil {
			return nil, fmt.Errorf("%s: %w", c.Name, err)
		}
		rows = append(rows, row)
	}
	return rows, nil
}

// start starts the clusters of those sides that have none.
func (r *caseRun) start(c Case, sides ...Side) error {
	for _, side := range sides {
		if r.running[side.Name] != nil {
			continue
		}
		b, err := r.newBench(side, r.size)
		if err != nil {
			return err
		}
		b.Failovers, b.StoreMB = r.failovers, r.storeMB
		r.running[side.Name] = b
	}
	return nil
}

func (r *caseRun) stop() {
	for _, b := range r.running {
		b.Cluster.Stop()
	}
	clear(r.running)
}

// record adds the turns of all rounds to the row.
func (r *caseRun) record(row *Row, turn func(Side) (Sample, error)) error {
	_, err := alternate(&r.setup, r.roundsOf(row.Case), func(side Side, round int) (Sample, error) {
		sample, err := turn(side)
		if err == nil {
			row.Sides[side.Name].Add(sample)
			progress(side, fmt.Sprint("round ", round+1), row, sample)
		}
		return sample, err
	})
	return err
}

// onNewClusters starts a cluster for each turn.
func (r *caseRun) onNewClusters(row *Row) error {
	r.stop()
	return r.record(row, func(side Side) (Sample, error) {
		defer r.stop()
		if err := r.start(row.Case, side); err != nil {
			return Sample{}, err
		}
		b := r.running[side.Name]
		b.Profile = r.profileFile(row.Case.Name, r.size)
		return b.Run(row.Case)
	})
}

// onOwnClusters keeps a cluster of each side for all rounds of this case only.
func (r *caseRun) onOwnClusters(row *Row) error {
	r.stop()
	defer r.stop()
	if err := r.start(row.Case, r.sides...); err != nil {
		return err
	}
	return r.record(row, func(side Side) (Sample, error) { return r.running[side.Name].turn(row.Case, 0, r.seconds) })
}

// onWarmClusters warms all sides before the first round, so that its turns are as close as any others.
func (r *caseRun) onWarmClusters(row *Row) error {
	if err := r.start(row.Case, r.sides...); err != nil {
		return err
	}
	for _, side := range r.sides {
		sample, err := r.running[side.Name].turn(row.Case, r.warmup, min(r.seconds, lead))
		if err != nil {
			return fmt.Errorf("%s: %w", side.Name, err)
		}
		row.Sides[side.Name].Sum = Sample{Errors: sample.Errors, Failure: sample.Failure}
		progress(side, "warm-up", row, sample)
	}
	return profiled(r.running[us], r.profileFile(row.Case.Name, r.size), func() error {
		return r.record(row, func(side Side) (Sample, error) {
			return r.running[side.Name].turn(row.Case, min(r.warmup, lead), r.seconds)
		})
	})
}

// turn runs the case once, and leaves the cluster quiet and without history, so that all turns begin alike.
func (b *Bench) turn(c Case, warmup, seconds time.Duration) (s Sample, err error) {
	if b.Endpoints, err = b.Cluster.Endpoints(); err != nil {
		return s, err
	}
	b.Warmup, b.Seconds = warmup, seconds
	if s, err = b.Run(c); err != nil {
		return s, err
	}
	if err := b.dropHistory(); err != nil {
		return s, fmt.Errorf("cannot compact after a turn: %w", err)
	}
	_, err = awaitQuiet(b.Cluster)
	return s, err
}

func (b *Bench) dropHistory() error {
	conn, err := launch.Dial(b.Endpoints[0])
	if err != nil {
		return err
	}
	defer conn.Close()
	kv := pb.NewKVClient(conn)
	return launch.Retry{Limit: time.Minute, Timeout: replay.TidyLimit, Pause: time.Second}.Do(func(ctx context.Context) error {
		now, err := kv.Range(ctx, &pb.RangeRequest{Key: []byte("any")})
		if err == nil {
			_, err = kv.Compact(ctx, &pb.CompactionRequest{Revision: now.Header.Revision, Physical: true})
		}
		if errors.Is(rpctypes.Error(err), rpctypes.ErrCompacted) {
			return nil // the turn wrote nothing
		}
		return err
	}, b.Cluster.Processes()...)
}

// progress is a line on stderr for each turn.
func progress(side Side, turn string, row *Row, s Sample) {
	figures := ""
	if s.Ops > 0 {
		figures = fmt.Sprintf(" %.0f ops/s, p99 %s ms, %s µs CPU/op (compilers %.0f %%)",
			s.rate(), short(s.p99()), short(s.microsPerOp()), 100*per(float64(s.Usage.Compiling), float64(s.Usage.CPU)))
	}
	fmt.Fprintf(os.Stderr, "%s %s, %s, %s: %s%s, load %s\n",
		time.Now().Format(time.TimeOnly), side.Name, turn, countMembers(row.Members), row.Case.Name, figures, loadAverage())
}
