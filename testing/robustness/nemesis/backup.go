package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"time"
)

// restoredName is the name of the member that is restored from the backup.
const restoredName = "restored"

// awaitBackup returns when the backup has everything that was written before the call. Real etcd has no
// continuous backup, so a cluster with etcd gets a snapshot.
func (c *cluster) awaitBackup() error {
	if !c.isOurs() {
		return eventually("save a snapshot", c.saveSnapshot)
	}
	since, turn := time.Now(), 0
	return eventually("see a healthy backup of the last write", func(ctx context.Context) error {
		turn++
		m := c.members[turn%len(c.members)]
		elapsed := time.Since(since).Seconds()
		page, err := m.get(ctx, "/metrics")
		if err != nil {
			return err
		}
		healthy, healthErr := metric(page, "etcdj_backup_healthy")
		age, ageErr := metric(page, "etcdj_backup_age_seconds")
		if healthy != 1 || age >= elapsed {
			return errors.Join(healthErr, ageErr, fmt.Errorf("%s reports health %v and an age of %.1f s", m.name, healthy, age))
		}
		return ageErr
	})
}

func (c *cluster) snapshotFile() string { return filepath.Join(c.options.folder, "snapshot.db") }

func (c *cluster) saveSnapshot(ctx context.Context) error {
	snapshot, err := c.members[0].client.SnapshotWithVersion(ctx)
	if err != nil {
		return err
	}
	defer snapshot.Snapshot.Close()
	content, err := io.ReadAll(snapshot.Snapshot)
	if err != nil {
		return err
	}
	return os.WriteFile(c.snapshotFile(), content, 0o600)
}

// restore starts a cluster of one member from the newest state of the backup, with its history.
func (c *cluster) restore() (*member, error) {
	m, err := c.newMember(restoredName, len(c.members)+1)
	if err != nil {
		return nil, err
	}
	arguments := []string{"snapshot", "restore", c.snapshotFile()}
	if c.isOurs() {
		arguments = []string{"backup", "restore", "--copy", "--backup-url=" + c.backupURL(), "--bump-revision=0"}
	}
	output, err := runTool("", c.programs.Utility, append(arguments, m.identity().Flags(c.initialCluster(m))...)...)
	if err != nil {
		return nil, err
	}
	c.logf("the restore printed: %s", output)
	return m, m.start()
}

// checkRestoredHash compares the restored member with the hash that the cluster had.
func checkRestoredHash(restored *member, want storeHash) error {
	var got storeHash
	if err := eventually("get the hash of the restored member", func(ctx context.Context) (err error) {
		got, err = restored.hashAt(ctx, want.revision)
		return err
	}); err != nil {
		return err
	}
	if got != want {
		return fmt.Errorf("the restored member has %v, the cluster had %v", got, want)
	}
	return nil
}
