package dev.etcdj.server.member;

import dev.etcdj.mvcc.backend.BackendOptions;
import dev.etcdj.server.backup.archive.Backup;
import dev.etcdj.server.backup.archive.TimelineClaim;
import dev.etcdj.server.cluster.memory.MemoryBudget;
import dev.etcdj.server.cluster.memory.MemoryShare;
import dev.etcdj.server.config.ServerConfig;
import dev.etcdj.server.durable.DataDir;
import dev.etcdj.server.durable.MemberLog;
import dev.etcdj.server.durable.MemberStorage;
import dev.etcdj.server.durable.StartException;
import dev.etcdj.server.member.replica.StateMachine;
import java.io.IOException;

/// Opens a member's storage with another opener, and then adds the backup to the member's parts.
final class BackupStart implements RunningMember.StorageOpener {
  private final ServerConfig config;
  private final RunningMember.StorageOpener storage;
  private final Backup backup;
  private final Deferred<MemberLog> log = new Deferred<>();
  private TimelineClaim claim = TimelineClaim.NONE;

  /// @throws StartException if the backup's settings cannot be used; nothing was opened then
  BackupStart(ServerConfig config, RunningMember.StorageOpener storage) throws StartException {
    this.config = config;
    this.storage = storage;
    try {
      this.backup = Backup.open(config.backup());
    } catch (IOException e) {
      throw new StartException(String.valueOf(e.getMessage()), e);
    }
  }

  @Override
  public MemberStorage open(
      ServerConfig settings, BackendOptions options, long logBytes, MemberStorage.Joining cluster)
      throws StartException {
    MemberStorage opened = storage.open(settings, options, logBytes, cluster);
    try {
      // Not sooner: auto-join may restore the data directory while it opens it.
      claim = TimelineClaim.read(DataDir.of(config.storage()));
    } catch (IOException e) {
      opened.log().wal().close();
      opened.backend().close();
      throw new StartException("cannot read the data directory's backup file: " + e, e);
    }
    log.set(opened.log());
    return opened;
  }

  /// Call it before any agent of `parts` runs.
  ContinuousBackup attach(MemberParts parts, MemoryBudget memory) {
    StateMachine machine = parts.replica.machine();
    ContinuousBackup running =
        new ContinuousBackup(
            config,
            backup,
            claim,
            new MemberBackupSource(
                config, parts.replica.raft(), machine, parts.context.snapshots()),
            memory.bytes(MemoryShare.RAFT_LOG));
    running.follow(log.get(), machine.applyLoop());
    parts.metrics.add(running.metrics());
    return running;
  }
}
