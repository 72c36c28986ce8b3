package dev.etcdj.server.backup.archive;

import java.io.IOException;
import org.jspecify.annotations.Nullable;

/// Checks in rounds of bounded cost that a snapshot and the log behind it can be restored. For one
/// thread at a time.
///
/// A round reads the manifest, lists the parts, and lists up to two pages of the log. It reads the
/// headers of the objects that were new in the round before, by when a slow upload has replaced
/// what it can. It also reads the next few objects whole, so that all are read again and again.
public final class ChainCheck {
  static final int MAX_HEADERS = 64;

  /// What a round may read of whole objects, on average.
  private static final long SCRUB_BYTES = 256 << 10;

  private final Backup backup;
  private final SnapshotManifest snapshot;

  /// The log objects up to this one were listed in the current pass.
  private long listed;

  /// The newest object of the last round.
  private @Nullable LogHeader previous;

  /// The newest object of the round before the last.
  private @Nullable LogHeader joined;

  /// Counts the parts, and then the log objects, that were read in the current pass.
  private long scrubbed;

  private BackupPoint scrubbedEnd;
  private long scrubCreditBytes;

  public ChainCheck(Backup backup, SnapshotManifest snapshot) {
    this.backup = backup;
    this.snapshot = snapshot;
    this.listed = snapshot.sequence();
    this.scrubbedEnd = snapshot.point();
  }

  public SnapshotManifest snapshot() {
    return snapshot;
  }

  /// Runs one round.
  ///
  /// @param head the newest log object, which follows the snapshot
  /// @param wholeObjects how many objects the round may read whole
  /// @throws DamagedObjectException if the chain is broken
  public void run(LogHeader head, int wholeObjects) throws IOException {
    if (!backup.manifest(snapshot.sequence()).contents().equals(snapshot.contents())) {
      throw DamagedObjectException.foreign(Backup.name(Backup.SNAPSHOTS, snapshot.sequence()));
    }
    backup.requireParts(snapshot);
    checkNames(head);
    checkJoins(head);
    scrub(head, wholeObjects);
  }

  private void checkNames(LogHeader head) throws IOException {
    listed = listPage(listed, head.sequence());
    if (listed >= head.sequence()) {
      listed = snapshot.sequence();
    } else {
      listPage(Math.max(listed, head.sequence() - Backup.PAGE_NAMES), head.sequence());
    }
  }

  /// Returns the last object that the page has covered.
  private long listPage(long after, long last) throws IOException {
    if (after >= last) {
      return last;
    }
    var names = backup.store().list(Backup.LOG, Backup.digits(after), Backup.PAGE_NAMES);
    long covered = after;
    for (long sequence : Backup.sequencesIn(names)) {
      if (covered < last && sequence != ++covered) {
        throw DamagedObjectException.missing(Backup.name(Backup.LOG, covered));
      }
    }
    if (covered < last && names.size() < Backup.PAGE_NAMES) {
      throw DamagedObjectException.missing(Backup.name(Backup.LOG, covered + 1));
    }
    return covered;
  }

  private void checkJoins(LogHeader head) throws IOException {
    LogHeader to = previous;
    if (to != null) {
      BackupPoint end = joined == null ? snapshot.point() : later(snapshot.point(), joined.end());
      long after = Math.max(joined == null ? 0 : joined.sequence(), snapshot.sequence());
      long last = Math.min(to.sequence() + 1, head.sequence());
      // Of too many, the newest are checked: they include the last objects of an earlier uploader,
      // which a slow upload is likeliest to replace.
      if (last - after > MAX_HEADERS && to.end().index() > end.index()) {
        after = last - MAX_HEADERS + 1;
        end = later(end, backup.header(after).end());
      }
      // Between objects without entries there can be no gap.
      if (to.end().index() > end.index()) {
        for (long sequence = after + 1; sequence <= last; sequence++) {
          end = join(end, backup.header(sequence));
        }
      }
    }
    joined = to;
    previous = head;
  }

  private void scrub(LogHeader head, int objects) throws IOException {
    long parts = snapshot.contents().parts();
    scrubCreditBytes = Math.min(SCRUB_BYTES, scrubCreditBytes + SCRUB_BYTES);
    for (int read = 0; read < objects && scrubCreditBytes > 0; read++) {
      long sequence = snapshot.sequence() + 1 + scrubbed - parts;
      if (scrubbed < parts) {
        scrubCreditBytes -= backup.readPart(snapshot.sequence(), scrubbed).storedBytes();
      } else if (sequence <= head.sequence()) {
        Backup.LogObject object = backup.readLog(sequence);
        scrubbedEnd = join(scrubbedEnd, object.header());
        scrubCreditBytes -= object.storedBytes();
      }
      scrubbed++;
      if (scrubbed >= parts && sequence >= head.sequence()) {
        scrubbed = 0;
        scrubbedEnd = snapshot.point();
        return;
      }
    }
  }

  private BackupPoint join(BackupPoint end, LogHeader next) throws DamagedObjectException {
    DamagedObjectException problem = LogWalk.joinProblem(end, snapshot.timelineId(), next);
    if (problem != null) {
      throw problem;
    }
    return later(end, next.end());
  }

  private static BackupPoint later(BackupPoint one, BackupPoint other) {
    return other.index() >= one.index() ? other : one;
  }
}
