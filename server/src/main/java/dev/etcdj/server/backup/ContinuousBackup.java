package dev.etcdj.server.backup;

import dev.etcdj.core.consensus.propose.Timers;
import dev.etcdj.core.consensus.raftnode.RaftHandle;
import dev.etcdj.core.consensus.read.LinearizableReads;
import dev.etcdj.core.snapshot.SnapshotSource;
import dev.etcdj.core.statemachine.apply.Applier;
import dev.etcdj.core.statemachine.apply.ApplyLoop;
import dev.etcdj.core.statemachine.state.ReplicatedState;
import dev.etcdj.raft.log.Entry;
import dev.etcdj.server.backup.archive.Backup;
import dev.etcdj.server.backup.archive.ClaimFiles;
import dev.etcdj.server.backup.upload.BackupSource;
import dev.etcdj.server.backup.upload.BackupUploader;
import dev.etcdj.server.backup.upload.TakeOverCheck;
import dev.etcdj.server.config.ServerConfig;
import dev.etcdj.server.durable.DataDir;
import dev.etcdj.server.durable.Fence;
import dev.etcdj.server.durable.MemberLog;
import dev.etcdj.server.durable.StartException;
import java.io.IOException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Runs a member's [BackupUploader] on the thread `backup`. Nothing else in the member waits for
/// that thread, except [#close] for a limited time.
public final class ContinuousBackup implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(ContinuousBackup.class);
  private static final long INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(1);

  /// How soon the thread notices that the member has become the leader, or that the buffer fills.
  private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

  private static final Duration FLUSH_DEADLINE = Duration.ofSeconds(3);
  private static final long RETRY_NANOS = TimeUnit.MILLISECONDS.toNanos(500);
  private static final long MIN_RECOVERED_BYTES = 8 << 20;

  private final Backup backup;
  private final BackupSource member;
  private final LongSupplier nanoClock;
  private final BackupUploader uploader;
  private final Thread thread = Thread.ofPlatform().daemon().name("backup").unstarted(this::run);
  private final ExecutorService tasks =
      Executors.newThreadPerTaskExecutor(
          Thread.ofPlatform().daemon().name("backup-task").factory());

  /// Set by [#close], read by the thread.
  private volatile boolean isClosing;

  /// Completes when the first look at the backup has found no take-over. Set before [#start].
  private CompletableFuture<Void> checked = CompletableFuture.completedFuture(null);

  /// The parts of the member that is backed up.
  ///
  /// @param snapshots opens a snapshot of the applied state
  public record Host(
      RaftHandle raft,
      ReplicatedState state,
      Applier applier,
      ApplyLoop applyLoop,
      LinearizableReads reads,
      Timers timers,
      MemberLog log,
      Supplier<CompletableFuture<SnapshotSource>> snapshots,
      Fence fence) {}

  /// @param nanoClock the real monotonic clock, by which the thread sleeps
  /// @param random draws the IDs of timelines
  public record Seams(LongSupplier nanoClock, InstantSource wallClock, LongSupplier random) {}

  /// Checks the settings, but does not contact the object store.
  public static Backup open(ServerConfig config) throws StartException {
    try {
      return Backup.open(config.backup());
    } catch (IOException e) {
      throw new StartException(String.valueOf(e.getMessage()), e);
    }
  }

  /// Connects the backup to a member. Call it before any agent of the member runs.
  ///
  /// @param backup from [#open]
  /// @param memoryBytes limit of the buffered entries and of all copies that uploads make
  public static ContinuousBackup attach(
      ServerConfig config, Backup backup, Host host, long memoryBytes, Seams seams) {
    ClaimFiles files =
        new ClaimFiles(DataDir.of(config.storage()), Objects.requireNonNull(config.backup().url()));
    try {
      if (files.hasUsedUrl()) {
        backup.expectObjects();
      }
    } catch (IOException _) {
      // The uploader reads the same files, and reports it.
    }
    BackupSource member = new MemberBackupSource(config, host, files, seams.wallClock());
    ContinuousBackup running = new ContinuousBackup(config, backup, member, memoryBytes, seams);
    running.checked = running.uploader.obeyTakeOvers(host.fence());
    long storeBytes = host.state().backend().sizeInUseBytes();
    follow(running.uploader, host.log(), storeBytes, host.applyLoop(), member::revision);
    var _ = host.timers().every(BackupUploader.TICK_NANOS, running.uploader::tick);
    return running;
  }

  ContinuousBackup(
      ServerConfig config, Backup backup, BackupSource member, long memoryBytes, Seams seams) {
    this.backup = backup;
    this.member = member;
    this.nanoClock = seams.nanoClock();
    this.uploader =
        new BackupUploader(
            backup,
            member,
            memoryBytes,
            config.backup().retentionNanos(),
            new BackupUploader.Seams(nanoClock, seams.wallClock(), seams.random(), tasks));
  }

  /// Gives `uploader` the newest entries that the store has applied, and from now on those that are
  /// applied. The larger the store, the more of them are worth reading to save a new snapshot.
  public static void follow(
      BackupUploader uploader,
      MemberLog log,
      long storeBytes,
      ApplyLoop applyLoop,
      LongSupplier revision) {
    long wanted = Math.max(MIN_RECOVERED_BYTES, storeBytes / 8);
    for (Entry entry : log.readApplied(Math.min(wanted, uploader.maxBufferedBytes()))) {
      uploader.recovered(entry, entry.index() == log.applied() ? revision.getAsLong() : 0);
    }
    applyLoop.onEntry(entry -> uploader.applied(entry, revision.getAsLong()));
  }

  public BackupUploader uploader() {
    return uploader;
  }

  public long uploadedBytes() {
    return backup.uploadedBytes();
  }

  /// @return completes when the member may serve clients: the backup does not say that its cluster
  ///     was replaced, or has not responded in time
  public CompletableFuture<Void> start() {
    thread.start();
    return checked.completeOnTimeout(null, TakeOverCheck.START_WAIT_NANOS, TimeUnit.NANOSECONDS);
  }

  private void run() {
    while (!isClosing) {
      long began = nanoClock.getAsLong();
      boolean wasLeader = member.view().isLeader();
      try {
        if (!uploader.step(false)) {
          pause(began + INTERVAL_NANOS, wasLeader, true);
        }
      } catch (IOException | RuntimeException | LinkageError _) {
        // The uploader has logged it.
        pause(nanoClock.getAsLong() + RETRY_NANOS, wasLeader, false);
      }
    }
    flush();
  }

  private void pause(long untilNanos, boolean wasLeader, boolean mayHurry) {
    while (!isClosing && untilNanos - nanoClock.getAsLong() > 0) {
      LockSupport.parkNanos(Math.min(POLL_NANOS, untilNanos - nanoClock.getAsLong()));
      if ((mayHurry && uploader.isUrgent()) || (!wasLeader && member.view().isLeader())) {
        return;
      }
    }
  }

  /// Every member uploads what it has, because all of them may be stopping.
  private void flush() {
    try {
      while (uploader.step(true) && !Thread.currentThread().isInterrupted()) {
        // The next object follows.
      }
      while (uploader.isUploadingSnapshot() && !Thread.currentThread().isInterrupted()) {
        LockSupport.parkNanos(POLL_NANOS);
      }
    } catch (IOException | RuntimeException | LinkageError e) {
      LOG.atWarn().addKeyValue("error", e.toString()).log("failed to upload the last entries");
    } finally {
      backup.close();
    }
  }

  /// Uploads the last entries, and gives up at the deadline. Call it while the agents still run.
  /// A thread that waits for the store then sends no further request, and ends with that one.
  @Override
  public void close() {
    close(FLUSH_DEADLINE);
  }

  void close(Duration deadline) {
    isClosing = true;
    LockSupport.unpark(thread);
    try {
      if (thread.isAlive() && !thread.join(deadline)) {
        LOG.warn("stopping before the last upload to the backup has finished");
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    backup.abort();
    thread.interrupt();
    var _ = tasks.shutdownNow();
  }
}
