package limits

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"time"

	"dev.etcdj/testing/kit/launch"
	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

// recover makes the two other readers of the log read what the checks have written.
func (r *run) recover(after string) {
	r.check("the backup is restored after "+after, "restore after "+after, r.restore)
	r.check("the members restart after "+after, "restart after "+after, func() error {
		revision, before, err := r.hash(r.conns[0], 0)
		r.Kill()
		if err = errors.Join(err, r.startExited()); err != nil {
			return err
		}
		for _, conn := range r.conns {
			err = errors.Join(err, r.hasHash(conn, revision, before))
		}
		return err
	})
}

// restore starts one more member from the backup, and compares it with the cluster.
func (r *run) restore() error {
	conn := r.conn(leader)
	if _, err := ask(r.cluster, pb.NewKVClient(conn).Put, &pb.PutRequest{Key: []byte("restored")}); err != nil {
		return err
	}
	revision, expected, err := r.hash(conn, 0)
	if err != nil {
		return err
	}
	port := r.BasePort + 2*len(r.Members)
	restored := &launch.Cluster{Side: r.Side}
	m := restored.Add(launch.Identity{Name: "restored", DataDir: filepath.Join(r.Options.Dir, "restored"),
		ClientURL: fmt.Sprint("http://127.0.0.1:", port), PeerURL: fmt.Sprint("http://127.0.0.1:", port+1)})
	m.Flags = []string{"--backup-url="}
	defer os.RemoveAll(m.DataDir)
	if err := r.awaitBackup(); err != nil {
		return err
	}
	// The comparison needs the history, which a bump would compact.
	out, err := exec.Command(r.Utl, slices.Concat([]string{"backup", "restore", "--copy", "--bump-revision=0", backupFlag(r.Options.Dir)},
		m.Identity.Flags(restored.Identities()))...).CombinedOutput()
	if err != nil {
		return fmt.Errorf("%w: %s", err, out)
	}
	if err := m.Start(); err != nil {
		return err
	}
	defer m.Kill()
	if err := restored.AwaitReady(patience); err != nil {
		return err
	}
	if conn, err = m.Dial(); err != nil {
		return err
	}
	defer conn.Close()
	return r.hasHash(conn, revision, expected)
}

// awaitBackup waits until the uploading member reports that a state from after this call can be restored.
func (r *run) awaitBackup() error {
	began := time.Now()
	return r.retry(func(context.Context) error {
		for _, m := range r.Members {
			waited := time.Since(began)
			uploads, _ := launch.SumMetrics(m.ClientURL, "etcdj_backup_uploader ")
			// The age is rounded down.
			if age, err := launch.SumMetrics(m.ClientURL, "etcdj_backup_age_seconds "); err == nil && uploads == 1 && age < uint64(waited.Seconds()) {
				return nil
			}
		}
		return status.Error(codes.Unavailable, "the backup does not catch up")
	})
}

// hash waits until the member has applied all that is committed. Revision 0 is the latest.
func (r *run) hash(conn *grpc.ClientConn, revision int64) (at int64, hash uint32, err error) {
	if _, err := ask(r.cluster, pb.NewKVClient(conn).Range, &pb.RangeRequest{Key: []byte("any")}); err != nil {
		return 0, 0, err
	}
	response, err := ask(r.cluster, pb.NewMaintenanceClient(conn).HashKV, &pb.HashKVRequest{Revision: revision})
	return response.GetHashRevision(), response.GetHash(), err
}

func (r *run) hasHash(conn *grpc.ClientConn, revision int64, expected uint32) error {
	_, found, err := r.hash(conn, revision)
	if err == nil && found != expected {
		return fmt.Errorf("%s has the hash %d at revision %d, and not %d", conn.Target(), found, revision, expected)
	}
	return err
}

var fatalLine = regexp.MustCompile(`.*(OutOfMemory|"fatal"|has failed).*`)

// lastWords returns the line of the log that says why the process has exited.
func lastWords(p *launch.Process) string {
	text, _ := os.ReadFile(p.Log)
	if lines := fatalLine.FindAll(text, -1); len(lines) > 0 {
		return fmt.Sprintf("%.400s", lines[len(lines)-1])
	}
	return p.LogTail()
}
