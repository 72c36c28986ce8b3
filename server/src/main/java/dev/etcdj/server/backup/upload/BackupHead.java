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
  /// After the last entries, an empty object shows up to when their state was the newest.
  static final long FIRST_HEARTBEAT_NANOS = TimeUnit.SECONDS.toNanos(5);

  /// An idle cluster writes an empty object this often, which shows that it is alive.
  static final long HEARTBEAT_NANOS = TimeUnit.SECONDS.toNanos(30);

  /// A timeline whose heartbeat is overdue for this long counts as ended.
  private static final long SILENCE_NANOS = TimeUnit.SECONDS.toNanos(10);

  /// An idle uploader looks this often whether a restored cluster asks for a heartbeat.
  private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(1_500);

  /// How long a restored cluster waits for that heartbeat.
  private static final long RESPONSE_NANOS = TimeUnit.SECONDS.toNanos(6);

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

  /// The object after which this member has asked for a heartbeat, and when; -1 if it has not.
  private long askedSequence = -1;

  private long askedNanos;

  /// When this member last looked whether another cluster has asked.
  private long polledNanos;

  private long listedNanos;
  private boolean mustList = true;

  BackupHead(Backup backup, LongSupplier nanoClock) {
    this.backup = backup;
    this.nanoClock = nanoClock;
    this.seenNanos = nanoClock.getAsLong();
    this.polledNanos = seenNanos;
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
    return ageNanos() - heartbeatNanos();
  }

  /// Whether the cluster that wrote the header has stopped writing. Only this member's monotonic
  /// clock counts, because the two clusters' wall clocks may disagree.
  boolean isSilent() {
    return readNanos - seenNanos > heartbeatNanos() + SILENCE_NANOS;
  }

  /// Asks the header's cluster for a heartbeat, once. That is faster than waiting for its next one.
  ///
  /// @return whether a running cluster would have responded by now
  boolean ignoresRequest() throws IOException {
    if (askedSequence != lastSequence) {
      backup.askForHeartbeat(lastSequence);
      askedSequence = lastSequence;
      askedNanos = nanoClock.getAsLong();
    }
    return readNanos - askedNanos >= RESPONSE_NANOS;
  }

  /// Whether another cluster waits for a heartbeat. It stays true until the next object is there.
  boolean isHeartbeatAsked() throws IOException {
    long now = nanoClock.getAsLong();
    if (now - polledNanos < POLL_NANOS) {
      return false;
    }
    boolean isAsked = backup.isHeartbeatAsked(lastSequence);
    polledNanos = isAsked ? polledNanos : now;
    return isAsked;
  }

  private long heartbeatNanos() {
    return header == null || header.hasEntries() || header.needsSnapshot()
        ? FIRST_HEARTBEAT_NANOS
        : HEARTBEAT_NANOS;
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
