package dev.etcdj.mvcc.watch;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicReferenceArray;
import org.jspecify.annotations.Nullable;

/// The blocks of large revisions that streams have read last. Watchers are marked in key order, so
/// the next one often needs the same block. Holds about 1 MiB at most. Thread-safe.
final class RecentBlocks {
  private static final int SLOTS = 64;
  private static final int MAX_STORED_BYTES = 8 << 10;

  private record Rows(long revision, List<KeyBlocks.Span> spans, WatchEvent[] events) {}

  private final HistorySource history;
  private final AtomicReferenceArray<@Nullable Rows> slots = new AtomicReferenceArray<>(SLOTS);

  RecentBlocks(HistorySource history) {
    this.history = history;
  }

  /// The events in `spans` that no compaction had removed when they were read. Read only.
  WatchEvent[] read(long revision, List<KeyBlocks.Span> spans) {
    int slot = spans.getFirst().from() / KeyBlocks.BLOCK_EVENTS % SLOTS;
    Rows known = slots.get(slot);
    if (known != null && known.revision == revision && known.spans.equals(spans)) {
      return known.events;
    }
    List<WatchEvent> read = new ArrayList<>();
    for (KeyBlocks.Span span : spans) {
      history.scanRevision(
          revision, span.from(), span.to(), stored -> read.add(new WatchEvent(stored)));
    }
    WatchEvent[] events = read.toArray(new WatchEvent[0]);
    if (events.length == KeyBlocks.BLOCK_EVENTS && KeyBlocks.bytes(spans) <= MAX_STORED_BYTES) {
      slots.set(slot, new Rows(revision, spans, events));
    }
    return events;
  }
}
