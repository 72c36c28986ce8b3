package dev.etcdj.server.backup;

import dev.etcdj.core.consensus.raftnode.RaftView;
import dev.etcdj.core.membership.Membership;
import dev.etcdj.core.statemachine.state.LeaseStore;
import dev.etcdj.proto.etcdserverpb.AlarmType;
import dev.etcdj.server.backup.ContinuousBackup.Host;
import dev.etcdj.server.backup.archive.ClaimFiles;
import dev.etcdj.server.backup.archive.StateHash;
import dev.etcdj.server.backup.archive.TimelineClaim;
import dev.etcdj.server.backup.upload.BackupSource;
import dev.etcdj.server.config.ServerConfig;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.time.InstantSource;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;

/// Gives the backup what it needs from a running member.
record MemberBackupSource(ServerConfig config, Host host, ClaimFiles files, InstantSource wallClock)
    implements BackupSource {

  @Override
  public RaftView view() {
    return host.raft().view();
  }

  @Override
  public long revision() {
    return host.state().revision();
  }

  @Override
  public long clusterId() {
    return host.state().membership().clusterId();
  }

  @Override
  public boolean knows(long memberId) {
    Membership members = host.state().membership();
    return members.member(memberId) != null || members.isRemoved(memberId);
  }

  @Override
  public boolean isCorrupt() {
    return host.state().alarms().isActive(host.state().membership().self(), AlarmType.CORRUPT);
  }

  @Override
  public boolean endsBefore(long index) {
    try {
      catchUp().get();
    } catch (ExecutionException noQuorum) {
      return false;
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return false;
    }
    return host.applier().appliedIndex() < index;
  }

  @Override
  public CompletableFuture<?> catchUp() {
    return host.reads().ready();
  }

  @Override
  public StateHash hash() {
    return StateHash.of(host.state().kv().hash(0));
  }

  @Override
  public long storeBytes() {
    return host.state().backend().sizeInUseBytes();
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
        host.applyLoop()
            .runBetweenEntries(
                _ -> {
                  long revision = revision();
                  long nowMillis = wallClock.millis();
                  return host.snapshots()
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
  public List<TimelineClaim> claims() throws IOException {
    return files.read();
  }

  @Override
  public void save(List<TimelineClaim> claims) throws IOException {
    if (Thread.currentThread().isInterrupted()) {
      // The data directory may have another owner by now.
      throw new InterruptedIOException("the member has stopped");
    }
    files.write(claims);
  }
}
