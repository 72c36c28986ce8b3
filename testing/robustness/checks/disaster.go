package main

import (
	"context"
	"crypto/rand"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math"
	mathrand "math/rand/v2"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"dev.etcdj/testing/kit/launch"
	"dev.etcdj/testing/kit/replay"
	"dev.etcdj/testing/kit/replay/corpus"
	"dev.etcdj/testing/kit/verdict"
	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
	"google.golang.org/grpc"
)

// mostMissing is how much of the acknowledged writes a restored cluster may lack.
const mostMissing = 2 * time.Second

// s3Environment has the keys of testing/robustness/checks/s3-server, and keeps the AWS SDK from asking anything else for keys.
var s3Environment = []string{"AWS_ACCESS_KEY_ID=etcd-j", "AWS_SECRET_ACCESS_KEY=etcd-j-secret", "AWS_EC2_METADATA_DISABLED=true"}

// disaster loses a cluster under load again and again. Each round runs on the cluster that the round before it has
// restored, with the same cluster ID and the same backup URL.
type disaster struct {
	*options
	dir        string
	utl        []string
	outageTime time.Duration

	location []string // the flags that name the backup, for the server and the offline tool
	proxy    *storeProxy
	corpus   *corpus.Corpus
	cluster  *launch.Cluster
	client   *clientv3.Client
	load     *replay.Steady
}

// restoredPoint is what `etcdutl-j backup restore -w json` prints.
type restoredPoint struct{ Timeline, Revision int64 }

func disasterCommand(o *options, args []string) error {
	d, flags := &disaster{options: o}, o.flags
	var names, list []string
	for _, kind := range disasterKinds {
		names = append(names, kind.name)
		list = append(list, fmt.Sprintf("\n  %-9s %s", kind.name, kind.about))
	}
	rounds := flags.Int("rounds", len(names), "how often all members are killed")
	kinds := flags.String("kinds", strings.Join(names, ","), "the rounds take turns among these; a+b is both in one round:"+strings.Join(list, "")+"\n")
	utl := flags.String("utl", filepath.Join(root, "bin/etcdutl-j"), "command that starts etcdutl-j")
	flags.DurationVar(&d.outageTime, "outage", 2*time.Minute, "how long the store is down in a round of that kind")
	if err := o.parse(args); err != nil {
		return err
	}
	var plan [][]disasterKind
	for round := range strings.SplitSeq(*kinds, ",") {
		var faults []disasterKind
		for name := range strings.SplitSeq(round, "+") {
			if !slices.Contains(names, name) {
				return fmt.Errorf("--kinds: %q is none of %s", name, strings.Join(names, ", "))
			}
			faults = append(faults, disasterKinds[slices.Index(names, name)])
		}
		plan = append(plan, faults)
	}
	if d.utl = strings.Fields(*utl); *rounds < 1 || len(d.utl) == 0 {
		return errors.New("--rounds must be positive, and --utl must name a command")
	}
	d.dir = filepath.Join(o.folder, fmt.Sprint("disaster-", o.basePort))
	passed, err := d.run(*rounds, plan)
	if err != nil {
		fmt.Printf("FAILED round %d: %v\nThe logs are in %s.\n%d passed, 1 failed\n", passed+1, err, d.dir, passed)
		return verdict.ErrReported
	}
	fmt.Printf("%d passed, 0 failed\n", passed)
	if o.keep {
		return nil
	}
	return os.RemoveAll(d.dir)
}

