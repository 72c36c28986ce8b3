package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"maps"
	"os"
	"runtime/debug"
	"slices"
	"strings"
	"syscall"
	"time"

	"dev.etcdj/testing/kit/launch"
	"dev.etcdj/testing/kit/replay"
	"dev.etcdj/testing/kit/replay/corpus"
	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
)

const (
	gigabyte = 1e9
	// spareDisk is left free by every step, for the WAL and for the rest of the machine.
	spareDisk = 3 * gigabyte
	// largeStepLimit ends a step that hangs.
	largeStepLimit = 30 * time.Minute
)

// largeOptions are the command line of `large`.
type largeOptions struct {
	setup
	gb                   float64
	steps                []string
	nodes, compactions   int
	results, cgroup, utl string
	deadline             time.Time
}

// largeRun is one member with a large store. Its steps are in largesteps.go.
type largeRun struct {
	*largeOptions
	cluster *Cluster
	member  *Member
	client  *clientv3.Client
	store   *replay.Store
	column  *largeColumn
	step    string // the label of the rows that are being recorded
	limit   *memoryLimit
	warm    bool  // the member has served the load since its start
	loaded  int64 // the revision after the load
	compact int64 // the revision of the next compaction
}

// skipped is the reason why a step did not run. It goes into the table, and the next step runs.
type skipped string

func (s skipped) Error() string { return string(s) }

const largeUsage = `usage: testing/bench/run large [flags]

Loads one member, kills it and starts it again. The steps follow in the order of --steps:

  backup   a backup under the replay; it is saved only if restore follows and the disk has room
  restore  restores that backup with the side's own tool
  join     a learner joins under the replay and is promoted (etcd-j only)
  replay   the replay through compactions
  limit    starts the member again with a quarter of its store as the memory limit; this and all
           later steps run for etcd-j only
  hash     HashKV under the replay
  list     a list of all pods under the replay, for at most twice --seconds
  defrag   a defragmentation under the replay

`

func parseLarge(args []string) (*largeOptions, error) {
	o := &largeOptions{setup: setup{rounds: 1, warmup: 10 * time.Second, seconds: 15 * time.Second, section: "large"}}
	flags := flag.NewFlagSet("testing/bench/run large", flag.ExitOnError)
	flags.Usage = func() {
		fmt.Fprint(os.Stderr, largeUsage)
		flags.PrintDefaults()
	}
	finish := o.register(flags)
	flags.Float64Var(&o.gb, "gb", 3, "gigabytes of values, half live and half history; 0 only prints and publishes --results")
	steps := flags.String("steps", "backup,restore,join,replay,limit,hash,list,defrag", "the steps after the load and the restart")
	flags.IntVar(&o.nodes, "nodes", 5000, "the cluster size that sets the rates of the replay")
	flags.IntVar(&o.compactions, "compactions", 2, "compactions in the step replay, each after --seconds without one")
	flags.StringVar(&o.results, "results", "", "JSON `file` that collects the columns of several runs; it is written after each step")
	flags.StringVar(&o.cgroup, "cgroup", "", "a delegated cgroup `directory` with the memory controller, below which the step limit makes its own")
	flags.StringVar(&o.utl, "utl", "", "`command` of the offline tool (default: the one beside the server)")
	minutes := flags.Float64("minutes", 0, "skip the steps that have not begun after this time (default: no limit)")
	flags.Parse(args)
	if *minutes > 0 {
		o.deadline = time.Now().Add(time.Duration(*minutes * float64(time.Minute)))
	}
	o.steps = strings.FieldsFunc(*steps, func(r rune) bool { return r == ',' })
	for _, step := range o.steps {
		if largeSteps[step].run == nil {
			return nil, fmt.Errorf("--steps: %q is none of %v", step, slices.Sorted(maps.Keys(largeSteps)))
		}
	}
	if err := finish(); err != nil {
		return nil, err
	}
	switch {
	case o.gb < 0 || o.nodes < 10 || o.compactions < 1:
		return nil, errors.New("--gb must not be negative, --nodes must be at least 10 and --compactions at least 1")
	case o.gb == 0 && o.results == "":
		return nil, errors.New("--gb 0 needs --results")
	case !slices.Equal(o.members, []int{1}):
		return nil, errors.New("large runs on one member")
	}
	debug.SetGCPercent(400)
	debug.SetMemoryLimit(3 << 30)
	return o, nil
}

func largeCommand(args []string) error {
	o, err := parseLarge(args)
	if err != nil {
		return err
	}
	results, err := readLargeResults(o.results)
	if err != nil {
		return err
	}
	var failures error
	columns := map[string]*largeColumn{}
	for round := 0; round < o.rounds && o.gb > 0 && failures == nil; round++ {
		for _, side := range o.sidesOf(round) {
			if round == 0 {
				columns[side.Name] = results.column(side.Name, o.gb)
			}
			r := &largeRun{largeOptions: o, column: columns[side.Name]}
			r.column.Rounds++
			failures = errors.Join(failures, r.run(side, func() error { return results.write(o.results) }))
		}
	}
	if len(results.Columns) == 0 {
		return fmt.Errorf("%s has no results", o.results)
	}
	results.print(os.Stdout, false)
	if o.page != "" {
		var text strings.Builder
		results.print(&text, true)
		failures = errors.Join(failures, writeSection(o.page, o.section, text.String()))
	}
	return failures
}

