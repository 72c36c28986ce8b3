package dev.etcdj.server.member;

import dev.etcdj.raft.log.Entry;
import dev.etcdj.server.backup.archive.Backup;
import dev.etcdj.server.backup.archive.BackupEntry;
import dev.etcdj.server.backup.archive.TimelineClaim;
import dev.etcdj.server.backup.upload.BackupBuffer;
import dev.etcdj.server.backup.upload.BackupSnapshots;
import dev.etcdj.server.backup.upload.BackupSource;
import dev.etcdj.server.backup.upload.BackupUploader;
import dev.etcdj.server.config.ServerConfig;
import dev.etcdj.server.durable.MemberLog;
import dev.etcdj.server.member.metrics.BackupMetrics;
import dev.etcdj.server.statemachine.apply.ApplyLoop;
import java.io.IOException;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import java.util.concurrent.locks.LockSupport;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Runs a member's [BackupUploader] on the thread `backup`. Nothing else in the member waits for
/// that thread, except [#close] for a limited time.
final class ContinuousBackup implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(ContinuousBackup.class);
  private static final long INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(1);

  /// How soon the thread notices that the member has become the leader, or that the buffer fills.
  private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

  private static final long WARNING_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(30);
  private static final Duration FLUSH_DEADLINE = Duration.ofSeconds(3);

  private static final long RETRY_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

  private final Backup backup;
  private final BackupSource member;
  private final BackupBuffer buffer;
  private final BackupSnapshots snapshots;
  private final BackupUploader uploader;
  private final LongAdder failures = new LongAdder();
  private final Thread thread = Thread.ofPlatform().daemon().name("backup").unstarted(this::run);
  private final ExecutorService tasks =
      Executors.newThreadPerTaskExecutor(
          Thread.ofPlatform().daemon().name("backup-task").factory());

  /// Set by [#close], read by the thread.
  private volatile boolean isClosing;

  /// @param bufferBytes limit of the entries that wait for their upload
  ContinuousBackup(
      ServerConfig config,
      Backup backup,
      TimelineClaim claim,
      BackupSource member,
      long bufferBytes) {
    this.backup = backup;
    this.member = member;
    this.buffer = new BackupBuffer(bufferBytes);
    this.snapshots =
        new BackupSnapshots(
            backup,
            member,
            config.backup().retentionNanos(),
            buffer.partBytes(),
            tasks,
            System::nanoTime);
    this.uploader =
        new BackupUploader(
            backup,
            member,
            buffer,
            snapshots,
            claim,
            new BackupUploader.Seams(
                System::nanoTime, InstantSource.system(), new SecureRandom()::nextLong));
  }

  /// Buffers the entries that the WAL holds and the store has applied, and from now on those that
  /// are applied. Call it before any agent runs.
  void follow(MemberLog log, ApplyLoop applyLoop) {
    long first = log.memory().firstIndex();
    List<Entry> applied =
        first > log.applied()
            ? null
            : log.memory().entries(first, log.applied() + 1, Long.MAX_VALUE);
    for (Entry entry : applied == null ? List.<Entry>of() : applied) {
      add(entry, entry.index() == log.applied() ? member.revision() : 0);
    }
    applyLoop.onEntry(entry -> add(entry, member.revision()));
  }

  void add(Entry entry, long revision) {
    buffer.add(new BackupEntry(entry, revision, System.currentTimeMillis()));
  }

  BackupMetrics metrics() {
    return new BackupMetrics(
        uploader::ageSeconds,
        uploader::isUploader,
        uploader::isRefused,
        buffer::bytes,
        backup::uploadedBytes,
        () -> failures.sum() + snapshots.failures());
  }

  void start() {
    thread.start();
  }

  private void run() {
    long warnedNanos = System.nanoTime() - WARNING_INTERVAL_NANOS;
    while (!isClosing) {
      long began = System.nanoTime();
      boolean wasLeader = member.view().isLeader();
      try {
        if (!uploader.step(false)) {
          pause(began + INTERVAL_NANOS, wasLeader, true);
        }
      } catch (IOException | RuntimeException | LinkageError e) {
        failures.increment();
        if (began - warnedNanos >= WARNING_INTERVAL_NANOS) {
          warnedNanos = began;
          LOG.atWarn().addKeyValue("error", e.toString()).log("failed to update the backup");
        }
        pause(System.nanoTime() + RETRY_NANOS, wasLeader, false);
      }
    }
    flush();
  }

  private void pause(long untilNanos, boolean wasLeader, boolean mayHurry) {
    while (!isClosing && untilNanos - System.nanoTime() > 0) {
      LockSupport.parkNanos(Math.min(POLL_NANOS, untilNanos - System.nanoTime()));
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
      while (snapshots.isUploading() && !Thread.currentThread().isInterrupted()) {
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