func (d *disaster) run(rounds int, plan [][]disasterKind) (passed int, err error) {
	if err := errors.Join(os.RemoveAll(d.dir), os.MkdirAll(d.dir, 0o755)); err != nil {
		return 0, err
	}
	stopStore, err := d.startStore()
	if err != nil {
		return 0, err
	}
	defer stopStore()
	if d.corpus, err = corpus.Load(); err != nil {
		return 0, err
	}
	side := d.server
	side.Env = s3Environment
	if side.Flags, err = d.backupFlags(); err != nil {
		return 0, err
	}
	d.location = slices.DeleteFunc(slices.Clone(side.Flags), func(flag string) bool { return strings.HasPrefix(flag, "--backup-retention") })
	if d.cluster, err = launch.StartCluster(side, 3, d.basePort, filepath.Join(d.dir, "members")); err != nil {
		return 0, err
	}
	defer d.cluster.Kill()
	d.client, err = clientv3.New(clientv3.Config{Endpoints: d.endpoints(), Logger: zap.NewNop(), DialOptions: []grpc.DialOption{replay.QuickReconnect}})
	if err != nil {
		return 0, err
	}
	defer d.client.Close()
	for ; passed < rounds; passed++ {
		if err := d.round(passed+1, plan[passed%len(plan)]); err != nil {
			return passed, err
		}
	}
	return passed, nil
}

// startStore starts SeaweedFS and the proxy in front of it.
func (d *disaster) startStore() (stop func(), err error) {
	port := strconv.Itoa(d.basePort + 10)
	if d.proxy, err = startStoreProxy(fmt.Sprint("127.0.0.1:", d.basePort+9), "127.0.0.1:"+port); err != nil {
		return nil, err
	}
	server, err := launch.Start(exec.Command(filepath.Join(root, "testing/robustness/checks/s3-server"), filepath.Join(d.dir, "s3"), port),
		filepath.Join(d.dir, "s3.log"))
	if err != nil {
		return nil, err
	}
	stop = func() {
		d.proxy.Close()
		launch.Kill(server)
	}
	if err := await("the S3 server starts", func() bool {
		_, err := os.Stat(filepath.Join(d.dir, "s3/ready"))
		return err == nil
	}); err != nil {
		stop()
		return nil, err
	}
	return stop, nil
}

// backupFlags returns those of the Helm chart, with a key file that exists here.
func (d *disaster) backupFlags() (flags []string, err error) {
	key := make([]byte, 32)
	rand.Read(key)
	keyFile := filepath.Join(d.dir, "key")
	if err := os.WriteFile(keyFile, []byte(hex.EncodeToString(key)), 0o600); err != nil {
		return nil, err
	}
	url, endpoint := "s3://backups/etcd", "http://"+d.proxy.Addr()
	pod := struct{ Command []string }{[]string{"--backup-url=" + url, "--backup-s3-endpoint=" + endpoint, "--backup-encryption-key-file="}}
	source := "this test, because helm is not on the PATH"
	if _, err := exec.LookPath("helm"); err == nil {
		source = "the chart"
		render := exec.Command(filepath.Join(root, "testing/kubernetes/helm/chart"), "--print-command", "--set",
			"backup.url="+url+",backup.s3.endpoint="+endpoint+",backup.encryptionKeySecret=key")
		render.Stderr = os.Stderr
		out, err := render.Output()
		if err := errors.Join(err, json.Unmarshal(out, &pod)); err != nil {
			return nil, fmt.Errorf("the chart's command: %w", err)
		}
	}
	for _, word := range pod.Command {
		if name, _, _ := strings.Cut(word, "="); name == "--backup-encryption-key-file" {
			flags = append(flags, name+"="+keyFile)
		} else if strings.HasPrefix(name, "--backup-") {
			flags = append(flags, word)
		}
	}
	fmt.Printf("flags from %s: %s\n", source, strings.Join(flags, " "))
	return flags, nil
}

func (d *disaster) endpoints() (urls []string) {
	for _, m := range d.cluster.Members {
		urls = append(urls, m.ClientURL)
	}
	return urls
}

