package dev.etcdj.server.backup.archive;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Reads the log objects behind a snapshot for as long as their entries have no gap. It passes over
/// a damaged object if no entry of it is needed. For one thread.
final class LogWalk implements AutoCloseable {
  private static final int PARALLEL_OBJECTS = 8;

  private final Backup backup;
  private final long lastSequence;
  private final Transfers<Backup.LogObject> reads;
  private final List<DamagedObjectException> damage = new ArrayList<>();
  private long nextSequence;
  private long timelineId;
  private BackupPoint end;
  private @Nullable LogHeader header;

  /// The first damaged object behind `end`.
  private @Nullable DamagedObjectException obstacle;

  LogWalk(Backup backup, SnapshotManifest snapshot) throws IOException {
    this.backup = backup;
    List<Long> log = backup.logToItsEnd(snapshot.sequence());
    this.lastSequence = log.isEmpty() ? 0 : log.getLast();
    this.reads = backup.transfers(PARALLEL_OBJECTS);
    this.nextSequence = snapshot.sequence() + 1;
    this.timelineId = snapshot.timelineId();
    this.end = snapshot.point();
  }

  /// Returns the next entries, which may be none, or null at the end.
  @Nullable List<BackupEntry> next() throws IOException {
    while (true) {
      while (nextSequence <= lastSequence && !reads.isFull()) {
        long sequence = nextSequence++;
        reads.start(() -> backup.readLog(sequence));
      }
      if (reads.isEmpty()) {
        return null;
      }
      try {
        return accept(reads.take());
      } catch (DamagedObjectException e) {
        found(e);
      }
    }
  }

  /// Reads the remaining objects, and returns the state after them.
  BackupPoint toEnd() throws IOException {
    while (next() != null) {
      // Only the end matters.
    }
    return end;
  }

  private void found(DamagedObjectException problem) {
    damage.add(problem);
    obstacle = obstacle == null ? problem : obstacle;
  }

  private @Nullable List<BackupEntry> accept(Backup.LogObject object) {
    LogHeader next = object.header();
    DamagedObjectException problem = joinProblem(end, timelineId, next);
    if (problem != null) {
      if (obstacle == null && !isPlannedGap(next)) {
        found(problem);
      }
      return null;
    }
    long known = end.index();
    obstacle = null;
    header = next;
    timelineId = next.timelineId();
    if (next.end().index() >= known) {
      end = next.end();
    }
    return object.entries().stream().filter(entry -> entry.index() > known).toList();
  }

  /// Whether the writer knew that `next` does not join on, so that a snapshot follows it.
  private boolean isPlannedGap(LogHeader next) {
    return next.runStart() == next.firstIndex()
        && !next.hasEntries()
        && (next.timelineId() == timelineId
            || timelineId == 0
            || next.end().timeline() > end.timeline());
  }

  /// Returns why a replay that has come to `end` cannot go on with `next`, or null if it can.
  ///
  /// @param timelineId 0 if unknown
  static @Nullable DamagedObjectException joinProblem(
      BackupPoint end, long timelineId, LogHeader next) {
    String name = Backup.name(Backup.LOG, next.sequence());
    if (next.end().timeline() != end.timeline()
        || (timelineId != 0 && next.timelineId() != timelineId)) {
      return DamagedObjectException.foreign(name);
    }
    if (next.firstIndex() > end.index() + 1) {
      return new DamagedObjectException(
          "the log has a gap: entries %d to %d are missing before object %s"
              .formatted(end.index() + 1, next.firstIndex() - 1, name));
    }
    return null;
  }

  /// The state after all entries that were returned.
  BackupPoint end() {
    return end;
  }

  /// The header of the entries that were returned last; null before the first.
  @Nullable LogHeader header() {
    return header;
  }

  /// The object at which the walk has ended, or null if no damage ended it.
  @Nullable DamagedObjectException obstacle() {
    return obstacle;
  }

  /// All missing and damaged objects so far.
  List<DamagedObjectException> damage() {
    return damage;
  }

  @Override
  public void close() {
    reads.close();
  }
}
