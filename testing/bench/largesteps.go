package main

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"dev.etcdj/testing/kit/launch"
	"dev.etcdj/testing/kit/replay"
	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
)

type largeStep struct {
	label string
	run   func(*largeRun, context.Context) error
}

var largeSteps = map[string]largeStep{
	"backup":  {"backup", (*largeRun).backup},
	"restore": {"restore", (*largeRun).restore},
	"join":    {"a learner joins", (*largeRun).join},
	"replay":  {"replay", (*largeRun).replay},
	"limit":   {"start with limited memory", (*largeRun).limitMemory},
	"hash":    {"HashKV", (*largeRun).hash},
	"list":    {"list of the pods", (*largeRun).list},
	"defrag":  {"defragmentation", (*largeRun).defragment},
}

// play runs the replay beside the work. A broken guarantee of the watches is an error.
func (r *largeRun) play(ctx context.Context, work func() error) (replay.Played, error) {
	if !r.warm {
		if _, err := r.store.Play(ctx, func() error { time.Sleep(r.warmup); return nil }); err != nil {
			return replay.Played{}, err
		}
		r.warm = true
	}
	played, err := r.store.Play(ctx, work)
	if err != nil {
		return played, err
	}
	r.record(failedWritesFigure, float64(played.Writes.Failed+played.NotSent))
	for _, c := range played.DeliveryChecks() {
		if c.Problem != "" && played.Writes.Succeeded > 0 {
			r.column.note(r.step, c.Problem)
			fmt.Fprintln(os.Stderr, "  "+c.Describe())
		}
	}
	return played, nil
}

// timeUnderLoad records how long the work takes beside the replay, and what it does to the writes.
func (r *largeRun) timeUnderLoad(ctx context.Context, work func() error) (time.Duration, error) {
	var during replay.Period
	var cpu time.Duration
	played, err := r.play(ctx, func() error {
		time.Sleep(time.Second) // the clients connect
		before, err1 := usageOf(r.cluster)
		during.From = time.Now()
		err2 := work()
		during.To = time.Now()
		after, err3 := usageOf(r.cluster)
		cpu = after.CPU - before.CPU
		return errors.Join(err1, err2, err3)
	})
	if err != nil {
		return 0, err
	}
	latency, took := played.Latency(during), during.To.Sub(during.From)
	r.record("time, s", took.Seconds())
	r.record("server CPU with that of the replay, s", cpu.Seconds())
	r.record("write p99, ms", millisOrNever(latency, latency.P99))
	r.record("longest write, ms", millisOrNever(latency, latency.Max))
	return took, nil
}

func (r *largeRun) backupFile() string { return filepath.Join(r.cluster.Dir, "backup.db") }

// bboltBytes is about the most that the store takes as a bbolt file.
func (r *largeRun) bboltBytes() int64 {
	bytes := r.store.Bytes + r.store.Bytes/7
	if r.compact >= r.loaded {
		return bytes * 3 / 4
	}
	return bytes
}

func (r *largeRun) backup(ctx context.Context) error {
	before, _, err := r.storeBytes(ctx)
	if err != nil {
		return err
	}
	to, flush := io.Discard, func() error { return nil }
	if slices.Contains(r.steps, "restore") && r.needDisk(r.bboltBytes()+before) == nil {
		file, err := os.Create(r.backupFile())
		if err != nil {
			return err
		}
		defer file.Close()
		buffered := bufio.NewWriterSize(file, mib)
		to, flush = buffered, func() error { return errors.Join(buffered.Flush(), file.Sync()) }
	} else {
		r.column.note(r.step, "the client discarded the bytes")
	}
	var size int64
	if _, err := r.timeUnderLoad(ctx, func() (err error) {
		size, err = save(r.member.Endpoint(), to)
		return err
	}); err != nil {
		return err
	}
	after, _, err := r.storeBytes(ctx)
	r.record("size, MiB", float64(size)/mib)
	r.record("growth of the file, MiB", float64(after-before)/mib)
	return errors.Join(err, flush())
}

