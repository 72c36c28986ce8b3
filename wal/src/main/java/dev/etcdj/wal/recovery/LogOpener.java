package dev.etcdj.wal.recovery;

import dev.etcdj.proto.check.StorageException;
import dev.etcdj.raft.log.Bytes;
import dev.etcdj.raft.log.Entry;
import dev.etcdj.raft.log.EntryType;
import dev.etcdj.wal.io.FileStore;
import dev.etcdj.wal.io.FullDisk;
import dev.etcdj.wal.io.StoredFile;
import dev.etcdj.wal.record.RunningCrc;
import dev.etcdj.wal.record.WalRecord;
import dev.etcdj.wal.recovery.SegmentReader.Step;
import dev.etcdj.wal.segment.Segment;
import dev.etcdj.wal.segment.SegmentName;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableSet;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Opens a log's directory: locks all segments and reads them. Only when everything is accepted
/// does it cut a torn tail and make the last segment ready for appends.
public final class LogOpener {
  private static final int COPY_BYTES = 1 << 20;

  /// Behind the name of a segment: what it was before its tail was cut off.
  private static final String ASIDE = ".broken";

  private final FileStore files;
  private final Path directory;
  private final long segmentBytes;
  private final boolean unsafeNoFsync;
  private final RunningCrc crc = new RunningCrc();
  private final List<Segment> segments = new ArrayList<>();
  private final EntryIndex index = new EntryIndex();

  /// The indexes of all configuration changes, and of the snapshots that have replaced the log.
  private final NavigableSet<Long> barriers = new TreeSet<>();

  private Predicate<Entry> needsData = _ -> true;

  /// Whether a damaged end that etcd would cut off counts as a torn tail, and whether one was
  /// found.
  private boolean asEtcd;

  private boolean damagedEnd;

  /// An empty file in the place of the last segment, which etcd reads past.
  private @Nullable Path emptySegment;

  private @Nullable WalRecord lastRecord;
  private long lastRecordOffset;
  private int crcBeforeLastRecord;

  private LogOpener(FileStore files, Path directory, long segmentBytes, boolean unsafeNoFsync) {
    this.files = files;
    this.directory = directory;
    this.segmentBytes = segmentBytes;
    this.unsafeNoFsync = unsafeNoFsync;
  }

  /// What was found.
  ///
  /// @param segments all segments, ascending, locked
  /// @param compactedIndex see [dev.etcdj.wal.WalRecovery]
  /// @param crc the checksum up to the last record
  /// @param end offset behind the last record of the last segment; zeros follow
  /// @param repaired whether a torn tail, or a snapshot that was not finished, was cut off, now or
  ///     at an earlier start
  public record Opened(
      LogReplay.Outcome outcome,
      List<Segment> segments,
      EntryIndex index,
      long compactedIndex,
      RunningCrc crc,
      long end,
      boolean repaired) {}

  /// @param segmentBytes size to which the last segment is preallocated
  /// @param unsafeNoFsync never sync
  /// @param limits what is wanted of the log
  /// @throws StorageException when the log is locked, damaged or cannot be read; nothing was
  ///     changed then
  public static Opened open(
      FileStore files,
      Path directory,
      long segmentBytes,
      boolean unsafeNoFsync,
      ReplayLimits limits) {
    LogOpener opener = new LogOpener(files, directory, segmentBytes, unsafeNoFsync);
    try {
      return opener.open(limits);
    } catch (RuntimeException | Error failure) {
      opener.closeAll(failure);
      throw failure;
    }
  }

  /// What [#read] found.
  ///
  /// @param damagedEnd whether [#open] refuses the log until [#repair] has run
  public record Read(LogReplay.Outcome outcome, boolean damagedEnd) {}

  /// Reads a log as etcd does, without locking or changing it. A torn tail is ignored, and so is a
  /// damaged end that etcd would cut off.
  ///
  /// @param maxSnapshotIndex snapshot records above it are not used
  /// @param needsData chooses the entries that keep their data
  /// @throws StorageException when the log has other damage or cannot be read
  public static Read read(
      FileStore files, Path directory, long maxSnapshotIndex, Predicate<Entry> needsData) {
    LogOpener opener = new LogOpener(files, directory, Long.MAX_VALUE, false);
    opener.needsData = needsData;
    return opener.asEtcd(
        () -> {
          opener.openAll(FileStore.Access.READ);
          return new Read(
              opener.replay(ReplayLimits.all(maxSnapshotIndex)).outcome(), opener.damagedEnd);
        });
  }

  /// Cuts off the end that [#read] ignores, and keeps a copy of the segment as [#open] does.
  ///
  /// @throws StorageException when the log is locked, has other damage, or the disk fails
  public static void repair(FileStore files, Path directory, long segmentBytes) {
    LogOpener opener = new LogOpener(files, directory, segmentBytes, false);
    opener.needsData = _ -> false;
    var _ = opener.asEtcd(() -> opener.open(ReplayLimits.all(Long.MAX_VALUE)));
  }

