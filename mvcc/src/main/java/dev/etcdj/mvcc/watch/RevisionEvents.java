package dev.etcdj.mvcc.watch;

import dev.etcdj.mvcc.StoreEvent;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// All events of one revision, in execution order. Thread-safe: immutable, but for what is made
/// when the first watcher asks for it.
///
/// A revision that is too large to be held has no events here, only the index of its keys.
/// Watchers read it from the store.
final class RevisionEvents {
  /// A revision with more events has an index of its keys.
  static final int MAX_UNINDEXED_EVENTS = 256;

  final long revision;
  final WatchEvent[] events;

  /// The wire form of a single event, the usual case, as a list that all watchers share. Read by
  /// every stream; if two make it at once, either will do.
  private volatile @Nullable List<EncodedEvent> single;

  /// Its positions are sub revisions if the revision is large, and otherwise indexes of `events`.
  private final @Nullable KeyBlocks keys;

  /// Collects the events of one revision, and drops them once they weigh more than `largeBytes`.
  static final class Builder {
    final long revision;
    private final long largeBytes;
    private final List<StoreEvent> events = new ArrayList<>();
    private long bytes;
    private KeyBlocks.@Nullable Builder large;

    Builder(long revision, long largeBytes) {
      this.revision = revision;
      this.largeBytes = largeBytes;
    }

    void add(StoreEvent event) {
      events.add(event);
      bytes += WatchEvent.weightOf(event);
      if (bytes > largeBytes) {
        large = large == null ? new KeyBlocks.Builder() : large;
        for (StoreEvent each : events) {
          large.add(new WatchEvent(each), Math.toIntExact(each.revision().sub()));
        }
        events.clear();
      }
    }

    /// The weight of all events, kept or not.
    long bytes() {
      return bytes;
    }

    RevisionEvents build() {
      return new RevisionEvents(revision, events, large == null ? null : large.build());
    }
  }

  static RevisionEvents of(long revision, List<StoreEvent> events, long largeBytes) {
    if (events.size() == 1 && WatchEvent.weightOf(events.getFirst()) <= largeBytes) {
      return new RevisionEvents(revision, events, null);
    }
    Builder builder = new Builder(revision, largeBytes);
    events.forEach(builder::add);
    return builder.build();
  }

  private RevisionEvents(long revision, List<StoreEvent> from, @Nullable KeyBlocks large) {
    this.revision = revision;
    this.events = new WatchEvent[from.size()];
    for (int i = 0; i < events.length; i++) {
      events[i] = new WatchEvent(from.get(i));
      assert events[i].revision() == revision : events[i].revision() + " in " + revision;
    }
    this.keys = events.length > MAX_UNINDEXED_EVENTS ? index(events) : large;
  }

  private static KeyBlocks index(WatchEvent[] events) {
    var builder = new KeyBlocks.Builder();
    for (int i = 0; i < events.length; i++) {
      builder.add(events[i], i);
    }
    return builder.build();
  }

  boolean isIndexed() {
    return keys != null;
  }

  boolean isLarge() {
    return keys != null && events.length == 0;
  }

  long weight() {
    long bytes = 96 + (keys == null ? 0 : keys.heapBytes());
    for (WatchEvent event : events) {
      bytes += event.weight();
    }
    return bytes;
  }

  /// The events held here that `filter` wants and a few others, in execution order. Read only.
  WatchEvent[] candidates(EventFilter filter) {
    if (keys == null || isLarge()) {
      return events;
    }
    List<KeyBlocks.Span> spans = keys.find(filter);
    WatchEvent[] found = new WatchEvent[KeyBlocks.events(spans)];
    int size = 0;
    for (KeyBlocks.Span span : spans) {
      System.arraycopy(events, span.from(), found, size, span.to() - span.from());
      size += span.to() - span.from();
    }
    return found;
  }

  /// The sub revisions at which the store has the events that `filter` wants.
  List<KeyBlocks.Span> storedSpans(EventFilter filter) {
    return keys != null && isLarge()
        ? keys.find(filter)
        : List.of(new KeyBlocks.Span(0, Integer.MAX_VALUE, weight()));
  }

  /// The wire form of the only event.
  List<EncodedEvent> single() {
    List<EncodedEvent> made = single;
    if (made == null) {
      made = List.of(events[0].wire());
      single = made;
    }
    return made;
  }
}
