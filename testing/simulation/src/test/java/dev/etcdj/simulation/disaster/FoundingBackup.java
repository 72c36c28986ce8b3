package dev.etcdj.simulation.disaster;

import dev.etcdj.server.autojoin.JoinBackup;
import dev.etcdj.server.backup.archive.Backup;
import dev.etcdj.server.backup.archive.BackupRevisions;
import dev.etcdj.server.backup.archive.FoundingRestore;
import dev.etcdj.server.backup.archive.TakeOver;
import dev.etcdj.server.backup.archive.TimelineClaim;
import dev.etcdj.server.backup.archive.UnreachableTargetException;
import dev.etcdj.server.config.ServerConfig;
import dev.etcdj.server.durable.InitialCluster;
import dev.etcdj.server.durable.StartException;
import java.io.IOException;

/// The backup as auto-join uses it, with a restore in memory.
record FoundingBackup(PodProcess process, Share share) implements JoinBackup {
  @Override
  public void restore(ServerConfig founding) throws IOException, StartException {
    Pod pod = process.pod;
    Backup backup = share.open(process);
    boolean hadSnapshot = share.hasSnapshot();
    FoundingRestore.Plan plan = FoundingRestore.plan(backup, pod.clock.millis()).orElse(null);
    if (plan == null) {
      pod.world.backupChecks.foundEmpty(share, hadSnapshot);
      return;
    }
    MemoryRestore restore;
    try {
      restore = new MemoryRestore(pod.world, backup, plan.target());
    } catch (UnreachableTargetException e) {
      throw new IOException(e.getMessage() + "; run `etcdutl-j backup restore --revision`", e);
    }
    InitialCluster cluster = InitialCluster.of(founding);
    pod.world.fences.tookOver(plan.newRevision());
    TimelineClaim claim = TakeOver.record(backup, plan.newRevision(), cluster.clusterId());
    restore.install(pod, cluster, plan.newRevision(), claim);
    pod.world.checks.restored(pod, "restores by the founder", restore);
  }

  @Override
  public long newestRevision() throws IOException {
    return BackupRevisions.newestOwn(share.open(process), process.data.claims);
  }
}
