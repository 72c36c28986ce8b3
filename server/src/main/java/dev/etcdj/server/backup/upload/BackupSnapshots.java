package dev.etcdj.server.backup.upload;

import dev.etcdj.server.backup.archive.Backup;
import dev.etcdj.server.backup.archive.BackupPoint;
import dev.etcdj.server.backup.archive.BackupRetention;
import dev.etcdj.server.backup.archive.LogHeader;
import dev.etcdj.server.backup.archive.PartUpload;
import dev.etcdj.server.backup.archive.SnapshotManifest;
import dev.etcdj.server.durable.snapshot.SnapshotSource;
import java.io.IOException;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Uploads a snapshot when the backup needs one, and deletes what has expired. Both run beside the
/// upload of the log, one of each at a time.
public final class BackupSnapshots {
  private static final Logger LOG = LoggerFactory.getLogger(BackupSnapshots.class);

  /// A replay of up to this size, or of the store's size, takes about as long as a snapshot.
  static final long MIN_REPLAY_BYTES = 256L << 20;

  /// Bounds the number of objects that a restore reads.
  private static final long MAX_AGE_MILLIS = TimeUnit.HOURS.toMillis(6);

  private static final long FIRST_RETRY_NANOS = TimeUnit.SECONDS.toNanos(1);
  private static final long LAST_RETRY_NANOS = TimeUnit.MINUTES.toNanos(5);

  private final Backup backup;
  private final BackupSource member;
  private final long retentionMillis;
  private final int partBytes;
  private final Executor tasks;
  private final LongSupplier nanoClock;
  private final LongAdder failures = new LongAdder();
  private final AtomicBoolean isUploading = new AtomicBoolean();
  private final AtomicBoolean isExpiring = new AtomicBoolean();

  // Guarded by `isUploading`: whoever has set it may use them.
  private long retryNanos;
  private long failedAtNanos;

  /// @param tasks runs each task on a thread of its own
  public BackupSnapshots(
      Backup backup,
      BackupSource member,
      long retentionNanos,
      int partBytes,
      Executor tasks,
      LongSupplier nanoClock) {
    this.backup = backup;
    this.member = member;
    this.retentionMillis = TimeUnit.NANOSECONDS.toMillis(retentionNanos);
    this.partBytes = partBytes;
    this.tasks = tasks;
    this.nanoClock = nanoClock;
  }

  /// Whether a restore of `head` needs a newer snapshot than `newest`, or would be slow without.
  boolean isDue(LogHeader head, @Nullable SnapshotManifest newest) {
    return newest == null
        || !head.follows(newest)
        || head.replayBytes() - newest.replayBytes()
            > Math.max(MIN_REPLAY_BYTES, member.storeBytes())
        || head.end().timeMillis() - newest.point().timeMillis()
            > Math.min(MAX_AGE_MILLIS, retentionMillis / 2);
  }

  /// Begins a snapshot, unless one runs or one has just failed.
  ///
  /// @param written a log object that this member has just written
  void begin(LogHeader written) {
    if (!isUploading.compareAndSet(false, true)) {
      return;
    }
    if (retryNanos > 0 && nanoClock.getAsLong() - failedAtNanos < retryNanos) {
      isUploading.set(false);
      return;
    }
    tasks.execute(
        () -> {
          long nowMillis;
          try {
            nowMillis = upload(written).timeMillis();
            retryNanos = 0;
          } catch (IOException | RuntimeException e) {
            retryNanos = Math.clamp(2 * retryNanos, FIRST_RETRY_NANOS, LAST_RETRY_NANOS);
            failedAtNanos = nanoClock.getAsLong();
            failed("failed to upload a snapshot to the backup", e);
            return;
          } finally {
            isUploading.set(false);
          }
          expire(nowMillis);
        });
  }

  private BackupPoint upload(LogHeader after) throws IOException {
    BackupSource.Taken taken = member.snapshot();
    try (PartUpload parts = backup.uploadParts(after.sequence(), partBytes);
        SnapshotSource source = taken.source()) {
      BackupPoint point =
          new BackupPoint(
              after.end().timeline(),
              source.metadata().index(),
              taken.revision(),
              taken.timeMillis());
      source.writeTo(parts);
      backup.publish(
          new SnapshotManifest(
              after.sequence(),
              point,
              after.replayBytes(),
              member.minLeaseSeconds(),
              parts.finish()));
      LOG.atInfo()
          .addKeyValue("timeline", point.timeline())
          .addKeyValue("revision", point.revision())
          .addKeyValue("bytes", source.bytes())
          .log("uploaded a snapshot to the backup");
      return point;
    }
  }

  private void expire(long nowMillis) {
    if (isExpiring.compareAndSet(false, true)) {
      try {
        BackupRetention.expire(backup, nowMillis - retentionMillis);
      } catch (IOException | RuntimeException e) {
        failed("failed to delete expired objects of the backup", e);
      } finally {
        isExpiring.set(false);
      }
    }
  }

  private void failed(String what, Exception why) {
    failures.increment();
    LOG.atWarn().addKeyValue("error", why.toString()).log(what);
  }

  /// Any thread.
  public boolean isUploading() {
    return isUploading.get();
  }

  /// Any thread.
  public long failures() {
    return failures.sum();
  }
}
