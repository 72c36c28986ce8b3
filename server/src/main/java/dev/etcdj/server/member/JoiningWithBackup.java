package dev.etcdj.server.member;

import dev.etcdj.server.backup.archive.Backup;
import dev.etcdj.server.backup.archive.BackupRevisions;
import dev.etcdj.server.config.BackupConfig;
import dev.etcdj.server.config.ServerConfig;
import dev.etcdj.server.durable.InitialCluster;
import dev.etcdj.server.durable.MemberStorage;
import dev.etcdj.server.durable.RunningCluster;
import dev.etcdj.server.durable.StartException;
import dev.etcdj.server.member.RunningMember.StorageOpener;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.InstantSource;

/// Lets the storage ask the backup for its revisions when it recovers the quorum.
record JoiningWithBackup(MemberStorage.Joining peers, BackupConfig backup)
    implements MemberStorage.Joining {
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
  public void requireNew(InitialCluster cluster) throws StartException {
    peers.requireNew(cluster);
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
        throw new UncheckedIOException(e);
      }
    };
  }
}
