package dev.etcdj.server.durable.snapshot;

import dev.etcdj.core.statemachine.apply.SnapshotInstaller;
import dev.etcdj.core.statemachine.state.ReplicatedState;
import dev.etcdj.mvcc.KvStore;
import dev.etcdj.mvcc.watch.WatchHub;
import dev.etcdj.raft.log.Snapshot;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Puts a leader's snapshot in force, in etcd's order (RAFT-155): leases, alarms and members, the
/// keys, then the watchers.
public record StoreInstaller(SnapshotInstall replacement, ReplicatedState state, WatchHub watches)
    implements SnapshotInstaller {
  private static final Logger LOG = LoggerFactory.getLogger(StoreInstaller.class);

  @Override
  public boolean install(Snapshot snapshot) {
    LOG.atInfo()
        .addKeyValue("incoming-leader-snapshot-index", snapshot.index())
        .addKeyValue("incoming-leader-snapshot-term", snapshot.term())
        .log("applying snapshot");
    try {
      watches.replaceStore(() -> replace(snapshot));
    } catch (SnapshotInstall.CutOff ending) {
      LOG.atInfo()
          .addKeyValue("incoming-leader-snapshot-index", snapshot.index())
          .log("the member ends while a snapshot is applied; its next start applies it");
      return false;
    }
    LOG.atInfo()
        .addKeyValue("incoming-leader-snapshot-index", snapshot.index())
        .addKeyValue("revision", state.kv().revision())
        .log("applied snapshot");
    return true;
  }

  private KvStore replace(Snapshot snapshot) {
    state.kv().close();
    replacement.install(snapshot.index(), snapshot.term());
    state.kv().discardIndex();
    return state.load();
  }
}
