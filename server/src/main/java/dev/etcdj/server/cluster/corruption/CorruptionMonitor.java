package dev.etcdj.server.cluster.corruption;

import dev.etcdj.core.consensus.propose.Timers;
import dev.etcdj.core.consensus.raftnode.RaftHandle;
import dev.etcdj.core.consensus.read.LinearizableReads;
import dev.etcdj.mvcc.KvStore;
import dev.etcdj.proto.check.StorageException;
import dev.etcdj.proto.status.EtcdException;
import dev.etcdj.server.config.CorruptionConfig;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Has the leader compare the members' stores now and then. A check that takes longer than the
/// pause before the next one makes that one drop out.
public final class CorruptionMonitor {
  private static final Logger LOG = LoggerFactory.getLogger(CorruptionMonitor.class);

  private final RaftHandle raft;
  private final Executor executor;
  private final PeriodicCheck periodic;
  private final CompactionHashCheck compactions;

  /// @param store asked for at each use: a leader's snapshot replaces it
  /// @param executor runs a check, which blocks
  public CorruptionMonitor(
      RaftHandle raft,
      ReplicaAlarm alarm,
      LinearizableReads reads,
      Supplier<KvStore> store,
      PeerHashes peers,
      Executor executor) {
    this.raft = raft;
    this.executor = executor;
    long self = raft.view().self();
    this.periodic = new PeriodicCheck(self, store, peers, reads, alarm);
    this.compactions = new CompactionHashCheck(self, store, peers, alarm);
  }

  /// Checks from now on, as often as the settings say.
  public void start(CorruptionConfig config, Timers timers) {
    if (config.periodNanos() > 0) {
      LOG.atInfo()
          .addKeyValue("interval", config.periodNanos() / 1_000_000 + "ms")
          .log("enabled corruption checking");
      timers.every(config.periodNanos(), once(periodic::run));
    }
    if (config.compactionHashes()) {
      timers.every(config.compactionHashesPeriodNanos(), once(compactions::run));
    }
  }

  /// Starts `check` on a leader, unless the one before it still runs. The two kinds do not wait for
  /// each other: with equal pauses one of them would never have its turn.
  private Runnable once(Runnable check) {
    AtomicBoolean checking = new AtomicBoolean();
    return () -> {
      if (raft.view().isLeader() && checking.compareAndSet(false, true)) {
        start(check, checking);
      }
    };
  }

  private void start(Runnable check, AtomicBoolean checking) {
    executor.execute(
        () -> {
          try {
            check.run();
          } catch (EtcdException | StorageException e) {
            LOG.atWarn().addKeyValue("error", e.getMessage()).log("failed to check hash KV");
          } finally {
            checking.set(false);
          }
        });
  }
}
