package main

import (
	"time"
)

// idle: what a start takes, and what servers without clients take after the warm-up time.
func idle(b *Bench) (Sample, error) {
	start, err := usageOf(b.Cluster)
	if err != nil {
		return Sample{}, err
	}
	time.Sleep(b.Warmup)
	meter, err := b.StartMeter()
	if err != nil {
		return Sample{}, err
	}
	time.Sleep(b.Seconds)
	s, err := meter.Stop()
	members := float64(len(b.Cluster.Members))
	s.Extras = []Extra{
		{"ready after", "s", b.Cluster.Startup.Seconds()},
		{"CPU until ready, per member", "s", start.CPU.Seconds() / members},
		{"idle CPU, per member", "%", 100 * per(s.Usage.CPU.Seconds(), s.Elapsed.Seconds()) / members},
		{"idle RSS, per member", "MiB", float64(rssOf(b.Cluster)) / mib / members},
	}
	return s, err
}
