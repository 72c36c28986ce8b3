package replay

import (
	"context"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
)

// ControlPlane is the API servers of a filled cluster, with their connections open. It plays the
// load any number of times, one after the other, so that a member is started and warmed only once.
type ControlPlane struct {
	filled   *run
	schedule *schedule
	other    *clientv3.Client
}

// Round is one play of a ControlPlane. Its fields are those of Config. No API server restarts in it.
type Round struct {
	// Rates has the rates of the writes. The store and the API servers keep the size that they were opened with.
	Rates                          Size
	Warmup, Duration, CompactEvery time.Duration
	Measure                        func() (stop func())
	// Stop, if it is not nil, ends the load before its Duration when it is closed.
	Stop <-chan struct{}
}

// Open connects to an empty cluster and fills it.
func Open(ctx context.Context, config Config) (*ControlPlane, error) {
	r := &run{Config: config, began: time.Now()}
	other, _, err := r.prepare(ctx)
	if err != nil {
		r.closeClients()
		return nil, err
	}
	return &ControlPlane{filled: r, schedule: newSchedule(r), other: other}, nil
}

// Close closes all connections.
func (p *ControlPlane) Close() { p.filled.closeClients() }

// Client returns a client that belongs to no API server.
func (p *ControlPlane) Client() *clientv3.Client { return p.other }

// BusyClients returns the clients through which the API servers write.
func (p *ControlPlane) BusyClients() (all []*clientv3.Client) {
	for _, s := range p.filled.servers {
		all = append(all, s.clients[:]...)
	}
	return all
}

// FillRetries is how often a transaction of the fill failed and was sent again.
func (p *ControlPlane) FillRetries() int { return int(p.filled.fillRetries.Load()) }

// Play opens the watches, plays the load and checks what arrived.
func (p *ControlPlane) Play(ctx context.Context, round Round) (*Result, error) {
	r := &run{Config: p.filled.Config, began: time.Now(), servers: p.filled.servers, objects: p.filled.objects, stop: round.Stop}
	r.Restart, r.Behind = false, 0
	r.Warmup, r.Duration, r.CompactEvery, r.Measure = round.Warmup, round.Duration, round.CompactEvery, round.Measure
	ctx, cancel := context.WithTimeout(ctx, r.Warmup+r.Duration+r.Drain+5*requestTimeout)
	defer cancel()
	// The round's first compaction goes to this revision, which must be beyond the caller's last one.
	marker, err := p.other.Put(ctx, "compact_rev_key", "")
	if err != nil {
		return nil, err
	}
	p.schedule.restart(r, round.Rates)
	last := r.play(ctx, p.schedule, p.other, marker.Header.Revision)
	cancel()
	r.watching.Wait()
	r.evaluate(last)
	r.result.ExpiredEvents = 0 // a round does not know how many events it began with
	return &r.result, nil
}