func (d *disaster) round(number int, faults []disasterKind) error {
	began := time.Now()
	if number > 1 {
		if err := d.takeOver(); err != nil {
			return err
		}
	}
	acks, killed, err := d.loseCluster(faults)
	if err != nil {
		return err
	}
	// The comparison of hashes needs the history, which a raised revision would compact.
	point, err := d.restore("--copy", "--bump-revision=0")
	if err != nil {
		return err
	}
	if point.Timeline != int64(number) {
		return fmt.Errorf("restored timeline %d, expected %d", point.Timeline, number)
	}
	hash, err := d.compare(point.Revision)
	if err != nil {
		return err
	}
	var missing time.Duration
	var restored []replay.Ack
	for _, ack := range acks {
		if ack.Revision <= point.Revision {
			restored = append(restored, ack)
		} else {
			missing = max(missing, killed.Sub(ack.At))
		}
	}
	lost, err := replay.Lost(context.Background(), d.client, restored)
	var names []string
	for _, fault := range faults {
		names = append(names, fault.name)
	}
	fmt.Printf("round %d (%s): revision %d has hash %08x in both clusters; %d of %d writes are missing, those of the last %.2f s; took %.0f s\n",
		number, strings.Join(names, "+"), point.Revision, hash, len(acks)-len(restored), len(acks), missing.Seconds(), time.Since(began).Seconds())
	switch {
	case err != nil:
		return err
	case len(restored) == 0 || len(lost) > 0:
		return fmt.Errorf("of %d writes up to the restored revision, these are lost: %+v", len(restored), lost)
	case missing > mostMissing:
		return fmt.Errorf("more than %v of writes are missing", mostMissing)
	}
	return nil
}

// loseCluster runs the load and the faults, and kills all members at a random moment.
func (d *disaster) loseCluster(faults []disasterKind) (acks []replay.Ack, killed time.Time, err error) {
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	// The load begins on a cluster without keys.
	if _, err := d.client.Delete(ctx, "", clientv3.WithFromKey()); err != nil {
		return nil, killed, err
	}
	d.load, err = replay.StartSteady(replay.Config{Size: replay.SmallSize(), Corpus: d.corpus, Endpoints: d.endpoints(), CompactEvery: 4 * time.Second})
	if err != nil {
		return nil, killed, err
	}
	defer d.load.Abandon()
	if err := d.awaitBackup(); err != nil {
		return nil, killed, err
	}
	for _, fault := range faults {
		if err := fault.run(d); err != nil {
			return nil, killed, fmt.Errorf("%s: %w", fault.name, err)
		}
	}
	time.Sleep(mathrand.N(3 * time.Second))
	if err := d.cluster.Exited(); err != nil {
		return nil, killed, err
	}
	killed = time.Now()
	d.cluster.Kill()
	d.proxy.set(noFault)
	for _, m := range d.cluster.Members {
		if err := os.Rename(m.DataDir, m.DataDir+"-lost"); err != nil {
			return nil, killed, err
		}
	}
	return d.load.Acknowledged(), killed, nil
}

// takeOver replaces the last round's copy, which is not backed up, with a cluster that continues the backup.
func (d *disaster) takeOver() error {
	d.cluster.Kill()
	for _, m := range d.cluster.Members {
		if err := os.RemoveAll(m.DataDir); err != nil {
			return err
		}
	}
	if _, err := d.restore("--take-over"); err != nil {
		return err
	}
	return d.start()
}

func (d *disaster) start() error {
	for _, m := range d.cluster.Members {
		if err := m.Start(); err != nil {
			return err
		}
	}
	return d.cluster.AwaitReady(time.Minute)
}

// restore makes a new data directory for each member, from the backup alone.
func (d *disaster) restore(flags ...string) (point restoredPoint, err error) {
	for i, m := range d.cluster.Members {
		command := exec.Command(d.utl[0], slices.Concat(d.utl[1:], []string{"backup", "restore", "-w", "json"}, flags,
			m.Identity.Flags(d.cluster.Identities()), d.location)...)
		var stderr strings.Builder
		command.Env, command.Stderr = append(os.Environ(), s3Environment...), &stderr
		out, err := command.Output()
		var own restoredPoint
		if err := errors.Join(err, json.Unmarshal(out, &own)); err != nil {
			return point, fmt.Errorf("restore of %s: %w\n%s", m.Name, err, stderr.String())
		}
		if i > 0 && own != point {
			return point, fmt.Errorf("one member restored %+v and another %+v", point, own)
		}
		point = own
	}
	return point, nil
}

