package main

import (
	"time"

	"dev.etcdj/testing/kit/launch"
)

const (
	idleFor    = 10 * time.Second
	calmTries  = 6
	calmSpread = 8
	mib        = 1 << 20
)

// disturbance measures what some work costs a stream of puts in the background, and the members' memory.
type disturbance struct {
	bench      *Bench
	background *Background
	idle       Histogram
	before     Usage
	meter      Meter
	peak       func() uint64
	profile    *profiling
}

// startDisturbance warms up with puts and records the idle latency of the background stream.
func (b *Bench) startDisturbance(folder string, keys int) (*disturbance, error) {
	warm, err := StartLoad(b.Endpoints, closedLoop(warmClients, func(i int) Source { return putSource("warm", keySpace, seeded(i)) }))
	if err != nil {
		return nil, err
	}
	err = b.settle(warm.Completed, b.Warmup)
	warm.Stop()
	if err != nil {
		return nil, err
	}
	d := &disturbance{bench: b}
	if d.background, err = StartBackground(b.Endpoints[0], folder, keys); err != nil {
		return nil, err
	}
	time.Sleep(time.Second)
	d.background.Take()
	for range calmTries {
		time.Sleep(idleFor)
		// A disk may be busy with what was loaded long after it has acknowledged it.
		if d.idle = d.background.Take(); d.idle.Quantile(0.99) < calmSpread*d.idle.Quantile(0.5) {
			break
		}
	}
	if d.profile, err = b.startProfile(); err != nil {
		return nil, err
	}
	d.peak = b.watchPeak()
	return d, d.begin()
}

// begin forgets the puts and the CPU time so far.
func (d *disturbance) begin() (err error) {
	d.meter, err = d.bench.StartMeter()
	d.background.Take()
	return err
}

// finish ends the measurement. A case appends its own figures to these.
func (d *disturbance) finish() (Sample, error) {
	s, err := d.meter.Stop()
	if err != nil {
		return s, err
	}
	peak := d.peak()
	during, failure := d.background.Stop()
	idle99, during99 := d.idle.Quantile(0.99), during.Quantile(0.99)
	s.Failure = failure
	if err := d.profile.stop(); err != nil {
		return s, err
	}
	s.Extras = []Extra{
		{Name: "put p99 idle", Unit: "ms", Value: inMillis(idle99)},
		{Name: "put p99 during", Unit: "ms", Value: inMillis(during99)},
		{Name: "put p99 during by idle", Unit: "times", Value: per(float64(during99), float64(idle99))},
		{Name: "put longest during", Unit: "ms", Value: inMillis(during.max)},
		{Name: "server CPU", Unit: "s", Value: s.Usage.CPU.Seconds()},
		{Name: "RSS growth at peak", Unit: "MiB", Value: (float64(peak) - float64(d.meter.usage.RSS)) / mib},
	}
	return s, nil
}

// watchPeak follows the resident memory.
func (b *Bench) watchPeak() (stop func() uint64) {
	return launch.WatchPeak(func() uint64 { return rssOf(b.Cluster) })
}
