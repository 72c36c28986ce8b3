package dev.etcdj.mvcc.watch;

import com.google.protobuf.ByteString;
import dev.etcdj.mvcc.StoreEvent;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// All events of one revision, in execution order. Thread-safe: immutable, but for what is made
/// when the first watcher asks for it.
///
/// A revision that is too large to be held has no events here, only the bounds of its keys.
/// Watchers read it from the store as a [LargeRevision].
final class RevisionEvents {
  final long revision;
  final WatchEvent[] events;

  /// The wire form of a single event, the usual case, as a list that all watchers share. Read by
  /// every stream; if two make it at once, either will do.
  private volatile @Nullable List<EncodedEvent> single;

  /// The first and the last key that a large revision has changed; null for any other.
  private final @Nullable Bounds large;

  private record Bounds(byte[] first, byte[] last) {}

  /// Collects the events of one revision, and drops them once they weigh more than `largeBytes`.
  static final class Builder {
    private static final Comparator<ByteString> ORDER =
        ByteString.unsignedLexicographicalComparator();

    final long revision;
    private final long largeBytes;
    private final List<StoreEvent> events = new ArrayList<>();
    private long bytes;
    private @Nullable ByteString first;
    private @Nullable ByteString last;

    Builder(long revision, long largeBytes) {
      this.revision = revision;
      this.largeBytes = largeBytes;
    }

    void add(StoreEvent event) {
      events.add(event);
      bytes += WatchEvent.weightOf(event);
      if (bytes > largeBytes) {
        for (StoreEvent each : events) {
          first = first == null || ORDER.compare(each.key(), first) < 0 ? each.key() : first;
          last = last == null || ORDER.compare(each.key(), last) > 0 ? each.key() : last;
        }
        events.clear();
      }
    }

    /// The weight of all events, kept or not.
    long bytes() {
      return bytes;
    }

    RevisionEvents build() {
      return new RevisionEvents(
          revision,
          events,
          first == null || last == null
              ? null
              : new Bounds(first.toByteArray(), last.toByteArray()));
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

  private RevisionEvents(long revision, List<StoreEvent> from, @Nullable Bounds large) {
    this.large = large;
    this.revision = revision;
    this.events = new WatchEvent[from.size()];
    for (int i = 0; i < events.length; i++) {
      events[i] = new WatchEvent(from.get(i));
      assert events[i].revision() == revision : events[i].revision() + " in " + revision;
    }
  }

  boolean isLarge() {
    return large != null;
  }

  /// Whether the revision is large and may hold events for `filter`.
  boolean isLargeFor(EventFilter filter) {
    return large != null && filter.range().overlaps(large.first, large.last);
  }

  long weight() {
    long bytes = 96L + (large == null ? 0 : large.first.length + large.last.length);
    for (WatchEvent event : events) {
      bytes += event.weight();
    }
    return bytes;
  }

  /// The wire form of the events that `filter` lets through.
  ///
  /// @param prevKv with previous values, which are looked up in `values` unless known
  /// @return null if they are not held here, or exceed `largeBytes` with their previous values
  @Nullable List<EncodedEvent> wiresFor(
      EventFilter filter,
      boolean prevKv,
      RecentEvents recent,
      WatchEvent.Values values,
      long largeBytes) {
    if (events.length == 1 && !prevKv) {
      return filter.wants(events[0]) ? single() : List.of();
    }
    if (isLargeFor(filter)) {
      return null;
    }
    List<EncodedEvent> wires = new ArrayList<>();
    long bytes = 0;
    for (WatchEvent event : events) {
      if (filter.wants(event)) {
        wires.add(prevKv ? recent.wireWithPrevious(event, values) : event.wire());
        bytes += wires.getLast().size();
        if (bytes > largeBytes) {
          return null;
        }
      }
    }
    return wires;
  }

  private List<EncodedEvent> single() {
    List<EncodedEvent> made = single;
    if (made == null) {
      made = List.of(events[0].wire());
      single = made;
    }
    return made;
  }
}
