package main

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"syscall"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
)

const (
	millionKeys = 1_000_000
	// millionFolder makes keys of 40 bytes: 28 of folder and 12 digits.
	millionFolder = "a-folder-of-forty-byte-keys"
)

// memoryUnderLoad runs four loads on the same servers, without a compaction or a rest.
func memoryUnderLoad(b *Bench) (Sample, error) {
	b.Warmup, b.Seconds = 0, time.Minute
	var all Sample
	highest := 0.0
	for _, c := range []Case{
		{Name: "puts", Load: puts(100)}, {Name: "transactions", Load: txns(100)},
		{Name: "gets", Load: gets(100, false)}, {Name: "events", Run: fanOut},
	} {
		s, err := b.Run(c)
		if err = errors.Join(err, s.Failure); err != nil {
			return all, err
		}
		rss := float64(s.Usage.RSS) / mib / float64(len(b.Cluster.Members))
		highest = max(highest, rss)
		all.Extras = append(all.Extras,
			Extra{"RSS after the " + c.Name, "MiB", rss},
			Extra{c.Name, "millions", float64(s.Ops) / 1e6},
			Extra{"p99 of the " + c.Name, "ms", inMillis(s.Latency.Quantile(0.99))})
	}
	all.Extras = append(all.Extras, Extra{"highest of these", "MiB", highest})
	return all, nil
}

// million loads a million keys, each by a put of its own.
func million(b *Bench) (Sample, error) {
	return b.atSize(millionKeys, func() error {
		_, err := b.PutEach(millionFolder, millionKeys, millionKeys)
		return err
	})
}

// tenMillion loads them by transactions of 100.
func tenMillion(b *Bench) (Sample, error) {
	return b.atSize(10*millionKeys, func() error { return b.Fill(millionFolder, 10*millionKeys, 100) })
}

// atSize loads so many keys, puts beside them, then kills one member and starts it again.
func (b *Bench) atSize(keys int64, load func() error) (Sample, error) {
	meter, err := b.StartMeter()
	if err != nil {
		return Sample{}, err
	}
	if err := load(); err != nil {
		return Sample{}, err
	}
	s, err := meter.Stop()
	if err != nil {
		return s, err
	}
	latency, err := b.PutEach("beside", freshOps, keySpace)
	if err != nil {
		return s, err
	}
	time.Sleep(5 * time.Second)
	members := float64(len(b.Cluster.Members))
	s.Extras = []Extra{
		{Name: "load rate", Unit: "puts/s", Value: per(float64(keys), s.Elapsed.Seconds())},
		{Name: "p99 of 100 clients' puts then", Unit: "ms", Value: inMillis(latency.Quantile(0.99))},
		{Name: "RSS after the load, per member", Unit: "MiB", Value: float64(rssOf(b.Cluster)) / mib / members},
	}
	victim := b.leader()
	for _, kind := range []string{"snap/db", "snap", "wal"} {
		bytes, err := allocated(filepath.Join(victim.DataDir, "member", kind))
		if err != nil {
			return s, err
		}
		s.Extras = append(s.Extras, Extra{"on disk: " + kind, "MiB", float64(bytes) / mib})
	}
	ready, err := restart(victim, keys)
	if err != nil {
		return s, err
	}
	cpu, err := processUsage(victim.PID())
	s.Extras = append(s.Extras,
		Extra{Name: "restart after SIGKILL until healthy", Unit: "s", Value: ready.Seconds()},
		Extra{Name: "CPU of the restart", Unit: "s", Value: cpu.CPU.Seconds()},
		Extra{Name: "RSS after the restart", Unit: "MiB", Value: float64(cpu.RSS) / mib})
	return s, err
}

// restart kills the member and waits until it is healthy again and shows all keys.
func restart(m *Member, keys int64) (time.Duration, error) {
	m.Kill()
	began := time.Now()
	if err := m.Start(); err != nil {
		return 0, err
	}
	for !m.Healthy() {
		if time.Since(began) > 2*time.Minute {
			return 0, fmt.Errorf("not healthy two minutes after the kill: %s", m.Process.LogTail())
		}
		time.Sleep(5 * time.Millisecond)
	}
	took := time.Since(began)
	conn, err := m.Dial()
	if err != nil {
		return 0, err
	}
	defer conn.Close()
	from, to := folderRange(millionFolder)
	reply, err := pb.NewKVClient(conn).Range(context.Background(), &pb.RangeRequest{Key: from, RangeEnd: to, CountOnly: true})
	if err == nil && reply.Count != keys {
		err = fmt.Errorf("%d keys after the restart, %d were put", reply.Count, keys)
	}
	return took, err
}

// allocated is how much disk a file or folder takes, holes and preallocation as the disk counts them.
func allocated(path string) (bytes int64, err error) {
	err = filepath.WalkDir(path, func(_ string, entry fs.DirEntry, err error) error {
		var info fs.FileInfo
		if err == nil {
			info, err = entry.Info()
		}
		if entry != nil && errors.Is(err, fs.ErrNotExist) {
			return nil // a running member has just deleted the file
		}
		if err != nil {
			return err
		}
		if stat, ok := info.Sys().(*syscall.Stat_t); ok && !entry.IsDir() {
			bytes += stat.Blocks * 512
		}
		return nil
	})
	return bytes, err
}
