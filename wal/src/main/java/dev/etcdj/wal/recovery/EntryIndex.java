package dev.etcdj.wal.recovery;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.etcdj.proto.check.StorageException;
import dev.etcdj.raft.log.Entry;
import dev.etcdj.wal.record.RunningCrc;
import dev.etcdj.wal.record.WalRecord;
import dev.etcdj.wal.recovery.SegmentReader.Step;
import dev.etcdj.wal.segment.Segment;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/// Finds entries in the segments and reads them back. The index is sparse, as Kafka's is: it has
/// one position for each span of entries, and a read scans from there.
///
/// An entry that overwrites another always begins a span, and ends the spans before it. So a read
/// never reaches a record that was overwritten.
///
/// Thread-safe. The lock is never held during a read of a file.
///
/// Invariant: the spans cover `firstIndex` to `lastIndex` without a gap.
public final class EntryIndex {
  /// The most that a read scans in vain. A segment of 64 MB has about 250 spans.
  private static final int SPAN_BYTES = 256 << 10;

  /// Entries of one term that follow each other in one segment. It ends where the next one begins.
  ///
  /// @param offset of the first entry's record
  /// @param crc the running checksum before that record
  private record Span(long first, long term, Segment segment, long offset, int crc) {
    boolean isIn(Segment other) {
      return segment.name().sequence() == other.name().sequence();
    }
  }

  @GuardedBy("this")
  private final NavigableMap<Long, Span> spans = new TreeMap<>();

  /// The span that the next entry may extend.
  @GuardedBy("this")
  private @Nullable Span open;

  @GuardedBy("this")
  private long lastIndex;

  /// Notes the record of `entry`, which replaces all entries from its index on. After a gap, which
  /// a leader's snapshot leaves, the index begins again.
  ///
  /// @param crc the running checksum before the record
  public synchronized void add(Entry entry, Segment segment, long offset, int crc) {
    long index = entry.index();
    if (index != lastIndex + 1) {
      (index > lastIndex ? spans : spans.tailMap(index)).clear();
      open = null;
    }
    if (open == null
        || open.term != entry.term()
        || !open.isIn(segment)
        || offset - open.offset >= SPAN_BYTES) {
      open = new Span(index, entry.term(), segment, offset, crc);
      spans.put(index, open);
    }
    lastIndex = index;
  }

  /// Forgets the entries of the oldest segment.
  public synchronized void remove(Segment oldest) {
    while (!spans.isEmpty() && spans.firstEntry().getValue().isIn(oldest)) {
      spans.pollFirstEntry();
    }
  }

  /// Returns the index of the oldest entry, or 0 if there is none.
  public synchronized long firstIndex() {
    return spans.isEmpty() ? 0 : spans.firstKey();
  }

  /// Returns the term of the entry at `index`, or -1 if there is none.
  public synchronized long term(long index) {
    Span span = spanOf(index);
    return span == null ? -1 : span.term;
  }

  /// Returns the index from which the entries through `last` take about `bytes` in the segments.
  public synchronized long firstWithin(long last, long bytes) {
    long first = last + 1;
    long left = bytes;
    Span later = null;
    for (Span span : spans.headMap(last, true).descendingMap().values()) {
      if (later != null) {
        left -= later.isIn(span.segment) ? later.offset - span.offset : SPAN_BYTES;
      }
      if (left < 0) {
        break;
      }
      first = span.first;
      later = span;
    }
    return first;
  }

  @GuardedBy("this")
  private @Nullable Span spanOf(long index) {
    Map.Entry<Long, Span> found = index <= lastIndex ? spans.floorEntry(index) : null;
    return found == null ? null : found.getValue();
  }

  /// Reads the entries `from` ≤ index < `to`, which must have been written to their file. It stops
  /// once it has `maxBytes`, and before an entry that the WAL does not hold.
  ///
  /// @throws StorageException if a record is damaged or cannot be read
  public List<Entry> read(long from, long to, long maxBytes) {
    List<Entry> entries = new ArrayList<>();
    long left = Math.max(1, maxBytes);
    while (from + entries.size() < to && left > 0) {
      long next = from + entries.size();
      Span span;
      long end;
      synchronized (this) {
        span = spanOf(next);
        Long following = spans.higherKey(next);
        end = Math.min(to, following == null ? lastIndex + 1 : following);
      }
      if (span == null) {
        break;
      }
      SegmentReader reader = readerAt(span);
      for (long index = span.first; index < end && left > 0; index++) {
        Entry entry = nextEntry(reader, span, index);
        if (index >= next) {
          entries.add(entry);
          left -= entry.size();
        }
      }
    }
    return entries;
  }

  private static SegmentReader readerAt(Span span) {
    RunningCrc crc = new RunningCrc();
    crc.startFrom(span.crc);
    return new SegmentReader(span.segment.path(), span.segment.file(), crc, span.offset);
  }

  /// Skips the hard states and snapshot records that lie between the entries.
  private static Entry nextEntry(SegmentReader reader, Span span, long index) {
    Step step = reader.next();
    while (step instanceof Step.Good good && !(good.record() instanceof WalRecord.LogEntry)) {
      step = reader.next();
    }
    if (step instanceof Step.Good(WalRecord.LogEntry(Entry entry))
        && entry.index() == index
        && entry.term() == span.term) {
      return entry;
    }
    String found = SegmentReader.describe(step);
    String expected = "entry " + index + " of term " + span.term;
    throw new StorageException(span.segment.path(), reader.position(), expected, found);
  }
}
