package dev.etcdj.wal;

import dev.etcdj.raft.log.Entry;
import dev.etcdj.wal.io.FileStore;
import dev.etcdj.wal.io.FullDisk;
import dev.etcdj.wal.io.StoredFile;
import dev.etcdj.wal.segment.SegmentPreparer;
import java.io.IOException;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/// Allocates disk space for an append before it is written. A failed write stops the member, but a
/// failed allocation leaves the records as they are, so it can be tried again.
record TailSpace(FileStore files, Path directory, long segmentBytes, SegmentPreparer preparer) {

  /// The most that a record takes, apart from an entry's data and a snapshot's members.
  private static final int RECORD_BYTES = 80;

  /// The most that the head of a segment takes, and the hard states of one append.
  private static final int THREE_RECORDS_BYTES = 3 * RECORD_BYTES;

  /// A snapshot record, with the IDs of up to 80 members.
  private static final int SNAPSHOT_BYTES = 1 << 10;

  /// Where there is space for an append.
  enum Place {
    THIS_SEGMENT,
    NEXT_SEGMENT,
    NOWHERE
  }

  /// @param end the offset in `tail` at which the append would begin
  /// @throws IOException if an allocation fails for another cause than a full disk
  Place allocate(StoredFile tail, long end, WalAppend append) throws IOException {
    long bytes = maxBytesOf(append);
    // As in etcd, the last append of a segment reaches beyond the preallocated size.
    FullDisk full = end + bytes <= segmentBytes ? null : extend(tail, end + bytes);
    boolean moves =
        full != null && THREE_RECORDS_BYTES + bytes <= segmentBytes && preparer.prepareIfSpace();
    preparer.waitingFor(moves ? null : full);
    if (full == null) {
      return Place.THIS_SEGMENT;
    }
    return moves ? Place.NEXT_SEGMENT : Place.NOWHERE;
  }

  private @Nullable FullDisk extend(StoredFile tail, long size) throws IOException {
    long missing = size - tail.size();
    try {
      tail.preallocate(size);
      return null;
    } catch (IOException failure) {
      FullDisk full = FullDisk.causeOf(failure, files, directory, missing);
      if (full == null) {
        throw failure;
      }
      return full;
    }
  }

  private static long maxBytesOf(WalAppend append) {
    long bytes = THREE_RECORDS_BYTES + (append.snapshot() == null ? 0 : SNAPSHOT_BYTES);
    for (Entry entry : append.entries()) {
      bytes += RECORD_BYTES + entry.data().length();
    }
    return bytes;
  }
}
