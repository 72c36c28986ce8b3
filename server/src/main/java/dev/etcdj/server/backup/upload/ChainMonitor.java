package dev.etcdj.server.backup.upload;

import dev.etcdj.server.backup.archive.Backup;
import dev.etcdj.server.backup.archive.ChainCheck;
import dev.etcdj.server.backup.archive.DamagedObjectException;
import dev.etcdj.server.backup.archive.LogHeader;
import dev.etcdj.server.backup.archive.SnapshotManifest;
import dev.etcdj.server.backup.archive.StateHash;
import java.io.IOException;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Runs two tasks beside the uploads of the member that writes the log: the rounds of a
/// [ChainCheck], and hashes of the store, with which `backup verify --restore` compares its result.
/// The thread `backup` calls it.
final class ChainMonitor {
  private static final Logger LOG = LoggerFactory.getLogger(ChainMonitor.class);

  private static final long BUSY_NANOS = TimeUnit.SECONDS.toNanos(15);
  private static final long IDLE_NANOS = TimeUnit.MINUTES.toNanos(2);
  private static final int BUSY_OBJECTS = 16;

  /// A hash reads the whole store, so it is followed by a pause this many times as long.
  private static final int HASH_PAUSE_FACTOR = 500;

  private final Backup backup;
  private final BackupSource member;
  private final BackupBuffer buffer;
  private final Executor tasks;
  private final LongSupplier nanoClock;
  private final BackupReport report;
  private final AtomicBoolean isChecking = new AtomicBoolean();
  private final AtomicBoolean isHashing = new AtomicBoolean();
  private final AtomicReference<@Nullable Break> found = new AtomicReference<>();

  private @Nullable ChainCheck check;
  private long checkedNanos;
  private long checkedIndex;
  private boolean wasBusy;
  private long hashedSnapshot;
  private long hashedIndex;

  // Written by the tasks, read by the thread `backup`.
  private volatile @Nullable String failure;
  private volatile @Nullable Hashed hashed;
  private volatile long hashDueNanos;

  /// A snapshot from which the newest state cannot be restored.
  record Break(SnapshotManifest snapshot, String reason) {}

  /// @param index the state is that after this entry or an earlier one
  record Hashed(StateHash value, long index) {}

  ChainMonitor(
      Backup backup,
      BackupSource member,
      BackupBuffer buffer,
      BackupUploader.Seams seams,
      BackupReport report) {
    this.backup = backup;
    this.member = member;
    this.buffer = buffer;
    this.tasks = seams.tasks();
    this.nanoClock = seams.nanoClock();
    this.report = report;
    this.hashDueNanos = nanoClock.getAsLong();
  }

  /// Starts what is due.
  ///
  /// @param head follows `snapshot`
  void run(SnapshotManifest snapshot, LogHeader head) {
    checkIfDue(snapshot, head);
    long index = buffer.lastIndex();
    boolean isDue =
        snapshot.sequence() != hashedSnapshot
            || (index != hashedIndex && nanoClock.getAsLong() - hashDueNanos >= 0);
    if (isDue && isHashing.compareAndSet(false, true)) {
      hashedSnapshot = snapshot.sequence();
      hashedIndex = index;
      tasks.execute(this::hash);
    }
  }

  private void checkIfDue(SnapshotManifest snapshot, LogHeader head) {
    long now = nanoClock.getAsLong();
    boolean isBusy = head.end().index() != checkedIndex;
    // The joins of new objects are checked one round later.
    long interval = isBusy || wasBusy || failure != null ? BUSY_NANOS : IDLE_NANOS;
    if ((check != null && now - checkedNanos < interval)
        || !isChecking.compareAndSet(false, true)) {
      return;
    }
    ChainCheck round =
        check != null && check.snapshot().equals(snapshot)
            ? check
            : new ChainCheck(backup, snapshot);
    wasBusy = isBusy && check != null;
    check = round;
    checkedNanos = now;
    checkedIndex = head.end().index();
    tasks.execute(() -> check(round, head, isBusy ? BUSY_OBJECTS : 1));
  }

  private void check(ChainCheck round, LogHeader head, int wholeObjects) {
    try {
      round.run(head, wholeObjects);
      failure = null;
    } catch (DamagedObjectException e) {
      found.set(new Break(round.snapshot(), String.valueOf(e.getMessage())));
      failure = null;
    } catch (IOException | RuntimeException e) {
      failure = BackupReport.text(e);
      report.failed("failed to check the backup", e);
    } finally {
      isChecking.set(false);
    }
  }

  private void hash() {
    long began = nanoClock.getAsLong();
    try {
      StateHash value = member.hash();
      hashed = new Hashed(value, buffer.lastIndex());
    } catch (RuntimeException e) {
      // The member stops, or installs a snapshot.
      LOG.atDebug().addKeyValue("error", e.toString()).log("failed to hash the store");
    } finally {
      long ended = nanoClock.getAsLong();
      hashDueNanos = ended + HASH_PAUSE_FACTOR * (ended - began);
      isHashing.set(false);
    }
  }

  /// Returns the break that a round has found since the last call, or null.
  @Nullable Break takeBreak() {
    return found.getAndSet(null);
  }

  /// Why the last round could not read the store; null if it could.
  @Nullable String failure() {
    return failure;
  }

  @Nullable Hashed hashed() {
    return hashed;
  }
}