func (r *largeRun) restore(ctx context.Context) error {
	file, _, err := r.storeBytes(ctx)
	if err != nil {
		return err
	}
	if _, err := os.Stat(r.backupFile()); err != nil {
		if err := r.needDisk(r.bboltBytes() + file); err != nil {
			return err
		}
		return skipped("no backup was saved")
	}
	to := filepath.Join(r.cluster.Dir, "restored")
	defer os.Remove(r.backupFile())
	defer os.RemoveAll(to)
	tool := strings.Fields(r.utl)
	if r.cluster.Side.Name == theirs {
		tool = []string{filepath.Join(filepath.Dir(r.cluster.Side.Command[0]), "etcdutl")}
	} else if len(tool) == 0 {
		tool = []string{filepath.Join(filepath.Dir(r.cluster.Side.Command[0]), "etcdutl-j")}
	}
	// The launcher of a checkout may build first.
	if said, err := exec.CommandContext(ctx, tool[0], append(tool[1:], "version")...).CombinedOutput(); err != nil {
		return fmt.Errorf("%s: %w: %s", tool[0], err, said)
	}
	began := time.Now()
	args := append(tool[1:], "snapshot", "restore", r.backupFile(), "--data-dir", to)
	if said, err := exec.CommandContext(ctx, tool[0], args...).CombinedOutput(); err != nil {
		return fmt.Errorf("%s: %w: %s", tool[0], err, said)
	}
	r.record("time, s", time.Since(began).Seconds())
	return nil
}

// join adds a learner, promotes it as soon as the leader agrees, and removes it after the measurement.
func (r *largeRun) join(ctx context.Context) error {
	file, _, err := r.storeBytes(ctx)
	if err == nil {
		err = r.needDisk(r.bboltBytes() + file)
	}
	if err != nil {
		return err
	}
	both := &Cluster{Side: r.cluster.Side, Dir: r.cluster.Dir, Members: []*Member{r.member}}
	learner := both.Add(launch.Identity{Name: "m1", DataDir: filepath.Join(both.Dir, "m1"),
		ClientURL: fmt.Sprintf("http://127.0.0.1:%d", r.basePort+2), PeerURL: fmt.Sprintf("http://127.0.0.1:%d", r.basePort+3)})
	learner.Joins = true
	defer func() {
		learner.Kill()
		os.RemoveAll(learner.DataDir)
	}()
	var id uint64
	if _, err := r.timeUnderLoad(ctx, func() error {
		added, err := r.client.MemberAddAsLearner(ctx, []string{learner.PeerURL})
		if err != nil {
			return err
		}
		id = added.Member.ID
		if err := learner.Start(); err != nil {
			return err
		}
		// The leader would promote a learner that has the log and is still installing the snapshot.
		if err := both.AwaitReady(largeStepLimit); err != nil {
			return err
		}
		for {
			if _, err = r.client.MemberPromote(ctx, id); !errors.Is(err, rpctypes.ErrMemberLearnerNotReady) {
				return err
			}
			time.Sleep(200 * time.Millisecond)
		}
	}); err != nil {
		return err
	}
	// The leader refuses while the new voter has been connected for less than five seconds.
	for {
		if _, err = r.client.MemberRemove(ctx, id); !errors.Is(err, rpctypes.ErrUnhealthy) {
			return err
		}
		time.Sleep(time.Second)
	}
}

