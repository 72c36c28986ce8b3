package dev.etcdj.server.backup.upload;

import dev.etcdj.server.backup.archive.Backup;
import dev.etcdj.server.backup.archive.BackupEntry;
import dev.etcdj.server.backup.archive.BackupPoint;
import dev.etcdj.server.backup.archive.DamagedObjectException;
import dev.etcdj.server.backup.archive.LogHeader;
import dev.etcdj.server.backup.archive.SnapshotManifest;
import dev.etcdj.server.backup.archive.TimelineClaim;
import dev.etcdj.server.backup.upload.BackupOwnership.Verdict;
import dev.etcdj.server.cluster.raftnode.RaftView;
import java.io.IOException;
import java.time.InstantSource;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Follows the newest log object of the backup, and appends to it when it is this member's turn.
///
/// The leader uploads. Another member does so when the backup has stalled: the leader may be etcd's
/// or cut off from the store. Members need not agree on that, because only one of them can create
/// the next object. One thread calls [#step]; the getters are for any thread.
public final class BackupUploader {
  private static final Logger LOG = LoggerFactory.getLogger(BackupUploader.class);

  /// An idle cluster writes an empty object this often, which shows that it is alive.
  static final long HEARTBEAT_NANOS = TimeUnit.SECONDS.toNanos(5);

  /// A follower takes over when an object is overdue for this long.
  static final long TAKEOVER_NANOS = TimeUnit.SECONDS.toNanos(3);

  /// What this member knows of the objects is listed again after this time. It is less than the
  /// shortest retention.
  private static final long RELIST_NANOS = TimeUnit.SECONDS.toNanos(30);

  private static final int MAX_PROBES = 8;

  /// After this many collisions in a row a member waits for the interval before it tries again.
  private static final int MAX_COLLISIONS = 4;

  /// What an entry adds to a replay besides its size.
  private static final long REPLAY_BYTES_PER_ENTRY = 256;

  private final Backup backup;
  private final BackupSource member;
  private final BackupBuffer buffer;
  private final BackupSnapshots snapshots;
  private final BackupOwnership ownership;
  private final Seams seams;

  /// The newest intact header; null if there is none.
  private @Nullable LogHeader head;

  /// The newest log object. It is above that of `head` if the objects between are damaged.
  private long lastSequence;

  private @Nullable SnapshotManifest snapshot;
  private boolean mustList = true;

  /// Whether the last step found this cluster's log in `head`.
  private boolean isInStep;

  /// Objects that others have created first since this member last wrote one.
  private int collisions;

  private boolean isStoreChecked;
  private long listedNanos;

  /// When this member first saw `head`.
  private long headNanos;

  /// When the backup last had all entries of this member.
  private long caughtUpNanos;

  // Read by scrapes.
  private volatile boolean isUploader;
  private volatile boolean isRefused;
  private volatile long restorableMillis;

  /// @param random draws the IDs of timelines
  public record Seams(LongSupplier nanoClock, InstantSource wallClock, LongSupplier random) {}

  /// @param claim as read from the data directory
  public BackupUploader(
      Backup backup,
      BackupSource member,
      BackupBuffer buffer,
      BackupSnapshots snapshots,
      TimelineClaim claim,
      Seams seams) {
    this.backup = backup;
    this.member = member;
    this.buffer = buffer;
    this.snapshots = snapshots;
    this.ownership = new BackupOwnership(member, claim);
    this.seams = seams;
    this.restorableMillis = seams.wallClock().millis();
    this.headNanos = now();
    this.caughtUpNanos = headNanos;
  }

  /// Reads what others have uploaded, and uploads at most one log object.
  ///
  /// @param flush uploads the buffered entries whichever member's turn it is
  /// @return whether the next step should follow at once
  public boolean step(boolean flush) throws IOException {
    try {
      return attempt(flush);
    } catch (IOException | RuntimeException e) {
      mustList = true;
      throw e;
    }
  }

