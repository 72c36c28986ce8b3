package dev.etcdj.server.backup.upload;

import dev.etcdj.server.backup.archive.Backup;
import dev.etcdj.server.backup.archive.DamagedObjectException;
import dev.etcdj.server.backup.archive.LogHeader;
import dev.etcdj.server.backup.archive.SnapshotManifest;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/// What a member knows of the newest objects of the backup. For the thread `backup`.
final class BackupHead {
  private static final long RELIST_NANOS = TimeUnit.MINUTES.toNanos(10);
  private static final int MAX_PROBES = 8;

  private final Backup backup;
  private final LongSupplier nanoClock;

  /// The newest intact header; null if there is none.
  private @Nullable LogHeader header;

  /// The newest log object. It is above that of `header` if the objects between are damaged.
  private long lastSequence;

  private @Nullable SnapshotManifest snapshot;

  /// When this member first saw `header`.
  private long seenNanos;

  /// When the store last said that `header` is the newest.
  private long readNanos;

  private long listedNanos;
  private boolean mustList = true;

  BackupHead(Backup backup, LongSupplier nanoClock) {
    this.backup = backup;
    this.nanoClock = nanoClock;
    this.seenNanos = nanoClock.getAsLong();
  }

  @Nullable LogHeader header() {
    return header;
  }

  long lastSequence() {
    return lastSequence;
  }

  @Nullable SnapshotManifest snapshot() {
    return snapshot;
  }

  /// The time since this member first saw the header.
  long ageNanos() {
    return nanoClock.getAsLong() - seenNanos;
  }

  /// The time since this member last asked for newer objects.
  long unreadNanos() {
    return nanoClock.getAsLong() - readNanos;
  }

  /// For how long the next object is due even without new entries; negative before.
  long overdueNanos() {
    return header == null ? 0 : ageNanos() - header.heartbeatNanos();
  }

  /// Whether the cluster that wrote the header has missed its heartbeat. That is no proof that it
  /// has stopped, because it may only be cut off from the store.
  boolean isSilent() {
    return header != null && readNanos - seenNanos > header.silenceNanos();
  }

  /// Whether the snapshot leads to the header, and no member has found a break between them.
  boolean isRestorable() {
    return header != null
        && snapshot != null
        && header.sequence() == lastSequence
        && header.follows(snapshot)
        && snapshot.sequence() >= header.minSnapshot();
  }

  /// Makes the next [#listIfDue] list.
  void forget() {
    mustList = true;
  }

  /// @return whether it has listed
  boolean listIfDue() throws IOException {
    boolean isDue = mustList || nanoClock.getAsLong() - listedNanos > RELIST_NANOS;
    if (isDue) {
      list();
    }
    return isDue;
  }

  /// Reads the objects behind the header by their names, which costs less than a listing.
  void probe() throws IOException {
    for (int probes = 0; probes < MAX_PROBES; probes++) {
      long began = nanoClock.getAsLong();
      LogHeader next;
      try {
        next = backup.findHeader(lastSequence + 1);
      } catch (DamagedObjectException e) {
        break;
      }
      if (next == null) {
        readNanos = began;
        return;
      }
      saw(next);
    }
    list();
  }

  void readSnapshot() throws IOException {
    snapshot = backup.newestSnapshot(_ -> {});
  }

  /// Lists again unless the header is still in the store. A member calls it before it writes, so
  /// that it does not continue in an empty mount point, or behind an object that was replaced.
  ///
  /// @param isOwn this member wrote the header; otherwise the next name may be a hole in the log
  void confirm(boolean isOwn) throws IOException {
    boolean isKept;
    try {
      isKept =
          header != null
              && header.equals(backup.findHeader(lastSequence))
              && (isOwn || backup.logSequences(lastSequence).isEmpty());
    } catch (DamagedObjectException e) {
      isKept = false;
    }
    if (!isKept) {
      list();
    }
  }

  void list() throws IOException {
    mustList = true;
    long began = nanoClock.getAsLong();
    readSnapshot();
    long base = snapshot == null ? 0 : snapshot.sequence();
    List<Long> log = backup.logSequences(Math.max(0, Math.max(base, lastSequence) - 1));
    LogHeader newest = backup.lastIntactHeader(log);
    if (newest == null) {
      log = backup.logSequences(0);
      newest = backup.lastIntactHeader(log);
    }
    long last = Math.max(base, log.isEmpty() ? 0 : log.getLast());
    if (newest == null && snapshot != null) {
      newest = standIn(snapshot);
    }
    if (newest == null) {
      header = null;
    } else if (!newest.equals(header)) {
      saw(newest);
    }
    lastSequence = last;
    listedNanos = began;
    readNanos = began;
    mustList = false;
  }

  /// Without a log, the snapshot tells whose backup it is. No log object has the sequence 0, so the
  /// log begins again behind it.
  private static LogHeader standIn(SnapshotManifest snapshot) {
    long next = snapshot.point().index() + 1;
    return new LogHeader(
        0,
        snapshot.timelineId(),
        0,
        next,
        next,
        snapshot.point(),
        snapshot.replayBytes(),
        LogHeader.Fingerprint.NONE);
  }

  /// This member has written or read the newest object.
  void saw(LogHeader newest) {
    header = newest;
    lastSequence = newest.sequence();
    seenNanos = nanoClock.getAsLong();
    readNanos = seenNanos;
  }
}
