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

// Round is one play of a ControlPlane. Its fields are those of Config.
type Round struct {
	// Rates has the rates of the writes. The store and the API servers keep the size that they were opened with.
	Rates                          Size
	Warmup, Duration, CompactEvery time.Duration
	Restart                        bool
	Behind                         time.Duration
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

// Reconnect opens new connections after Close.
func (p *ControlPlane) Reconnect() (err error) {
	p.filled.servers = nil
	if err := p.filled.connectAPIServers(); err != nil {
		return err
	}
	p.other, err = p.filled.connect()
	return err
}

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

// Play opens the watches, plays the load and checks what arrived. It returns an error only when the
// load could not begin; what fails later is part of the result.
func (p *ControlPlane) Play(ctx context.Context, round Round) (*Result, error) {
	r := &run{Config: p.filled.Config, began: time.Now(), servers: p.filled.servers, objects: p.filled.objects, stop: round.Stop}
	r.Restart, r.Behind, r.eventsStored = round.Restart, round.Behind, p.filled.eventsStored
	for k := range r.ledgers {
		r.ledgers[k].initial = p.filled.ledgers[k].initial
	}
	r.Warmup, r.Duration, r.CompactEvery, r.Measure = round.Warmup, round.Duration, round.CompactEvery, round.Measure
	first, err := p.newRevision(ctx)
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, r.Warmup+r.Duration+2*r.Drain+5*requestTimeout)
	defer cancel()
	p.schedule.restart(r, round.Rates)
	last := r.play(ctx, p.schedule, p.other, first)
	cancel()
	r.watching.Wait()
	r.evaluate(last)
	p.filled.eventsStored = r.eventsStored
	for k := range r.ledgers {
		p.filled.ledgers[k].initial = r.ledgers[k].final
	}
	result := r.result // a copy, so that the caller does not keep the round's histories alive
	return &result, nil
}

// newRevision makes the revision of a round's first compaction, which must be beyond the caller's last one.
func (p *ControlPlane) newRevision(ctx context.Context) (int64, error) {
	ctx, cancel := context.WithTimeout(ctx, 5*requestTimeout)
	defer cancel()
	for {
		marker, err := p.other.Put(ctx, "compact_rev_key", "")
		if err == nil {
			return marker.Header.Revision, nil
		}
		if !isTemporary(err) || !sleep(ctx, progressEvery) {
			return 0, err
		}
	}
}