  private boolean attempt(boolean flush) throws IOException {
    refresh();
    // The time is read first: an object with all entries of the window is complete up to then.
    long nowMillis = seams.wallClock().millis();
    BackupBuffer.Window log = buffer.window();
    if (log.fingerprint(log.lastIndex()).equals(LogHeader.Fingerprint.NONE)) {
      // No member could tell whose object it is.
      return false;
    }
    Verdict verdict = ownership.judge(head, snapshot != null, log, nowMillis);
    noteRefusal(verdict);
    isInStep = verdict == Verdict.CONTINUE;
    if (verdict == Verdict.WAIT || verdict == Verdict.REFUSE) {
      isUploader = false;
      caughtUpNanos = now();
      return false;
    }
    LogHeader last = head;
    if (last == null || verdict == Verdict.BEGIN_TIMELINE) {
      return isTurn(0, flush)
          && append(
              restart(log, seams.random().getAsLong(), nextTimeline(), nowMillis), List.of(), log);
    }
    if (verdict == Verdict.CONTINUE_WITH_GAP || last.sequence() != lastSequence) {
      // Another member may still have the entries.
      return isTurn(isUploader ? 0 : 2 * TAKEOVER_NANOS, flush)
          && append(
              restart(log, last.timelineId(), last.end().timeline(), nowMillis), List.of(), log);
    }
    confirm(last);
    List<BackupEntry> entries = log.after(last.end().index(), buffer.logObjectBytes());
    boolean isDue = entries.isEmpty() ? isHeartbeatDue(last) : flush || isTurn(0, false);
    if (entries.isEmpty()) {
      caughtUpNanos = now();
      collisions = 0;
    }
    return isDue
        && !(flush && entries.isEmpty())
        && append(extend(last, entries, log, nowMillis), entries, log);
  }

  /// Whether this member uploads what the backup lacks.
  ///
  /// @param delayNanos how much longer than usual the backup must have stalled
  /// @param flush the member stops: a follower leaves a new snapshot to the others
  private boolean isTurn(long delayNanos, boolean flush) {
    long stalledNanos = Math.min(now() - headNanos, now() - caughtUpNanos);
    return hasRole()
        ? stalledNanos >= delayNanos
        : !flush && stalledNanos >= delayNanos + TAKEOVER_NANOS;
  }

  private boolean hasRole() {
    return isUploader || member.view().isLeader();
  }

  private boolean isHeartbeatDue(LogHeader last) {
    if (!member.view().hasLeader()) {
      // This member does not know that nothing has happened.
      return false;
    }
    // A snapshot begins only behind an object of this member.
    return (hasRole() && snapshots.isDue(last, snapshot) && !snapshots.isUploading())
        || now() - headNanos >= HEARTBEAT_NANOS + (hasRole() ? 0 : TAKEOVER_NANOS);
  }

  /// @return whether the next step should follow at once
  private boolean append(LogHeader next, List<BackupEntry> entries, BackupBuffer.Window log)
      throws IOException {
    if (member.isCorrupt()) {
      isUploader = false;
      return false;
    }
    if (!isStoreChecked) {
      backup.requireConditionalWrites();
      isStoreChecked = true;
    }
    if (!backup.append(next, entries)) {
      isUploader = false;
      collisions++;
      return collisions < MAX_COLLISIONS;
    }
    collisions = 0;
    wrote(next);
    return next.end().index() < log.lastIndex();
  }

  private LogHeader extend(
      LogHeader last, List<BackupEntry> entries, BackupBuffer.Window log, long nowMillis) {
    long end = last.end().index() + entries.size();
    BackupEntry newest = log.get(end);
    long replayBytes =
        entries.stream().mapToLong(entry -> entry.bytes() + REPLAY_BYTES_PER_ENTRY).sum();
    return new LogHeader(
        lastSequence + 1,
        last.timelineId(),
        member.view().self(),
        last.runStart(),
        last.end().index() + 1,
        new BackupPoint(
            last.end().timeline(),
            end,
            Math.max(newest.revision(), last.end().revision()),
            end == log.lastIndex() ? nowMillis : newest.timeMillis()),
        last.replayBytes() + replayBytes,
        log.fingerprint(end));
  }

  /// Returns the header of an empty object behind which the log begins again. Older entries are of
  /// no use, since no snapshot leads to them.
  private LogHeader restart(
      BackupBuffer.Window log, long timelineId, long timeline, long nowMillis) {
    long end = log.lastIndex();
    return new LogHeader(
        lastSequence + 1,
        timelineId,
        member.view().self(),
        end + 1,
        end + 1,
        new BackupPoint(timeline, end, log.get(end).revision(), nowMillis),
        head == null ? 0 : head.replayBytes(),
        log.fingerprint(end));
  }

