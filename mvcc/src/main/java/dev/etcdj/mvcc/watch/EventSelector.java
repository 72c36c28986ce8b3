package dev.etcdj.mvcc.watch;

import dev.etcdj.proto.check.OwnedBy;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/// Selects one watcher's events from one revision, and counts that work for its stream.
@OwnedBy("event-loop")
final class EventSelector {
  /// The event loop reads this much of a large revision by itself. Those rows have just been
  /// written or scanned, and a round trip to watch-sync for each watcher would cost more than the
  /// read.
  private static final int MAX_STORED_EVENTS = 4 * KeyBlocks.BLOCK_EVENTS;

  private static final int MAX_STORED_BYTES = 256 << 10;

  private final ClientStream stream;
  private final SyncedGroup group;
  private final HistorySource history;
  private final RecentBlocks blocks;
  private boolean lacksPrevious;

  EventSelector(ClientStream stream, WatchHub hub) {
    this.stream = stream;
    this.group = hub.group;
    this.history = hub.history;
    this.blocks = hub.blocks;
  }

  /// @param recent whether `at` is among the recent events
  /// @param prevKv whether to add previous values
  /// @return null if watch-sync has to look up previous values ([#lacksPrevious]), or to read the
  ///     events as a [LargeResponse]
  @Nullable List<EncodedEvent> select(
      RevisionEvents at, boolean recent, EventFilter filter, boolean prevKv) {
    lacksPrevious = false;
    stream.countWork(1);
    if (at.events.length == 1 && !prevKv) {
      return filter.wants(at.events[0]) ? at.single() : List.of();
    }
    if (at.isLarge()) {
      return readStored(at, filter, prevKv);
    }
    Function<WatchEvent, @Nullable EncodedEvent> withPrevious =
        recent ? this::recentWithPrevious : WatchEvent::knownWithPrevious;
    return encode(at.candidates(filter), filter, prevKv ? withPrevious : WatchEvent::wire);
  }

  /// Whether the last [#select] failed because a previous value is not known yet.
  boolean lacksPrevious() {
    return lacksPrevious;
  }

  private @Nullable List<EncodedEvent> readStored(
      RevisionEvents at, EventFilter filter, boolean prevKv) {
    List<KeyBlocks.Span> spans = at.storedSpans(filter);
    if (spans.isEmpty()) {
      return List.of();
    }
    int count = KeyBlocks.events(spans);
    stream.countWork(count / KeyBlocks.BLOCK_EVENTS);
    if (count > MAX_STORED_EVENTS
        || KeyBlocks.bytes(spans) > MAX_STORED_BYTES
        || !history.tryHold()) {
      return null;
    }
    try {
      WatchEvent[] events = blocks.read(at.revision, spans);
      // Compaction is announced before it removes anything.
      if (events.length < count && at.revision < history.compactedRevision()) {
        return null;
      }
      return encode(
          events, filter, event -> prevKv ? event.encodeWithPrevious(history) : event.wire());
    } finally {
      history.release();
    }
  }

  private @Nullable List<EncodedEvent> encode(
      WatchEvent[] events,
      EventFilter filter,
      Function<WatchEvent, @Nullable EncodedEvent> encoder) {
    stream.countWork(events.length);
    List<EncodedEvent> wires = new ArrayList<>();
    long bytes = 0;
    for (WatchEvent event : events) {
      if (filter.wants(event)) {
        EncodedEvent wire = encoder.apply(event);
        if (wire == null) {
          lacksPrevious = true;
          return null;
        }
        bytes += wire.size();
        if (bytes > group.largeBytes) {
          return null;
        }
        wires.add(wire);
      }
    }
    return wires;
  }

  /// Looks the previous value up here. If watch-sync did it, newer events would arrive meanwhile,
  /// and a watcher of a busy range would never become synced again.
  ///
  /// @return null while the store is being replaced, which the event loop must not wait for
  private @Nullable EncodedEvent recentWithPrevious(WatchEvent event) {
    EncodedEvent known = event.knownWithPrevious();
    if (known != null || !history.tryHold()) {
      return known;
    }
    try {
      return group.recent.wireWithPrevious(event, history);
    } finally {
      history.release();
    }
  }
}