// run stops at the first step that fails.
func (r *largeRun) run(side Side, save func() error) (err error) {
	side.Quota = 256 << 30
	// etcd keeps --snapshot-count entries in memory, and each entry of the load is a megabyte.
	side.Flags = []string{"--snapshot-count", "500", "--snapshot-catchup-entries", "100"}
	if r.cluster, err = launch.StartCluster(side, 1, r.basePort, r.dataDir(side)); err != nil {
		return err
	}
	r.cluster.Keep, r.member = r.keep, r.cluster.Members[0]
	defer func() {
		r.member.Kill()
		r.limit.end()
		r.cluster.Stop()
	}()
	if r.client, err = clientv3.New(clientv3.Config{Endpoints: []string{r.member.ClientURL}, Logger: zap.NewNop()}); err != nil {
		return err
	}
	defer r.client.Close()
	steps := []largeStep{{"load", (*largeRun).load}, {"restart after SIGKILL", (*largeRun).restart}}
	for _, name := range r.steps {
		if side.Name == theirs && name == "limit" {
			break
		}
		if side.Name != theirs || name != "join" {
			steps = append(steps, largeSteps[name])
		}
	}
	for _, step := range steps {
		if r.step = step.label; r.limit != nil {
			r.step += ", limited memory"
		}
		began := time.Now()
		err = r.attempt(step)
		fmt.Fprintf(os.Stderr, "%s %s: %s took %.0f s\n", time.Now().Format(time.TimeOnly), side.Name, r.step, time.Since(began).Seconds())
		if why, ok := errors.AsType[skipped](err); ok {
			r.column.note(r.step, "skipped, because "+string(why))
			err = nil
		} else if err != nil {
			r.column.note(r.step, "failed")
			err = fmt.Errorf("%s, %s: %w", side.Name, r.step, errors.Join(err, r.cluster.Exited()))
		}
		if err = errors.Join(err, save()); err != nil || r.store == nil {
			return err
		}
	}
	return nil
}

func (r *largeRun) attempt(step largeStep) error {
	if !r.deadline.IsZero() && time.Now().After(r.deadline) {
		return skipped("the time for the run was over")
	}
	ctx, cancel := context.WithTimeout(context.Background(), largeStepLimit)
	defer cancel()
	return step.run(r, ctx)
}

func (r *largeRun) record(name string, value float64) {
	fmt.Fprintf(os.Stderr, "  %s: %s\n", name, figure(value))
	r.column.add(r.step, name, value)
}

// needDisk returns a `skipped` when the disk has no room for so many more bytes.
func (r *largeRun) needDisk(bytes int64) error {
	var fs syscall.Statfs_t
	if err := syscall.Statfs(r.folder, &fs); err != nil {
		return err
	}
	if free := float64(fs.Bavail) * float64(fs.Bsize); free < float64(bytes)+spareDisk {
		return skipped(fmt.Sprintf("it needs %.0f GB of disk and %.0f GB were free", (float64(bytes)+spareDisk)/gigabyte, free/gigabyte))
	}
	return nil
}

// storeBytes is the size of the store's file as the member reports it, without space allocated ahead.
func (r *largeRun) storeBytes(ctx context.Context) (file, inUse int64, err error) {
	status, err := pb.NewMaintenanceClient(r.client.ActiveConnection()).Status(ctx, &pb.StatusRequest{})
	return status.GetDbSize(), status.GetDbSizeInUse(), err
}

func (r *largeRun) recordSize(ctx context.Context, when string) error {
	file, inUse, err := r.storeBytes(ctx)
	if err == nil {
		r.record("file"+when+", MiB", float64(file)/mib)
		r.record("in use"+when+", MiB", float64(inUse)/mib)
	}
	return err
}

func (r *largeRun) recordMemory() {
	status := fmt.Sprintf("/proc/%d/status", r.member.PID())
	r.record("RSS without mapped files, MiB", float64(launch.StatusField(status, "RssAnon:"))/1024)
	r.record("RSS of mapped files, MiB", float64(launch.StatusField(status, "RssFile:"))/1024)
}

func (r *largeRun) load(ctx context.Context) (err error) {
	bytes := int64(r.gb * gigabyte)
	need := bytes + bytes/4
	if r.cluster.Side.Name == us {
		need = bytes / 2
	}
	if err := r.needDisk(need); err != nil {
		return err
	}
	config := replay.Config{Size: replay.SizeOf(r.nodes), Endpoints: []string{r.member.ClientURL}, Drain: 30 * time.Second}
	if config.Corpus, err = corpus.Load(); err != nil {
		return err
	}
	began := time.Now()
	if r.store, err = replay.Fill(ctx, config, bytes); err != nil {
		return err
	}
	r.record("live pods", float64(r.store.Pods()))
	r.record("time, s", time.Since(began).Seconds())
	used, err := usageOf(r.cluster)
	if err != nil {
		return err
	}
	r.record("server CPU, s", used.CPU.Seconds())
	r.recordMemory()
	if r.loaded, err = r.revision(ctx); err != nil {
		return err
	}
	r.compact = r.loaded / 2
	return r.recordSize(ctx, "")
}

func (r *largeRun) revision(ctx context.Context) (int64, error) {
	response, err := r.client.Get(ctx, "/registry/health")
	if err != nil {
		return 0, err
	}
	return response.Header.Revision, nil
}

func (r *largeRun) restart(ctx context.Context) error {
	r.member.Kill()
	r.cluster.Side.Flags = nil
	return r.start(ctx)
}

// start starts the killed member, and checks that it has kept the load.
func (r *largeRun) start(ctx context.Context) error {
	began := time.Now()
	if err := r.member.Start(); err != nil {
		return err
	}
	if err := r.cluster.AwaitReady(largeStepLimit); err != nil {
		return err
	}
	r.warm = false
	r.record("ready after, s", time.Since(began).Seconds())
	r.recordMemory()
	r.client.ActiveConnection().ResetConnectBackoff()
	revision, err := r.revision(ctx)
	if err == nil && revision < r.loaded {
		return fmt.Errorf("the member is at revision %d, and had acknowledged %d", revision, r.loaded)
	}
	return err
}
