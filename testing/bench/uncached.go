package main

import (
	"errors"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
)

// uncachedPages has 4 clients read pages of 20 keys at random places, beside 4 that list 100 MB and a
// stream of puts. The store's file is evicted from the page cache once a second.
func uncachedPages(b *Bench) (Sample, error) {
	const size, pageKeys, listKeys, clients = 10_000, 20, 10_000, 4
	keys := b.StoreMB * 1_000_000 / size
	if err := b.Fill("big", keys, size); err != nil {
		return Sample{}, err
	}
	d, err := b.startDisturbance("background", 100)
	if err != nil {
		return Sample{}, err
	}
	member := b.Cluster.Members[0]
	limit, err := newMemoryLimit("", member.StoreFile(), 0)
	if err != nil {
		return Sample{}, err
	}
	if err := limit.evictFrom(member.PID()); err != nil {
		return Sample{}, err
	}
	defer limit.end()
	lists, err := StartLoad(b.Endpoints[:1], Load{Clients: clients, Conns: clients, Source: func(int) Source { return listSource("big", listKeys) }})
	if err != nil {
		return Sample{}, err
	}
	first, end := folderRange("big")
	page := &pb.RangeRequest{Key: first, RangeEnd: end, Limit: pageKeys}
	pages, err := StartLoad(b.Endpoints[:1], Load{Clients: clients, Conns: clients, Source: func(i int) Source {
		return newKeyed(methodRange, page, keys-pageKeys, seeded(i), "big")
	}})
	if err != nil {
		lists.Stop()
		return Sample{}, err
	}
	pages.Measure()
	time.Sleep(b.Seconds)
	latency, pageErrors, pageFailure := pages.Stop()
	_, listErrors, listFailure := lists.Stop()
	s, err := d.finish()
	s.Failure = errors.Join(s.Failure, pageFailure, listFailure)
	s.Errors = pageErrors + listErrors
	s.Extras = append(s.Extras,
		Extra{Name: "page median", Unit: "ms", Value: inMillis(latency.Quantile(0.5))},
		Extra{Name: "page p99", Unit: "ms", Value: inMillis(latency.Quantile(0.99))})
	return s, err
}