  /// Runs `work` with etcd's tolerance, and closes the segments.
  private <T> T asEtcd(Supplier<T> work) {
    asEtcd = true;
    try {
      T result = work.get();
      for (Segment segment : segments) {
        segment.file().close();
      }
      return result;
    } catch (IOException failure) {
      closeAll(failure);
      throw new StorageException(directory, -1, "cannot be closed", failure);
    } catch (RuntimeException | Error failure) {
      closeAll(failure);
      throw failure;
    }
  }

  private Opened open(ReplayLimits limits) {
    openAll(FileStore.Access.WRITE);
    Replayed found = replay(limits);
    makeReady(segments.getLast(), found.end(), found.torn());
    boolean repaired = segments.stream().anyMatch(segment -> files.exists(aside(segment)));
    long compacted = compactedIndex(found.outcome().snapshot().index());
    return new Opened(
        found.outcome(), List.copyOf(segments), index, compacted, crc, found.end(), repaired);
  }

  /// The log reaches back beyond its snapshot record, but not beyond a barrier. What precedes a
  /// leader's snapshot may never have been committed. What precedes a configuration change may not
  /// lead to the store's contents, because a restore or a recovery has changed them at that point.
  /// The entry after the barrier is given up too, so that the term before the first one is known.
  private long compactedIndex(long snapshotIndex) {
    Long barrier = barriers.floor(snapshotIndex);
    long oldest = Math.max(index.firstIndex(), barrier == null ? 0 : barrier + 1);
    return oldest < snapshotIndex && index.term(oldest) >= 0 ? oldest : snapshotIndex;
  }

  /// @param end offset behind the last valid record of the last segment
  /// @param torn whether other bytes than zeros follow
  private record Replayed(LogReplay.Outcome outcome, long end, boolean torn) {}

  private Replayed replay(ReplayLimits limits) {
    LogReplay replay = new LogReplay(limits, segments.getFirst().name().firstIndex());
    Segment last = segments.getLast();
    long end = 0;
    boolean torn = false;
    for (Segment segment : segments) {
      SegmentReader reader = new SegmentReader(segment.path(), segment.file(), crc, 0);
      Step stop = readAll(segment, reader, replay);
      end = reader.position();
      switch (stop) {
        case Step.Good good -> throw new AssertionError(good);
        case Step.End() -> {}
        case Step.Damaged(String expected, String found) -> {
          if (!asEtcd || !segment.equals(last) || !reader.endsLogForEtcd()) {
            throw new StorageException(segment.path(), end, expected, found);
          }
          damagedEnd = true;
          torn = true;
        }
        case Step.Torn(String expected, String found, boolean endsFile) -> {
          boolean truncated = endsFile && isShort(segment);
          if (!segment.equals(last) || (truncated && !asEtcd)) {
            throw new StorageException(segment.path(), end, expected, found);
          }
          damagedEnd |= truncated;
          torn = true;
        }
      }
    }
    LogReplay.Outcome outcome = replay.finish(last.path(), end);
    if (outcome.snapshotUnfinished() && lastRecord instanceof WalRecord.Snapshot) {
      // The commit that makes this snapshot of a leader valid did not reach the disk, so no other
      // member relies on it. If it stayed, entries that do not continue it could follow it.
      end = lastRecordOffset;
      crc.startFrom(crcBeforeLastRecord);
      torn = true;
    }
    return new Replayed(outcome, end, torn);
  }

  /// Is durable before the tail is cut off and stays as long as its segment, so that no later start
  /// takes the log for one that has lost nothing.
  private Path aside(Segment segment) {
    return directory.resolve(segment.name().fileName() + ASIDE);
  }

  /// The last segment has its full size before it has its name, and keeps it until it is cut behind
  /// a whole record. So when it is shorter and ends within a record, no crash did that: what it has
  /// lost may have been promised.
  private boolean isShort(Segment last) {
    try {
      return last.file().size() < segmentBytes;
    } catch (IOException failure) {
      throw new StorageException(last.path(), -1, "cannot be measured", failure);
    }
  }

  /// Segments that are opened for writing are locked.
  private void openAll(FileStore.Access access) {
    try {
      long expected = -1;
      for (SegmentName name : SegmentName.among(files.list(directory))) {
        Path path = directory.resolve(name.fileName());
        if (expected >= 0 && name.sequence() != expected) {
          throw new StorageException(
              path, -1, "segment with sequence " + expected, "sequence " + name.sequence());
        }
        expected = name.sequence() + 1;
        StoredFile file = files.open(path, access);
        segments.add(new Segment(name, path, file));
        if (access == FileStore.Access.WRITE && !file.tryLock()) {
          throw new StorageException(path, -1, "in use by another process");
        }
      }
      if (asEtcd && segments.size() > 1 && segments.getLast().file().size() == 0) {
        emptySegment = segments.getLast().path();
        segments.removeLast().file().close();
        damagedEnd = true;
      }
    } catch (IOException failure) {
      throw new StorageException(
          directory, -1, "cannot be opened: " + failure.getMessage(), failure);
    }
    if (segments.isEmpty()) {
      throw new StorageException(directory, -1, "a log", "no segment");
    }
  }

