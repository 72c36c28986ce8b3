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
  private final Transfers<Backup.LogObject> reads = new Transfers<>(PARALLEL_OBJECTS);
  private final List<DamagedObjectException> damage = new ArrayList<>();
  private long nextSequence;
  private BackupPoint end;

  /// The first damaged object behind `end`.
  private @Nullable DamagedObjectException obstacle;

  LogWalk(Backup backup, SnapshotManifest snapshot) throws IOException {
    this.backup = backup;
    List<Long> log = backup.logSequences(snapshot.sequence());
    this.lastSequence = log.isEmpty() ? 0 : log.getLast();
    this.nextSequence = snapshot.sequence() + 1;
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
        damage.add(e);
        obstacle = obstacle == null ? e : obstacle;
      }
    }
  }

  private @Nullable List<BackupEntry> accept(Backup.LogObject object) {
    LogHeader header = object.header();
    long known = end.index();
    if (header.end().timeline() != end.timeline() || header.firstIndex() > known + 1) {
      return null;
    }
    obstacle = null;
    if (header.end().index() >= known) {
      end = header.end();
    }
    return object.entries().stream().filter(entry -> entry.index() > known).toList();
  }

  /// The state after all entries that were returned.
  BackupPoint end() {
    return end;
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
