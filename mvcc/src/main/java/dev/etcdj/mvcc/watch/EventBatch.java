package dev.etcdj.mvcc.watch;

import dev.etcdj.proto.check.OwnedBy;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Gathers the events of one response to an unsynced watcher: whole revisions, up to a number of
/// them (WATCH-46) and a size that keeps the event loop's turn short.
@OwnedBy("event-loop")
final class EventBatch {
  static final long MAX_BYTES = 128 << 10;

  private final StoreWatcher watcher;
  private final int maxRevisions;
  private final long compacted;
  private final EventSelector selector;
  private final List<EncodedEvent> wires = new ArrayList<>();
  private int revisions;
  private long bytes;
  private boolean lacksPrevious;
  private @Nullable RevisionEvents large;

  /// @param compacted revision below which nothing can be read, previous values included
  EventBatch(StoreWatcher watcher, int maxRevisions, long compacted, EventSelector selector) {
    this.selector = selector;
    this.watcher = watcher;
    this.maxRevisions = maxRevisions;
    this.compacted = compacted;
  }

  /// Adds what the watcher wants of `at`.
  ///
  /// @param recent whether `at` is among the recent events
  /// @return false when nothing of `at` was taken, because the batch is full, the revision is
  ///     large, or a previous value must be looked up first
  boolean take(RevisionEvents at, boolean recent) {
    if (revisions == maxRevisions || bytes >= MAX_BYTES) {
      return false;
    }
    // A previous value may have been looked up before compaction removed it (WATCH-58).
    boolean prevKv = watcher.prevKv && at.revision > compacted;
    List<EncodedEvent> selected = selector.select(at, recent, watcher.filter, prevKv);
    if (selected == null) {
      lacksPrevious = selector.lacksPrevious();
      large = lacksPrevious ? null : at;
      return false;
    }
    if (!selected.isEmpty()) {
      wires.addAll(selected);
      bytes += Fragments.encodedBytes(selected);
      revisions++;
    }
    return true;
  }

  boolean isEmpty() {
    return wires.isEmpty();
  }

  /// Whether [#take] refused because a previous value is not known yet.
  boolean lacksPrevious() {
    return lacksPrevious;
  }

  /// The revision that [#take] refused because it needs a [LargeResponse].
  @Nullable RevisionEvents large() {
    return large;
  }

  List<EncodedEvent> wires() {
    return wires;
  }
}
