package dev.etcdj.mvcc.watch;

import dev.etcdj.mvcc.StoreEvent;
import java.util.ArrayList;
import java.util.List;

/// One watcher's way through a revision that is too large for one response. watch-sync reads the
/// watcher's events from the store a part at a time, and the stream sends each part as a fragment,
/// whether or not the watcher has asked for fragments.
///
/// It belongs to watch-sync from a request for history to its grant, and otherwise to the stream.
final class LargeRevision {
  /// Rows per step of watch-sync, so that a watcher that wants few of them holds up no other.
  private static final int ROWS_PER_STEP = 10_000;

  /// An [EncodedEvent], the headers of its arrays and its slot in the part.
  private static final int EVENT_BYTES = 72;

  final long revision;

  /// The heap that a part may take, unless it is a single event.
  final long maxPartBytes;

  private final EventFilter filter;
  private final boolean prevKv;

  private List<EncodedEvent> part = new ArrayList<>();
  private long partBytes;
  private long nextSub;
  private int rowsLeft;

  /// Whether another event follows those in `part`.
  private boolean full;

  /// Whether no event follows those in `part`.
  private boolean complete;

  LargeRevision(long revision, StoreWatcher watcher, long maxPartBytes) {
    this.revision = revision;
    this.filter = watcher.filter;
    this.prevKv = watcher.prevKv;
    this.maxPartBytes = maxPartBytes;
  }

  /// Reads on. The stream checks afterwards that no compaction has passed the revision.
  ///
  /// @return whether a part is ready
  boolean read(HistorySource history) {
    rowsLeft = ROWS_PER_STEP;
    history.scanRevision(revision, nextSub, stored -> visit(stored, history));
    complete = !full && rowsLeft > 0;
    return hasPart();
  }

  private boolean visit(StoreEvent stored, HistorySource history) {
    WatchEvent event = new WatchEvent(stored);
    if (filter.wants(event)) {
      EncodedEvent wire = prevKv ? event.encodeWithPrevious(history) : event.wire();
      long bytes = (long) EVENT_BYTES + wire.size();
      full = !part.isEmpty() && partBytes + bytes > maxPartBytes;
      if (full) {
        return false;
      }
      part.add(wire);
      partBytes += bytes;
    }
    nextSub = stored.revision().sub() + 1;
    return --rowsLeft > 0;
  }

  boolean hasPart() {
    return full || complete;
  }

  /// Whether the part that is ready is the last one.
  boolean isComplete() {
    return complete;
  }

  List<EncodedEvent> takePart() {
    List<EncodedEvent> taken = part;
    part = new ArrayList<>();
    partBytes = 0;
    full = false;
    return taken;
  }
}
