package dev.etcdj.wal;

import dev.etcdj.proto.check.OwnedBy;
import dev.etcdj.proto.check.StorageException;
import dev.etcdj.wal.io.FileStore;
import dev.etcdj.wal.io.FullDisk;
import dev.etcdj.wal.recovery.EntryIndex;
import dev.etcdj.wal.segment.Segment;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.List;

/// The open segments of a WAL, and the rule by which the oldest one is deleted.
@OwnedBy("wal-sync")
final class Segments {
  private final FileStore files;
  private final Path directory;
  private final WalConfig config;
  private final EntryIndex index;

  /// Ascending by sequence; the last one is written to. Never empty.
  private final ArrayDeque<Segment> open;

  Segments(
      FileStore files, Path directory, WalConfig config, List<Segment> found, EntryIndex index) {
    this.files = files;
    this.directory = directory;
    this.config = config;
    this.index = index;
    this.open = new ArrayDeque<>(found);
  }

  Segment last() {
    return open.getLast();
  }

  void add(Segment next) {
    open.addLast(next);
  }

  /// Deletes the oldest segment if a restart from `snapshotIndex` does not read it, more than
  /// [WalConfig#maxSegments] exist, and `retention` does not keep it.
  ///
  /// @return whether it was deleted
  boolean deleteOldest(long snapshotIndex, Retention retention) {
    int excess = config.maxSegments() == 0 ? 0 : open.size() - config.maxSegments();
    int deletable = Math.min(excess, countBefore(snapshotIndex));
    if (deletable <= 0
        || (countBefore(retention.fromIndex()) == 0 && mayKeep(deletable, retention))) {
      return false;
    }
    delete(open.removeFirst());
    return true;
  }

  /// Counts the segments that come before the one with the entry that precedes `entryIndex`.
  private int countBefore(long entryIndex) {
    int count = 0;
    int position = 0;
    for (Segment segment : open) {
      count = segment.name().firstIndex() < entryIndex ? position : count;
      position++;
    }
    return count;
  }

  /// Kept segments leave as much of the disk free as they take, and two more segments besides.
  private boolean mayKeep(int count, Retention retention) {
    long bytes = open.stream().limit(count).mapToLong(Segments::sizeOf).sum();
    return bytes <= Math.min(retention.maxBytes(), config.maxRetainedBytes())
        && FullDisk.look(files, directory, bytes + 2 * config.segmentBytes()) == null;
  }

  /// The last append of a segment may reach far beyond [WalConfig#segmentBytes].
  private static long sizeOf(Segment segment) {
    try {
      return segment.file().size();
    } catch (IOException failure) {
      throw new StorageException(segment.path(), -1, "cannot be measured", failure);
    }
  }

  /// Each deletion is durable before the next one begins, because a crash must not leave a gap in
  /// the sequence.
  private void delete(Segment released) {
    index.remove(released);
    try {
      released.file().close();
      files.delete(released.path());
      if (!config.unsafeNoFsync()) {
        files.syncDirectory(directory);
      }
    } catch (IOException failure) {
      throw new StorageException(
          released.path(), -1, "cannot be deleted: " + failure.getMessage(), failure);
    }
  }

  /// Closes all files, also after a failure.
  void close() throws IOException {
    IOException last = null;
    for (Segment segment : open) {
      try {
        segment.file().close();
      } catch (IOException failure) {
        last = failure;
      }
    }
    if (last != null) {
      throw last;
    }
  }
}
