package dev.etcdj.mvcc.watch;

import dev.etcdj.proto.check.OwnedBy;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/// Gathers the events of one response to an unsynced watcher: whole revisions, up to a number of
/// them (WATCH-46) and a size that keeps the event loop's turn short.
@OwnedBy("event-loop")
final class EventBatch {
  private static final long MAX_BYTES = 128 << 10;

  private final StoreWatcher watcher;
  private final int maxRevisions;
  private final long compacted;
  private final long largeBytes;
  private final List<EncodedEvent> wires = new ArrayList<>();
  private int revisions;
  private long bytes;
  private boolean lacksPrevious;
  private boolean foundLarge;

  /// @param compacted revision below which nothing can be read, previous values included
  EventBatch(StoreWatcher watcher, int maxRevisions, long compacted, long largeBytes) {
    this.largeBytes = largeBytes;
    this.watcher = watcher;
    this.maxRevisions = maxRevisions;
    this.compacted = compacted;
  }

  /// Adds what the watcher wants of `at`.
  ///
  /// @param withPrevious gives an event with prev_kv, or null when that is not at hand
  /// @return false when nothing of `at` was taken, because the batch is full, the revision is
  ///     large, or a previous value must be looked up first
  boolean take(RevisionEvents at, Function<WatchEvent, @Nullable EncodedEvent> withPrevious) {
    if (revisions == maxRevisions || bytes >= MAX_BYTES) {
      return false;
    }
    if (at.isLargeFor(watcher.filter)) {
      foundLarge = true;
      return false;
    }
    long revisionBytes = 0;
    int before = wires.size();
    for (WatchEvent event : at.events) {
      if (!watcher.filter.wants(event)) {
        continue;
      }
      EncodedEvent wire = watcher.prevKv ? withPrevious.apply(event) : event.wire();
      revisionBytes += wire == null ? 0 : wire.size();
      if (wire == null || revisionBytes > largeBytes) {
        wires.subList(before, wires.size()).clear();
        lacksPrevious = wire == null;
        foundLarge = wire != null;
        return false;
      }
      if (watcher.prevKv && at.revision - 1 < compacted) {
        // The previous value was looked up before compaction removed it (WATCH-58).
        wire = event.wire();
      }
      wires.add(wire);
      bytes += wire.size();
    }
    if (wires.size() > before) {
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

  /// Whether [#take] refused because the revision has to be sent in parts.
  boolean foundLarge() {
    return foundLarge;
  }

  List<EncodedEvent> wires() {
    return wires;
  }
}