// compare starts the restored cluster, and returns its hash at revision if the lost cluster has the same.
func (d *disaster) compare(revision int64) (uint32, error) {
	ctx, cancel := context.WithTimeout(context.Background(), 3*time.Minute)
	defer cancel()
	expected, err := d.lostHash(ctx, revision)
	if err != nil {
		return 0, fmt.Errorf("the lost cluster: %w", err)
	}
	if err := d.start(); err != nil {
		return 0, err
	}
	for _, m := range d.cluster.Members {
		found, err := hashKV(ctx, m, revision)
		if err == nil && found.CompactRevision < expected.CompactRevision {
			// The hash depends on the last compaction, and that was among the missing writes.
			if _, err = d.client.Compact(ctx, expected.CompactRevision); err == nil {
				found, err = hashKV(ctx, m, revision)
			}
		}
		if err != nil {
			return 0, err
		}
		if found.Hash != expected.Hash || found.CompactRevision != expected.CompactRevision {
			return 0, fmt.Errorf("at revision %d the lost cluster has {%v} and the restored %s has {%v}", revision, expected, m.Name, found)
		}
	}
	return expected.Hash, nil
}

// lostHash starts a quorum of the lost members once more, without backup, and then deletes their data.
func (d *disaster) lostHash(ctx context.Context, revision int64) (*pb.HashKVResponse, error) {
	lost := &launch.Cluster{Side: d.server}
	for _, m := range d.cluster.Members {
		lost.Add(m.Identity).DataDir += "-lost"
		defer os.RemoveAll(m.DataDir + "-lost")
	}
	quorum := &launch.Cluster{Side: lost.Side, Members: lost.Members[:2]}
	for _, m := range quorum.Members {
		if err := m.Start(); err != nil {
			return nil, err
		}
		defer m.Kill()
	}
	if err := quorum.AwaitReady(time.Minute); err != nil {
		return nil, err
	}
	return hashKV(ctx, quorum.Members[0], revision)
}

// hashKV waits until the member has applied all that is committed.
func hashKV(ctx context.Context, m *launch.Member, revision int64) (*pb.HashKVResponse, error) {
	conn, err := m.Dial()
	if err != nil {
		return nil, err
	}
	defer conn.Close()
	if _, err := pb.NewKVClient(conn).Range(ctx, &pb.RangeRequest{Key: []byte("any")}); err != nil {
		return nil, err
	}
	return pb.NewMaintenanceClient(conn).HashKV(ctx, &pb.HashKVRequest{Revision: revision})
}

// awaitBackup waits until the uploading member reports that a state from after this call can be restored.
func (d *disaster) awaitBackup() error {
	began := time.Now()
	return await("the backup catches up", func() bool {
		return slices.ContainsFunc(d.cluster.Members, func(m *launch.Member) bool {
			waited := min(time.Since(began), mostMissing)
			return metric(m, "etcdj_backup_uploader") == 1 && metric(m, "etcdj_backup_age_seconds") < waited.Seconds()
		})
	})
}

// backupAge is the lowest age that a member reports.
func (d *disaster) backupAge() time.Duration {
	age := math.Inf(1)
	for _, m := range d.cluster.Members {
		age = min(age, metric(m, "etcdj_backup_age_seconds"))
	}
	return time.Duration(age * float64(time.Second))
}

// metric returns a value without labels, or infinity if the member has none.
func metric(m *launch.Member, name string) float64 {
	client := http.Client{Timeout: 5 * time.Second}
	reply, err := client.Get(m.ClientURL + "/metrics")
	if err != nil {
		return math.Inf(1)
	}
	defer reply.Body.Close()
	body, _ := io.ReadAll(reply.Body)
	for line := range strings.Lines(string(body)) {
		if text, ok := strings.CutPrefix(line, name+" "); ok {
			if value, err := strconv.ParseFloat(strings.TrimSpace(text), 64); err == nil {
				return value
			}
		}
	}
	return math.Inf(1)
}

func await(what string, holds func() bool) error {
	for deadline := time.Now().Add(2 * time.Minute); !holds(); time.Sleep(300 * time.Millisecond) {
		if time.Now().After(deadline) {
			return fmt.Errorf("not within 2 minutes: %s", what)
		}
	}
	return nil
}