  private long nextTimeline() {
    return 1
        + Math.max(
            head == null ? 0 : head.end().timeline(),
            snapshot == null ? 0 : snapshot.point().timeline());
  }

  private void wrote(LogHeader header) throws IOException {
    boolean isGapless =
        head != null
            && head.timelineId() == header.timelineId()
            && head.runStart() == header.runStart();
    if (!isUploader || !isGapless) {
      LOG.atInfo()
          .addKeyValue("timeline", header.end().timeline())
          .addKeyValue("first-index", header.firstIndex())
          .addKeyValue("needs-snapshot", !isGapless)
          .log("uploading to the backup");
    }
    isUploader = true;
    head = header;
    lastSequence = header.sequence();
    headNanos = now();
    ownership.wrote(header);
    confirm(header);
    if (!snapshots.isUploading() && snapshots.isDue(header, snapshot)) {
      // This member or another one may have finished one since the last listing.
      snapshot = backup.newestSnapshot(_ -> {});
      if (snapshots.isDue(header, snapshot)) {
        snapshots.begin(header);
      }
    }
  }

  /// `header` is known to hold this cluster's log.
  private void confirm(LogHeader header) {
    buffer.dropBefore(header.fingerprint().fromIndex());
    if (isRestorable(header)) {
      restorableMillis = header.end().timeMillis();
    }
  }

  private boolean isRestorable(LogHeader header) {
    return snapshot != null && header.follows(snapshot);
  }

  private void noteRefusal(Verdict verdict) {
    // A member that is behind cannot recognize its own cluster's log yet.
    RaftView view = member.view();
    boolean refused = verdict == Verdict.REFUSE && (isRefused || view.isLeader());
    if (refused && !isRefused) {
      LOG.error(
          "the backup belongs to another cluster, so this one is not backed up: give it another"
              + " --backup-url, or restore it with `etcdutl-j backup restore --data-dir`");
    }
    isRefused = refused;
  }

  /// Brings `head` and `snapshot` up to date.
  private void refresh() throws IOException {
    if (mustList || now() - listedNanos > RELIST_NANOS) {
      list();
      return;
    }
    if (head == null || !isRestorable(head)) {
      snapshot = backup.newestSnapshot(_ -> {});
    }
    // Reading the next names costs less than a listing.
    for (int probes = 0; probes < MAX_PROBES; probes++) {
      LogHeader next;
      try {
        next = backup.findHeader(lastSequence + 1);
      } catch (DamagedObjectException e) {
        break;
      }
      if (next == null) {
        return;
      }
      lastSequence = next.sequence();
      saw(next);
    }
    list();
  }

  private void list() throws IOException {
    long began = now();
    snapshot = backup.newestSnapshot(_ -> {});
    long base = snapshot == null ? 0 : snapshot.sequence();
    List<Long> log = backup.logSequences(Math.max(0, (head == null ? base : head.sequence()) - 1));
    LogHeader newest = backup.lastIntactHeader(log);
    if (newest == null) {
      log = backup.logSequences(0);
      newest = backup.lastIntactHeader(log);
    }
    if (newest == null && snapshot != null) {
      throw new IOException(
          "the backup has snapshots but no intact log object, so its owner is unknown: use another"
              + " --backup-url");
    }
    lastSequence = Math.max(base, log.isEmpty() ? 0 : log.getLast());
    if (newest == null) {
      head = null;
    } else if (!newest.equals(head)) {
      saw(newest);
    }
    listedNanos = began;
    mustList = false;
  }

  private void saw(LogHeader header) {
    head = header;
    headNanos = now();
    // An upload that timed out may have succeeded.
    isUploader &= header.writer() == member.view().self();
  }

  private long now() {
    return seams.nanoClock().getAsLong();
  }

  /// Whether the buffer fills so fast that the next step should not wait for the interval.
  public boolean isUrgent() {
    return isInStep && buffer.isFilling();
  }

  /// Whether this member wrote the newest log object.
  public boolean isUploader() {
    return isUploader;
  }

  /// Whether this member has found, as the leader, that the backup is another cluster's.
  public boolean isRefused() {
    return isRefused;
  }

  /// The age of the newest state that can be restored, or the time since this member started.
  public double ageSeconds() {
    return Math.max(0, seams.wallClock().millis() - restorableMillis) / 1e3;
  }
}
