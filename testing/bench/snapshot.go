package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"time"

	"dev.etcdj/testing/kit/launch"
	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
)

// diskRestPerMB is waited after the filling: a virtual disk stalls long after it has acknowledged writes.
const diskRestPerMB = 20 * time.Millisecond

// bigSnapshot: somebody saves a large store, and restores it afterwards with the side's own
// tool.
func bigSnapshot(b *Bench) (Sample, error) {
	if err := b.fillStore("saved"); err != nil {
		return Sample{}, err
	}
	// Before the warm-up, in which the faster side would add more to restore.
	path := filepath.Join(b.Cluster.Dir, "saved.db")
	file, err := os.Create(path)
	if err != nil {
		return Sample{}, err
	}
	size, err := save(b.Endpoints[0], file)
	if err = errors.Join(err, file.Sync(), file.Close()); err != nil {
		return Sample{}, err
	}
	time.Sleep(time.Duration(b.StoreMB) * diskRestPerMB)
	if err := cache(b.leader().StoreFile()); err != nil {
		return Sample{}, err
	}
	d, err := b.startBadDay("background", 100)
	if err != nil {
		return Sample{}, err
	}
	began := time.Now()
	failure := discard(b.Endpoints[0], size)
	took := time.Since(began)
	s, err := d.finish()
	if err = errors.Join(err, failure, cache(path)); err != nil {
		return s, err
	}
	restoring, err := b.restore(path)
	if err != nil {
		return s, err
	}
	s.Extras = append(s.Extras,
		Extra{Name: "snapshot", Unit: "MiB", Value: float64(size) / mib},
		Extra{Name: "saved in", Unit: "s", Value: took.Seconds()},
		Extra{Name: "restored in", Unit: "s", Value: restoring.Seconds()})
	return s, os.Remove(path)
}

// cache reads a file, so that both sides find theirs in memory. Some systems drop pages that were not used
// for a minute.
func cache(path string) error {
	file, err := os.Open(path)
	if err != nil {
		return err
	}
	_, err = io.Copy(io.Discard, file)
	return errors.Join(err, file.Close())
}

func save(endpoint string, to io.Writer) (size int64, err error) {
	conn, err := launch.Dial(endpoint)
	if err != nil {
		return 0, err
	}
	defer conn.Close()
	stream, err := pb.NewMaintenanceClient(conn).Snapshot(context.Background(), &pb.SnapshotRequest{})
	for err == nil {
		var part *pb.SnapshotResponse
		if part, err = stream.Recv(); err == nil {
			size += int64(len(part.Blob))
			_, err = to.Write(part.Blob)
		}
	}
	if !errors.Is(err, io.EOF) {
		return size, fmt.Errorf("saving a snapshot: %w", err)
	}
	return size, nil
}

// discard asks for a snapshot of at least so many bytes and only counts them. Who saves is on another
// machine: he fills neither the members' disk nor the heap of the process that times the puts.
func discard(endpoint string, size int64) error {
	run, err := StartLoad([]string{endpoint}, Load{Clients: 1, Conns: 1, Total: 1, ReplyBytes: size,
		Source: func(int) Source { return newKeyed(methodSnapshot, &pb.SnapshotRequest{}, 0, nil) }})
	if err != nil {
		return err
	}
	_, _, err = run.Wait()
	return err
}

// restore runs the tool that lies beside the server.
func (b *Bench) restore(file string) (time.Duration, error) {
	folder := filepath.Dir(b.Cluster.Side.Command[0])
	tool := filepath.Join(folder, "etcdutl-j")
	if _, err := os.Stat(tool); err != nil {
		tool = filepath.Join(folder, "etcdutl")
	}
	to := filepath.Join(b.Cluster.Dir, "restored")
	began := time.Now()
	said, err := exec.Command(tool, "snapshot", "restore", file, "--data-dir", to).CombinedOutput()
	if err != nil {
		return 0, fmt.Errorf("%s: %w: %s", tool, err, said)
	}
	took := time.Since(began)
	return took, os.RemoveAll(to)
}
