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
import java.time.InstantSource;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Lets the storage ask the backup for its revisions when it recovers the quorum.
record JoiningWithBackup(MemberStorage.Joining peers, BackupConfig backup)
    implements MemberStorage.Joining {
  private static final Logger LOG = LoggerFactory.getLogger(JoiningWithBackup.class);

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
        LOG.atWarn().addKeyValue("error", e.getMessage()).log("cannot read the backup's revisions");
        return peers.revisions().above(known);
      }
    };
  }
}
