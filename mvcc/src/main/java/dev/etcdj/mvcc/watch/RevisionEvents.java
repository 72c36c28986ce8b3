package dev.etcdj.mvcc.watch;

import dev.etcdj.mvcc.StoreEvent;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// All events of one revision, in execution order. Thread-safe: immutable, but for what is made
/// when the first watcher asks for it.
final class RevisionEvents {
  final long revision;
  final WatchEvent[] events;

  /// The wire form of a single event, the usual case, as a list that all watchers share. Read by
  /// every stream; if two make it at once, either will do.
  private volatile @Nullable List<EncodedEvent> single;

  RevisionEvents(long revision, List<StoreEvent> from) {
    this.revision = revision;
    this.events = new WatchEvent[from.size()];
    for (int i = 0; i < events.length; i++) {
      events[i] = new WatchEvent(from.get(i));
      assert events[i].revision() == revision : events[i].revision() + " in " + revision;
    }
  }

  long weight() {
    long bytes = 96;
    for (WatchEvent event : events) {
      bytes += event.weight();
    }
    return bytes;
  }

  /// The wire form of the events that `filter` lets through.
  ///
  /// @param prevKv with previous values, which are looked up in `values` unless known
  List<EncodedEvent> wiresFor(
      EventFilter filter, boolean prevKv, RecentEvents recent, WatchEvent.Values values) {
    if (events.length == 1 && !prevKv) {
      return filter.wants(events[0]) ? single() : List.of();
    }
    List<EncodedEvent> wires = new ArrayList<>();
    for (WatchEvent event : events) {
      if (filter.wants(event)) {
        wires.add(prevKv ? recent.wireWithPrevious(event, values) : event.wire());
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
