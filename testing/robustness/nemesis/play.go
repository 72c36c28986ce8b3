package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	"dev.etcdj/testing/robustness/nemesis/check"
	"dev.etcdj/testing/robustness/nemesis/controlplane"
	"dev.etcdj/testing/robustness/nemesis/history"
	"dev.etcdj/testing/robustness/nemesis/service"
	clientv3 "go.etcd.io/etcd/client/v3"
)

const (
	// fullRun is the duration from which every kind of fault must have an effect.
	fullRun = 5 * time.Minute
	// longRun is the duration from which growth is checked.
	longRun = 15 * time.Minute
	// minRounds follow the upgrades in any run: one of each sort.
	minRounds = aloneRound
	// compactionLag is how old a revision is when the harness compacts it in place of an API server.
	compactionLag = time.Minute
)

// run is the play of one seed.
type run struct {
	options  *options
	logf     func(string, ...any)
	cluster  *cluster
	nemesis  *nemesis
	monitor  *monitor
	recorder *history.Recorder
	plane    *controlplane.Plane
	summary  summary
	// members are those of the cluster and the restored one.
	members []*member
	// quietPoints counts the times that the members were compared.
	quietPoints int
	// toCompact is a revision that was current at the time seen.
	toCompact int64
	seen      time.Time
}

// playInside plays one seed as the first process of its namespaces.
func playInside(o *options) error {
	go func() {
		io.Copy(io.Discard, os.Stdin)
		os.Exit(1)
	}()
	var p programs
	if err := errors.Join(json.Unmarshal([]byte(os.Getenv(insideVariable)), &p), prepareHub()); err != nil {
		return err
	}
	file, err := os.Create(filepath.Join(o.folder, "nemesis.log"))
	if err != nil {
		return err
	}
	r := &run{options: o, logf: log.New(file, "", log.Ltime|log.Lmicroseconds|log.LUTC).Printf}
	if o.comparesHiccups() {
		r.compareHiccups(&p)
		return r.writeSummary()
	}
	if r.cluster, err = newCluster(o, &p, r.logf); err != nil {
		return err
	}
	r.members = slices.Clone(r.cluster.members)
	r.nemesis = &nemesis{cluster: r.cluster, logf: r.logf, counts: map[string]int{}}
	r.monitor = &monitor{logf: r.logf}
	if err := r.start(); err != nil {
		r.report(check.Result{Name: "the members and their clients start", Err: err})
	} else if o.planted != "" {
		r.playPlanted()
	} else {
		r.judge(r.playRounds())
	}
	r.end()
	return r.writeSummary()
}

func (r *run) writeSummary() error {
	text, err := json.Marshal(r.summary)
	return errors.Join(err, os.WriteFile(filepath.Join(r.options.folder, summaryFile), text, 0o600))
}

func (r *run) start() error {
	c, o := r.cluster, r.options
	if err := c.start(); err != nil {
		return err
	}
	go r.monitor.watch(context.Background(), c.members)
	historyFolder, planeFolder := filepath.Join(o.folder, "history"), filepath.Join(o.folder, "controlplane")
	err := errors.Join(os.Mkdir(historyFolder, 0o700), os.Mkdir(planeFolder, 0o700))
	if err == nil && !o.noControlPlane {
		r.plane, err = controlplane.Start(context.Background(), controlplane.Config{Binaries: c.programs.Kubernetes,
			Kwok: c.programs.Kwok, Endpoints: c.endpoints(), CAFile: c.clientCertificate.CAFile,
			CertFile: c.clientCertificate.CertFile, KeyFile: c.clientCertificate.KeyFile,
			Seed: o.seed, Folder: planeFolder, Logf: r.logf})
	}
	if err == nil {
		r.recorder, err = history.Start(context.Background(), history.Config{Endpoints: c.endpoints(), TLS: c.clientTLS(),
			Seed: o.seed, Folder: historyFolder, Rate: o.rate, Etcd: !c.isOurs(), Logf: r.logf})
		r.nemesis.recorder = r.recorder
	}
	return err
}

// startProbes starts the write-once keys and the clients of the service check.
func (r *run) startProbes() (err error) {
	r.recorder.WriteOnce(burstRate, burstLasts)
	pids := func() (pids []int) {
		for _, m := range r.cluster.voters() {
			pids = append(pids, m.current().PID)
		}
		return pids
	}
	// The service check asks the voters, so it also shows that the faults of a replica do not harm them.
	connect := func(ctx context.Context) (*clientv3.Client, error) {
		return r.recorder.NewClient(ctx, clientURLs(r.cluster.voters()))
	}
	r.nemesis.prober, err = service.Start(pids, connect, r.logf)
	return err
}