  /// Feeds all good records to `replay`. A segment gets its name only when its head is durable, so
  /// the head is never torn.
  ///
  /// @return what ended the reading
  private Step readAll(Segment segment, SegmentReader reader, LogReplay replay) {
    Path path = segment.path();
    int records = 0;
    Step step;
    int crcBefore = crc.value();
    while ((step = reader.next()) instanceof Step.Good(WalRecord record)) {
      long offset = reader.frameStart();
      lastRecord = record;
      lastRecordOffset = offset;
      crcBeforeLastRecord = crcBefore;
      if (records == 0 && !(record instanceof WalRecord.Checksum)) {
        throw new StorageException(path, offset, "a checksum record", record.toString());
      }
      if (records == 1 && !(record instanceof WalRecord.Metadata)) {
        throw new StorageException(path, offset, "a metadata record", record.toString());
      }
      records++;
      switch (record) {
        case WalRecord.Checksum(int value) -> chain(value, path, offset);
        case WalRecord.Metadata(var metadata) -> replay.metadata(metadata, path, offset);
        case WalRecord.LogEntry(var entry) -> {
          replay.entry(trimmed(entry), path, offset);
          index.add(entry, segment, offset, crcBefore);
          if (entry.type() != EntryType.NORMAL) {
            barriers.add(entry.index());
          }
        }
        case WalRecord.State(var state) -> replay.state(state);
        case WalRecord.Snapshot(var snapshot) -> {
          replay.snapshot(snapshot, path, offset);
          if (index.term(snapshot.index()) != snapshot.term()) {
            barriers.add(snapshot.index());
          }
        }
      }
      crcBefore = crc.value();
    }
    if (records < 2) {
      throw new StorageException(
          path,
          reader.position(),
          "a checksum and a metadata record",
          SegmentReader.describe(step));
    }
    return step;
  }

  private Entry trimmed(Entry entry) {
    return needsData.test(entry)
        ? entry
        : new Entry(entry.term(), entry.index(), entry.type(), Bytes.EMPTY);
  }

  /// The oldest segment that is left may begin with any checksum; each other one begins with the
  /// checksum at the end of the segment before it.
  private void chain(int value, Path path, long offset) {
    boolean oldest = path.equals(segments.getFirst().path()) && offset == 0;
    if (!oldest && crc.value() != value) {
      throw new StorageException(
          path,
          offset,
          "checksum " + Integer.toHexString(crc.value()),
          "checksum " + Integer.toHexString(value));
    }
    crc.startFrom(value);
  }

  /// Cuts the last segment behind its last record and makes everything up to its full size zero
  /// again: the remains of a write that did not finish must not follow a later record.
  private void makeReady(Segment last, long end, boolean torn) {
    StoredFile file = last.file();
    try {
      if (torn) {
        keepAside(last);
      }
      if (emptySegment != null) {
        files.delete(emptySegment);
      }
      file.truncate(end);
      file.preallocate(segmentBytes);
      if (!unsafeNoFsync) {
        file.sync();
      }
      for (String name : files.list(directory)) {
        if (name.endsWith(".tmp") || isAsideOfNone(name)) {
          files.delete(directory.resolve(name));
        }
      }
      if (!unsafeNoFsync) {
        // The last process may have been killed between renaming a segment and syncing its name.
        files.syncDirectory(directory);
      }
    } catch (IOException failure) {
      String reason = FullDisk.reason(files, directory, segmentBytes - end, failure);
      throw new StorageException(
          last.path(), end, "cannot be made ready for appends: " + reason, failure);
    }
  }

  private boolean isAsideOfNone(String name) {
    return name.endsWith(ASIDE)
        && segments.stream().noneMatch(segment -> aside(segment).endsWith(name));
  }

  private void keepAside(Segment segment) throws IOException {
    Path aside = aside(segment);
    files.delete(aside);
    try (StoredFile copy = files.open(aside, FileStore.Access.CREATE)) {
      ByteBuffer buffer = ByteBuffer.allocateDirect(COPY_BYTES);
      for (long at = 0; segment.file().read(buffer.clear(), at) > 0; ) {
        int bytes = buffer.flip().remaining();
        copy.write(buffer, at);
        at += bytes;
      }
      copy.sync();
    }
    files.syncDirectory(directory);
  }

  private void closeAll(Throwable failure) {
    for (Segment segment : segments) {
      try {
        segment.file().close();
      } catch (IOException second) {
        failure.addSuppressed(second);
      }
    }
  }
}
