package dev.etcdj.server.member;

import dev.etcdj.core.node.StateMachine;
import dev.etcdj.server.backup.ContinuousBackup;
import dev.etcdj.server.backup.archive.Backup;
import dev.etcdj.server.durable.MemberLog;
import dev.etcdj.server.observability.metrics.BackupMetrics;
import dev.etcdj.server.observability.metrics.Metrics;
import java.security.SecureRandom;
import java.time.InstantSource;

/// Wires the continuous backup to a member's log, store and metrics.
final class BackupWiring {
  private BackupWiring() {}

  /// Call it before any agent runs.
  ///
  /// @param objects from [ContinuousBackup#open]
  static ContinuousBackup attach(
      MemberContext context, Backup objects, NodeWiring parts, MemberLog log, Metrics metrics) {
    StateMachine machine = parts.core.machine();
    ContinuousBackup backup =
        ContinuousBackup.attach(
            context.config(),
            objects,
            new ContinuousBackup.Host(
                parts.core.raft(),
                machine.state(),
                machine.applier(),
                machine.applyLoop(),
                machine.reads(),
                machine.timers(),
                log,
                parts.snapshots::open,
                parts.core.fence()),
            context.memory().backupBytes(),
            new ContinuousBackup.Seams(
                System::nanoTime, InstantSource.system(), new SecureRandom()::nextLong));
    metrics.add(BackupMetrics.of(backup));
    return backup;
  }
}