func (r *run) auditWriteOnce() check.Result {
	ctx, cancel := context.WithTimeout(context.Background(), patience)
	defer cancel()
	result := r.recorder.AuditWriteOnce(ctx)
	r.logf("audit: %s, error %v", result.Detail, result.Err)
	return result
}

// playRounds alternates rounds of faults and quiet points. It returns whether the cluster still serves.
func (r *run) playRounds() bool {
	o, schedule, start := r.options, newSchedule(r.options), time.Now()
	// A leak shows only in a process that keeps running, so a long run spares one member the restarts after
	// its first third. The samples begin at the half, when that process is warm.
	watched, isLong := int(uint64(o.seed)%uint64(o.members-o.etcdMembers)), o.duration >= longRun
	unfinished := func() bool {
		elapsed := time.Since(start)
		lacking := o.duration >= fullRun && len(r.nemesis.missingKinds()) > 0 || isLong && len(r.monitor.series) < minGrowthSamples
		return elapsed < o.duration || schedule.rounds < minRounds || lacking && elapsed < o.duration+fullRun
	}
	serviceErr := r.startProbes()
	var agreementErr, sampleErr error
	var audit check.Result
	rounds, leaseReads := 0, 0.0
	for ; serviceErr == nil && agreementErr == nil && unfinished(); rounds++ {
		spared := -1
		if isLong && time.Since(start) > o.duration/3 {
			spared = watched
		}
		r.logf("round %d begins", rounds+1)
		round := schedule.nextRound()
		if missing := r.nemesis.missingKinds(); len(missing) > 0 && schedule.rounds > minRounds && time.Since(start) > o.duration {
			round = schedule.roundOf(missing)
		}
		if serviceErr = r.nemesis.playRound(round, spared); serviceErr == nil {
			serviceErr = r.cluster.awaitService(r.cluster.members)
		}
		if serviceErr != nil {
			break
		}
		audit = r.auditWriteOnce()
		if o.leaseReads {
			leaseReads = max(leaseReads, r.cluster.leaseReads())
		}
		var hash storeHash
		if hash, agreementErr = r.compareMembers(); agreementErr == nil && r.plane == nil {
			r.compact(hash.revision)
		}
		if isLong && time.Since(start) > o.duration/2 {
			sampleErr = errors.Join(sampleErr, r.monitor.sampleQuiet(r.cluster.members[watched]))
		}
	}
	r.summary.Seconds, r.summary.Faults = time.Since(start).Seconds(), r.nemesis.counts
	r.report(check.Result{Name: "every member serves after each round of faults", Err: serviceErr, Detail: fmt.Sprint(rounds, " rounds")})
	if r.nemesis.prober != nil {
		r.report(r.nemesis.prober.Finish()...)
	}
	if audit.Name != "" {
		r.report(audit)
	}
	if agreementErr != nil {
		r.report(check.Result{Name: "the members agree after each round of faults", Err: agreementErr})
	}
	if serviceErr != nil || agreementErr != nil {
		return serviceErr == nil
	}
	if o.leaseReads {
		result := check.Result{Name: "leaders serve lease reads", Detail: fmt.Sprintf("at least %.0f", leaseReads)}
		if leaseReads == 0 {
			result.Err = errors.New("no member has counted one")
		}
		r.report(result)
	}
	if o.duration >= fullRun {
		result := check.Result{Name: "every kind of fault had an effect", Detail: fmt.Sprint(len(r.nemesis.counts), " kinds")}
		if missing := r.nemesis.missingKinds(); len(missing) > 0 {
			result.Err = fmt.Errorf("these had none: %s", strings.Join(missing, ", "))
		}
		r.report(result)
	}
	if isLong {
		result := checkGrowth(r.monitor.series)
		result.Err = errors.Join(result.Err, sampleErr)
		r.report(result)
	}
	return true
}

func (r *run) compareMembers() (storeHash, error) {
	r.quietPoints++
	hash, err := r.cluster.agreedHash()
	r.logf("quiet point: %v", hash)
	return hash, errors.Join(err, r.cluster.checkAlarms())
}

