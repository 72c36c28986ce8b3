package dev.etcdj.server.member;

import dev.etcdj.mvcc.backend.ZstdLibrary;
import dev.etcdj.server.backup.archive.Backup;
import dev.etcdj.server.backup.archive.BackupRevisions;
import dev.etcdj.server.config.ServerConfig;
import dev.etcdj.server.durable.InitialCluster;
import dev.etcdj.server.durable.MemberStorage;
import dev.etcdj.server.durable.RunningCluster;
import dev.etcdj.server.durable.SecondClusterCheck;
import dev.etcdj.server.durable.StartException;
import dev.etcdj.server.member.RunningMember.StorageOpener;
import java.io.IOException;
import java.time.InstantSource;
import java.util.Objects;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Lets the storage ask the backup before it bootstraps, and when it recovers the quorum.
record JoiningWithBackup(MemberStorage.Joining peers, ServerConfig config)
    implements MemberStorage.Joining {
  private static final Logger LOG = LoggerFactory.getLogger(JoiningWithBackup.class);
  private static final long CHECK_SECONDS = 30;

  static StorageOpener around(StorageOpener storage) {
    return (config, options, logBytes, peers) ->
        storage.open(
            config,
            options,
            logBytes,
            config.backup().enabled() ? new JoiningWithBackup(peers, config) : peers);
  }

  @Override
  public InitialCluster join(ServerConfig joining) throws StartException {
    return peers.join(joining);
  }

  @Override
  public InitialCluster listed(ServerConfig settings) throws StartException {
    return peers.listed(settings);
  }

  @Override
  public void requireNew(InitialCluster cluster) throws StartException {
    peers.requireNew(cluster);
    try {
      requireEmptyBackup();
    } catch (StartException refusal) {
      // The backup may be that of this very cluster, which a majority has begun without the member.
      if (cluster.members().stream()
          .filter(member -> member.id() != cluster.self())
          .noneMatch(member -> running().term(member, cluster.clusterId()).isPresent())) {
        throw refusal;
      }
    }
  }

  /// A backup that cannot be read may have writes.
  private void requireEmptyBackup() throws StartException {
    FutureTask<Boolean> read =
        new FutureTask<>(
            () -> {
              ZstdLibrary.load(config.storage().dataDir());
              try (Backup objects = Backup.open(config.backup())) {
                return BackupRevisions.hasWrites(objects);
              }
            });
    Thread.ofPlatform().daemon().name("backup-bootstrap-check").start(read);
    try {
      if (read.get(CHECK_SECONDS, TimeUnit.SECONDS)) {
        throw SecondClusterCheck.besideBackup();
      }
    } catch (ExecutionException e) {
      throw unreadable(Objects.requireNonNull(e.getCause()).getMessage(), e);
    } catch (TimeoutException e) {
      throw unreadable("no response within " + CHECK_SECONDS + " s", e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw unreadable("the start was interrupted", e);
    } finally {
      read.cancel(true);
    }
  }

  private static StartException unreadable(@Nullable String reason, Exception cause) {
    return new StartException(
        "this member has no data, and cannot read whether its backup has any: %s; correct that, and start it again"
            .formatted(reason),
        cause);
  }

  @Override
  public RunningCluster running() {
    return peers.running();
  }

  @Override
  public MemberStorage.Revisions revisions() {
    return (known, clusterId) -> {
      try (Backup objects = Backup.open(config.backup())) {
        // A share that is not mounted must not pass for an empty backup.
        objects.expectObjects();
        return BackupRevisions.raise(objects, known, clusterId, InstantSource.system());
      } catch (IOException e) {
        LOG.atWarn().addKeyValue("error", e.getMessage()).log("cannot read the backup's revisions");
        return peers.revisions().above(known, clusterId);
      }
    };
  }
}
