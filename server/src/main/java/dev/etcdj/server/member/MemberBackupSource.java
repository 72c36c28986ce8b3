package dev.etcdj.server.member;

import dev.etcdj.proto.etcdserverpb.AlarmType;
import dev.etcdj.server.backup.archive.TimelineClaim;
import dev.etcdj.server.backup.upload.BackupSource;
import dev.etcdj.server.cluster.raftnode.RaftHandle;
import dev.etcdj.server.cluster.raftnode.RaftView;
import dev.etcdj.server.config.ServerConfig;
import dev.etcdj.server.durable.DataDir;
import dev.etcdj.server.durable.snapshot.SnapshotSource;
import dev.etcdj.server.member.replica.StateMachine;
import dev.etcdj.server.statemachine.state.LeaseStore;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.function.Supplier;

/// Gives the backup what it needs from a running member.
record MemberBackupSource(
    ServerConfig config,
    RaftHandle raft,
    StateMachine machine,
    Supplier<CompletableFuture<SnapshotSource>> snapshots)
    implements BackupSource {

  @Override
  public RaftView view() {
    return raft.view();
  }

  @Override
  public long revision() {
    return machine.state().revision();
  }

  @Override
  public boolean isCorrupt() {
    return machine.state().alarms().isActive(machine.membership().self(), AlarmType.CORRUPT);
  }

  @Override
  public boolean endsBefore(long index) {
    try {
      machine.reads().ready().get();
    } catch (ExecutionException noQuorum) {
      return false;
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return false;
    }
    return machine.applier().appliedIndex() < index;
  }

  @Override
  public long storeBytes() {
    return machine.state().backend().sizeInUseBytes();
  }

  @Override
  public long minLeaseSeconds() {
    return LeaseStore.minTtlSeconds(config.timing().electionMillis());
  }

  /// The apply loop runs a boundary task that another one adds before it applies the next entry, so
  /// the revision is the snapshot's.
  @Override
  public Taken snapshot() throws IOException {
    CompletableFuture<Taken> taken =
        machine
            .applyLoop()
            .atBoundary(
                _ -> {
                  long revision = revision();
                  long nowMillis = System.currentTimeMillis();
                  return snapshots
                      .get()
                      .thenApply(source -> new Taken(source, revision, nowMillis));
                })
            .thenCompose(opened -> opened);
    try {
      return taken.get();
    } catch (InterruptedException e) {
      var _ = taken.thenAccept(late -> late.source().close());
      Thread.currentThread().interrupt();
      throw new InterruptedIOException("the member has stopped");
    } catch (ExecutionException e) {
      throw new IOException("cannot take a snapshot: " + e.getCause(), e);
    }
  }

  @Override
  public void save(TimelineClaim claim) throws IOException {
    if (Thread.currentThread().isInterrupted()) {
      // The data directory may have another owner by now.
      throw new InterruptedIOException("the member has stopped");
    }
    claim.write(DataDir.of(config.storage()));
  }
}