// compact does what an API server does. A compaction that fails is made up for by the next.
func (r *run) compact(current int64) {
	if time.Since(r.seen) < compactionLag {
		return
	}
	if r.toCompact > 0 {
		ctx, cancel := context.WithTimeout(context.Background(), attemptTimeout)
		defer cancel()
		_, err := r.cluster.members[0].client.Compact(ctx, r.toCompact)
		r.logf("compaction at revision %d: error %v", r.toCompact, err)
	}
	r.toCompact, r.seen = current, time.Now()
}

// judge makes the checks that follow the last fault.
func (r *run) judge(serves bool) {
	if !serves {
		// The recorded history may still show what went wrong.
		ctx, cancel := context.WithTimeout(context.Background(), patience)
		defer cancel()
		r.report(r.recorder.Finish(ctx)...)
		return
	}
	ctx, cancel := context.WithTimeout(context.Background(), 10*patience)
	defer cancel()
	converged := make(chan []check.Result, 1)
	if r.plane != nil {
		go func() { converged <- r.plane.Converge(ctx) }()
	}
	r.report(r.recorder.Finish(ctx)...)
	if r.plane != nil {
		r.report(<-converged...)
		r.plane.Stop()
		r.plane = nil
	}
	r.report(checkPools(r.members))
	// A learner refuses to tell its hash.
	if learner := r.cluster.learner; learner != nil {
		err := learner.promote()
		r.report(check.Result{Name: "the learner can be promoted", Err: err, Detail: learner.name})
		if err == nil {
			r.cluster.learner = nil
		}
	}
	hash, err := r.compareMembers()
	r.report(check.Result{Name: "the hashes are equal, and no alarm is raised", Err: err,
		Detail: fmt.Sprintf("%d comparisons, the last with %v", r.quietPoints, hash)})
	if err != nil {
		return
	}
	// The members get no chance to upload more: what they have called healthy must be enough.
	err = errors.Join(r.cluster.awaitBackup(), r.killMembers())
	if err == nil {
		var restored *member
		if restored, err = r.cluster.restore(); err == nil {
			r.members = append(r.members, restored)
			if err = checkRestoredHash(restored, hash); err == nil {
				r.report(r.recorder.CheckRestored(ctx, restored.client)...)
			}
		}
	}
	r.report(check.Result{Name: "the backup restores to the same hash", Err: err, Detail: hash.String()})
}

func (r *run) killMembers() error {
	return each(r.members, func(m *member) error { return m.stop(syscall.SIGKILL) })
}

// end stops what still runs, and makes the checks that apply however far the run came.
func (r *run) end() {
	if r.plane != nil {
		r.plane.Stop()
	}
	if r.summary.Failed > 0 {
		// The stacks of the threads show where a member hangs.
		for _, m := range r.members {
			if p := m.current(); p != nil && !m.realEtcd {
				p.Signal(syscall.SIGQUIT)
			}
		}
		time.Sleep(3 * time.Second)
	}
	if err := r.killMembers(); r.options.planted == "" {
		r.report(r.cluster.checkExits(err), checkLogs(r.options.folder, r.members), r.monitor.checkBounds())
	}
	fmt.Printf("%.0f seconds of nemesis with seed %d: %s\n", r.summary.Seconds, r.options.seed, r.summary.faultCounts())
	members, tools := memberCPU.total(), toolCPU.total()
	fmt.Printf("CPU seconds: members %.0f, control plane %.0f, harness with clients and checker %.0f, tools %.0f\n", members.Seconds(),
		max(0, usedCPU(syscall.RUSAGE_CHILDREN)-members-tools).Seconds(), usedCPU(syscall.RUSAGE_SELF).Seconds(), tools.Seconds())
	for _, m := range r.members {
		os.RemoveAll(filepath.Join(m.folder, "tmp"))
		// The member's file system ends with the namespaces.
		if r.summary.Failed > 0 {
			if _, err := runTool("", "cp", "-a", "--sparse=always", m.dataDir(), m.folder); err != nil {
				r.logf("the data of %s is not kept: %v", m.name, err)
			}
		}
	}
}

func (r *run) report(results ...check.Result) {
	for _, result := range results {
		line := "ok " + result.Name + ": " + result.Detail
		if result.Err == nil {
			r.summary.Passed++
		} else {
			r.summary.Failed++
			line = "FAILED " + result.Name + ": " + strings.ReplaceAll(result.Err.Error(), "\n", "\n  ")
		}
		fmt.Println(line)
		r.logf("%s", line)
	}
}