// replay compacts first to the middle of the load, and then to the revision of the round before.
func (r *largeRun) replay(ctx context.Context) error {
	var outside, during []replay.Period
	var cpuOutside, cpuDuring time.Duration
	measure := func(periods *[]replay.Period, cpu *time.Duration, work func() error) error {
		before, err1 := usageOf(r.cluster)
		from := time.Now()
		err2 := work()
		*periods = append(*periods, replay.Period{From: from, To: time.Now()})
		after, err3 := usageOf(r.cluster)
		*cpu += after.CPU - before.CPU
		return errors.Join(err1, err2, err3)
	}
	played, err := r.play(ctx, func() error {
		time.Sleep(time.Second) // the clients connect
		for round := 1; round <= r.compactions; round++ {
			err1 := measure(&outside, &cpuOutside, func() error { time.Sleep(r.seconds); return nil })
			revision, err2 := r.revision(ctx)
			err3 := measure(&during, &cpuDuring, func() error {
				_, err := r.client.Compact(ctx, r.compact, clientv3.WithCompactPhysical())
				return err
			})
			r.compact = revision
			last := during[len(during)-1]
			r.record(fmt.Sprintf("compaction %d, s", round), last.To.Sub(last.From).Seconds())
			if err := errors.Join(err1, err2, err3, r.recordSize(ctx, fmt.Sprint(" after compaction ", round))); err != nil {
				return err
			}
		}
		return nil
	})
	if err != nil {
		return err
	}
	for i, periods := range [][]replay.Period{outside, during} {
		when, cpu := []string{"outside compaction", "during compaction"}[i], []time.Duration{cpuOutside, cpuDuring}[i]
		var seconds float64
		for _, p := range periods {
			seconds += p.To.Sub(p.From).Seconds()
		}
		latency := played.Latency(periods...)
		r.record("write p99 "+when+", ms", millisOrNever(latency, latency.P99))
		r.record("server CPU per write "+when+", µs", per(float64(cpu.Microseconds()), seconds*replay.SizeOf(r.nodes).WriteRate()))
	}
	r.record("watch lag p99, ms", millisOrNever(played.Lag, played.Lag.P99))
	r.recordMemory()
	return nil
}

func (r *largeRun) limitMemory(ctx context.Context) error {
	file, _, err := r.storeBytes(ctx)
	if err != nil || r.limit != nil {
		return err
	}
	bytes := max(file/4, 256*mib) / mib * mib
	r.record("limit, MiB", float64(bytes)/mib)
	r.member.Kill()
	if r.limit, err = newMemoryLimit(r.cgroup, r.member.StoreFile(), bytes); err != nil {
		return err
	}
	r.cluster.Side.Flags = []string{"--memory-limit", fmt.Sprint(bytes)}
	r.member.Cgroup = r.limit.cgroup
	err = r.start(ctx)
	r.member.Cgroup = ""
	if err == nil && r.cgroup == "" {
		r.column.note(r.step, "no cgroup: the bench evicted the store's file from the page cache whenever the member exceeded the limit")
		err = r.limit.evictFrom(r.member.PID())
	}
	return err
}

func (r *largeRun) hash(ctx context.Context) error {
	_, err := r.timeUnderLoad(ctx, func() error {
		_, err := pb.NewMaintenanceClient(r.client.ActiveConnection()).HashKV(ctx, &pb.HashKVRequest{})
		return err
	})
	return err
}

// list reads pages of 500, the size that kubectl and client-go's pager ask for.
func (r *largeRun) list(ctx context.Context) error {
	const prefix = "/registry/pods/"
	var bytes, revision int64
	took, err := r.timeUnderLoad(ctx, func() error {
		for from, end := prefix, time.Now().Add(2*r.seconds); time.Now().Before(end); {
			page, err := r.client.Get(ctx, from, clientv3.WithRange(clientv3.GetPrefixRangeEnd(prefix)), clientv3.WithRev(revision), clientv3.WithLimit(500))
			if err != nil {
				return err
			}
			if revision == 0 {
				revision = page.Header.Revision
			}
			for _, kv := range page.Kvs {
				bytes, from = bytes+int64(len(kv.Value)), string(kv.Key)+"\x00"
			}
			if !page.More {
				break
			}
		}
		return nil
	})
	if err == nil {
		r.record("MB/s", float64(bytes)/1e6/took.Seconds())
	}
	return err
}

func (r *largeRun) defragment(ctx context.Context) error {
	_, inUse, err := r.storeBytes(ctx)
	if err == nil {
		err = r.needDisk(inUse + inUse/4)
	}
	if err == nil {
		_, err = r.timeUnderLoad(ctx, func() error {
			_, err := pb.NewMaintenanceClient(r.client.ActiveConnection()).Defragment(ctx, &pb.DefragmentRequest{})
			return err
		})
	}
	if err != nil {
		return err
	}
	return r.recordSize(ctx, " afterwards")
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
