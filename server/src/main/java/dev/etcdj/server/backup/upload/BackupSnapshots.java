package dev.etcdj.server.backup.upload;

import dev.etcdj.core.snapshot.SnapshotSource;
import dev.etcdj.server.backup.archive.Backup;
import dev.etcdj.server.backup.archive.BackupPoint;
import dev.etcdj.server.backup.archive.BackupRetention;
import dev.etcdj.server.backup.archive.LogHeader;
import dev.etcdj.server.backup.archive.PartUpload;
import dev.etcdj.server.backup.archive.SnapshotManifest;
import java.io.IOException;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Uploads a snapshot when the backup needs one, and deletes what has expired. Both run beside the
/// upload of the log, one of each at a time. The thread `backup` calls it.
final class BackupSnapshots {
  private static final Logger LOG = LoggerFactory.getLogger(BackupSnapshots.class);

  /// A replay of up to this size, or of the store's size, takes about as long as a snapshot.
  static final long MIN_REPLAY_BYTES = 256L << 20;

  /// Bounds the number of objects that a restore reads.
  private static final long MAX_AGE_MILLIS = TimeUnit.HOURS.toMillis(6);

  private static final long FIRST_RETRY_NANOS = TimeUnit.SECONDS.toNanos(1);
  private static final long LAST_RETRY_NANOS = TimeUnit.MINUTES.toNanos(5);

  /// The longest pause between two attempts while nothing new can be restored.
  private static final long LAST_URGENT_RETRY_NANOS = TimeUnit.SECONDS.toNanos(30);

  private final Backup backup;
  private final BackupSource member;
  private final long retentionMillis;
  private final int partBytes;
  private final Executor tasks;
  private final LongSupplier nanoClock;
  private final BackupReport report;
  private final AtomicBoolean isExpiring = new AtomicBoolean();

  /// Set by the thread `backup` and cleared by the task, after it has written the fields below.
  private volatile boolean isUploading;

  private long retryNanos;
  private long failedAtNanos;

  /// Written by the task, read by the thread `backup`.
  private volatile @Nullable String failure;

  BackupSnapshots(
      Backup backup,
      BackupSource member,
      long retentionNanos,
      int partBytes,
      BackupUploader.Seams seams,
      BackupReport report) {
    this.backup = backup;
    this.member = member;
    this.retentionMillis = TimeUnit.NANOSECONDS.toMillis(retentionNanos);
    this.partBytes = partBytes;
    this.tasks = seams.tasks();
    this.nanoClock = seams.nanoClock();
    this.report = report;
  }

  /// Whether a snapshot should begin, because a restore needs one or would be slow without. It
  /// should not while one runs or has just failed.
  boolean isDue(BackupHead known) {
    LogHeader head = known.header();
    SnapshotManifest newest = known.snapshot();
    if (isUploading) {
      return false;
    }
    long pausedNanos = retryNanos == 0 ? Long.MAX_VALUE : nanoClock.getAsLong() - failedAtNanos;
    if (head == null || newest == null || !known.isRestorable()) {
      return pausedNanos >= Math.min(retryNanos, LAST_URGENT_RETRY_NANOS);
    }
    long elapsedMillis = head.times().elapsedMillis();
    return pausedNanos >= retryNanos
        && (head.replayBytes() - newest.replayBytes()
                > Math.max(MIN_REPLAY_BYTES, member.storeBytes())
            // A writer of format 1 sets the count back to 0.
            || Math.abs(elapsedMillis - newest.elapsedMillis())
                > Math.min(MAX_AGE_MILLIS, retentionMillis / 2));
  }

  /// Begins a snapshot. None may be running.
  ///
  /// @param written a log object that this member has just written
  void begin(LogHeader written) {
    isUploading = true;
    tasks.execute(
        () -> {
          try {
            upload(written);
            retryNanos = 0;
            failure = null;
          } catch (IOException | RuntimeException e) {
            retryNanos = Math.clamp(2 * retryNanos, FIRST_RETRY_NANOS, LAST_RETRY_NANOS);
            failedAtNanos = nanoClock.getAsLong();
            failure = BackupReport.text(e);
            report.failed("failed to upload a snapshot to the backup", e);
            return;
          } finally {
            isUploading = false;
          }
          expire();
        });
  }

  private void upload(LogHeader after) throws IOException {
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
      SnapshotManifest.Contents contents = parts.finish();
      if (!after.equals(backup.findHeader(after.sequence()))) {
        throw new IOException("the log object that the snapshot follows is gone or was replaced");
      }
      backup.publish(
          new SnapshotManifest(
              after.sequence(),
              point,
              after.replayBytes(),
              member.minLeaseSeconds(),
              contents,
              after.timelineId(),
              after.times().elapsedMillis()));
      LOG.atInfo()
          .addKeyValue("timeline", point.timeline())
          .addKeyValue("revision", point.revision())
          .addKeyValue("bytes", source.bytes())
          .log("uploaded a snapshot to the backup");
    }
  }

  private void expire() {
    if (isExpiring.compareAndSet(false, true)) {
      try {
        BackupRetention.expire(backup, retentionMillis);
      } catch (IOException | RuntimeException e) {
        report.failed("failed to delete expired objects of the backup", e);
      } finally {
        isExpiring.set(false);
      }
    }
  }

  /// Any thread.
  boolean isUploading() {
    return isUploading;
  }

  /// Why the last snapshot has failed; null if it has not.
  @Nullable String failure() {
    return failure;
  }
}
