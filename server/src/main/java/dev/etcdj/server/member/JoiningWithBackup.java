package dev.etcdj.server.member;

import dev.etcdj.server.backup.archive.Backup;
import dev.etcdj.server.backup.archive.BackupRevisions;
import dev.etcdj.server.config.BackupConfig;
import dev.etcdj.server.config.ServerConfig;
import dev.etcdj.server.durable.InitialCluster;
import dev.etcdj.server.durable.MemberStorage;
import dev.etcdj.server.durable.RunningCluster;
import dev.etcdj.server.durable.SecondClusterCheck;
import dev.etcdj.server.durable.StartException;
import dev.etcdj.server.member.RunningMember.StorageOpener;
import java.io.IOException;
import java.time.InstantSource;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Lets the storage ask the backup for its revisions when it bootstraps, or recovers the quorum.
record JoiningWithBackup(MemberStorage.Joining peers, BackupConfig backup)
    implements MemberStorage.Joining {
  private static final Logger LOG = LoggerFactory.getLogger(JoiningWithBackup.class);
  private static final long CHECK_SECONDS = 5;

  static StorageOpener around(StorageOpener storage) {
    return (config, options, logBytes, peers) ->
        storage.open(
            config,
            options,
            logBytes,
            config.backup().enabled() ? new JoiningWithBackup(peers, config.backup()) : peers);
  }

  @Override
  public InitialCluster join(ServerConfig config) throws StartException {
    return peers.join(config);
  }

  @Override
  public InitialCluster listed(ServerConfig settings) throws StartException {
    return peers.listed(settings);
  }

  @Override
  public void requireNew(InitialCluster cluster) throws StartException {
    peers.requireNew(cluster);
    if (cluster.members().size() > 1 && wasRestored()) {
      throw SecondClusterCheck.besideRestore();
    }
  }

  /// The restored member may not run yet. A store that fails or hangs must not stop a new cluster.
  private boolean wasRestored() {
    FutureTask<Boolean> read =
        new FutureTask<>(
            () -> {
              try (Backup objects = Backup.open(backup)) {
                return BackupRevisions.awaitsRecoveredCluster(objects);
              }
            });
    Thread.ofPlatform().daemon().name("backup-bootstrap-check").start(read);
    try {
      return read.get(CHECK_SECONDS, TimeUnit.SECONDS);
    } catch (ExecutionException | TimeoutException e) {
      LOG.atWarn().addKeyValue("error", e.toString()).log("cannot read the backup's revisions");
      return false;
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return false;
    } finally {
      read.cancel(true);
    }
  }

  @Override
  public RunningCluster running() {
    return peers.running();
  }

  @Override
  public MemberStorage.Revisions revisions() {
    return known -> {
      try (Backup objects = Backup.open(backup)) {
        // A share that is not mounted must not pass for an empty backup.
        objects.expectObjects();
        return BackupRevisions.raise(objects, known, InstantSource.system());
      } catch (IOException e) {
        LOG.atWarn().addKeyValue("error", e.getMessage()).log("cannot read the backup's revisions");
        return peers.revisions().above(known);
      }
    };
  }
}
