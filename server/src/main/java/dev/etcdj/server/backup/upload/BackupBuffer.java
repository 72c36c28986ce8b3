package dev.etcdj.server.backup.upload;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.etcdj.proto.files.Digests;
import dev.etcdj.raft.log.Entry;
import dev.etcdj.raft.log.EntryType;
import dev.etcdj.server.backup.archive.BackupEntry;
import dev.etcdj.server.backup.archive.LogHeader.Fingerprint;
import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// The applied entries that the backup may still lack. Every member keeps them, so that any member
/// can continue the backup. At the limit the oldest entries are dropped, and the backup then needs
/// a new snapshot. Thread-safe.
///
/// It also divides the backup's memory. In 64ths, the entries get 32, the upload of a log object
/// 10, that of a snapshot 15, and the object that a check reads 6.
final class BackupBuffer {
  /// The objects that hold an entry.
  private static final int OVERHEAD_BYTES = 160;

  private static final int MAX_OBJECT_BYTES = 4 << 20;

  private static final long MAX_ENTRY_BYTES = 128L << 20;

  private final long memoryBytes;
  private final long maxBytes;

  /// Invariant: contiguous by index.
  @GuardedBy("this")
  private final ArrayDeque<Applied> entries = new ArrayDeque<>();

  @GuardedBy("this")
  private long bytes;

  @GuardedBy("this")
  private long gaps;

  /// An entry, and when this member applied it.
  ///
  /// @param isLate whether the cluster may have committed it long before
  record Applied(BackupEntry entry, BackupClock.Reading at, boolean isLate) {
    long index() {
      return entry.index();
    }

    int bytes() {
      return entry.bytes();
    }

    long timeMillis() {
      return entry.timeMillis();
    }
  }

  BackupBuffer(long memoryBytes) {
    this.memoryBytes = memoryBytes;
    this.maxBytes = Math.min(memoryBytes / 2, MAX_ENTRY_BYTES);
  }

  /// The limit of the entries in one log object. An upload holds about five copies of them.
  int logObjectBytes() {
    return Math.clamp(memoryBytes / 32, 1, MAX_OBJECT_BYTES);
  }

  /// The size of a snapshot's parts. An upload holds up to fifteen copies of one: three parts are
  /// in flight, and the HTTP client buffers each again.
  int partBytes() {
    return Math.clamp(memoryBytes / 64, 1, MAX_OBJECT_BYTES);
  }

  /// Adds an entry that was applied. It ignores one that it has had.
  synchronized void add(Applied next) {
    Applied last = entries.peekLast();
    if (last != null && next.index() <= last.index()) {
      return;
    }
    if (last != null && next.index() > last.index() + 1) {
      // The leader's snapshot has replaced the entries between them.
      entries.clear();
      bytes = 0;
      gaps++;
    }
    entries.add(next);
    bytes += next.bytes() + OVERHEAD_BYTES;
    while (bytes > maxBytes && entries.size() > 1) {
      dropFirst();
    }
  }

  /// Drops the entries below `index`, but never the last one.
  synchronized void dropBefore(long index) {
    while (entries.size() > 1 && entries.getFirst().index() < index) {
      dropFirst();
    }
  }

  @GuardedBy("this")
  private void dropFirst() {
    bytes -= entries.removeFirst().bytes() + OVERHEAD_BYTES;
  }

  long maxBytes() {
    return maxBytes;
  }

  /// The memory that the entries take.
  synchronized long bytes() {
    return bytes;
  }

  /// How often a snapshot of the leader has replaced the entries.
  synchronized long gaps() {
    return gaps;
  }

  /// Whether the entries should be uploaded without waiting for the interval.
  synchronized boolean isFilling() {
    return entries.size() > 1 && bytes > maxBytes / 4;
  }

  /// 0 if there are no entries.
  synchronized long lastIndex() {
    return entries.isEmpty() ? 0 : entries.getLast().index();
  }

  synchronized Window window() {
    return new Window(new ArrayList<>(entries));
  }

  /// The entries at one moment.
  record Window(List<Applied> entries) {
    /// 0 if there are no entries.
    long lastIndex() {
      return entries.isEmpty() ? 0 : entries.getLast().index();
    }

    boolean has(long index) {
      return !entries.isEmpty() && entries.getFirst().index() <= index && index <= lastIndex();
    }

    BackupEntry get(long index) {
      return applied(index).entry();
    }

    Applied applied(long index) {
      return entries.get((int) (index - entries.getFirst().index()));
    }

    /// Returns the entries behind `index` that fit into `maxBytes`, and at least one if any exists.
    /// They end where the wall clock has jumped.
    List<Applied> after(long index, long maxBytes) {
      List<Applied> taken = new ArrayList<>();
      long bytes = 0;
      for (long next = index + 1; has(next); next++) {
        bytes += get(next).bytes();
        if (!taken.isEmpty()
            && (bytes > maxBytes || applied(next).at().jumps() != taken.getFirst().at().jumps())) {
          break;
        }
        taken.add(applied(next));
      }
      return taken;
    }

    /// Returns the fingerprint of the log that ends at `lastIndex`.
    Fingerprint fingerprint(long lastIndex) {
      for (long index = lastIndex; has(index); index--) {
        Entry entry = get(index).entry();
        if (entry.type() == EntryType.NORMAL && !entry.data().isEmpty()) {
          return new Fingerprint(index, hash(index, lastIndex));
        }
      }
      return Fingerprint.NONE;
    }

    /// Whether this log has `theirs` at `lastIndex`; null if it lacks the entries to tell.
    @Nullable Boolean matches(Fingerprint theirs, long lastIndex) {
      return has(theirs.fromIndex()) && has(lastIndex)
          ? hash(theirs.fromIndex(), lastIndex) == theirs.hash()
          : null;
    }

    private long hash(long fromIndex, long lastIndex) {
      MessageDigest sha256 = Digests.sha256();
      for (long index = fromIndex; index <= lastIndex; index++) {
        Entry entry = get(index).entry();
        sha256.update(ByteBuffer.allocate(16).putLong(entry.term()).putLong(index).array());
        sha256.update(entry.data().unsafeArray());
      }
      return ByteBuffer.wrap(sha256.digest()).getLong();
    }
  }
}
