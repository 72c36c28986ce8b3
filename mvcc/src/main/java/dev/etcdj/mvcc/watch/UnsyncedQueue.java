package dev.etcdj.mvcc.watch;

import dev.etcdj.proto.check.OwnedBy;
import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.SequencedMap;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicInteger;

/// The order in which the unsynced watchers of one stream take turns.
///
/// Watchers that need the same chunk go one after the other, in a *round*, so that it is read once.
/// Every second round is for those furthest behind, which gathers scattered watchers into one pass
/// over the history. The others are for the watcher that has waited longest, so that none starves.
///
/// Invariant: `next` of a watcher does not change while it is in this queue.
@OwnedBy("event-loop")
final class UnsyncedQueue {
  private record Place(long revision, long arrival) {
    static final Comparator<Place> ORDER =
        Comparator.comparingLong(Place::revision).thenComparingLong(Place::arrival);
  }

  private final Deque<StoreWatcher> round = new ArrayDeque<>();

  // The watchers that wait for a later round, in two orders.
  private final TreeMap<Place, StoreWatcher> byRevision = new TreeMap<>(Place.ORDER);
  private final SequencedMap<StoreWatcher, Place> byArrival = new LinkedHashMap<>();

  /// How many of the watchers are following ones. Other threads read it.
  private final AtomicInteger following = new AtomicInteger();

  private long arrivals;
  private boolean furthestFirst;
  private boolean roundIsOpen;

  boolean isEmpty() {
    return round.isEmpty() && byArrival.isEmpty();
  }

  /// Any thread.
  boolean hasFollowing() {
    return following.get() > 0;
  }

  void add(StoreWatcher watcher) {
    Place place = new Place(watcher.next, arrivals++);
    byRevision.put(place, watcher);
    byArrival.put(watcher, place);
    count(watcher, 1);
  }

  /// Puts a watcher back that could not use its turn.
  void addFirst(StoreWatcher watcher) {
    round.addFirst(watcher);
    count(watcher, 1);
  }

  /// Removes a watcher, unless it is in the present round.
  void remove(StoreWatcher watcher) {
    Place place = byArrival.remove(watcher);
    if (place != null) {
      byRevision.remove(place);
      count(watcher, -1);
    }
  }

  /// Removes the cancelled watchers from the present round.
  void dropCancelled() {
    round.stream().filter(watcher -> watcher.cancelled).forEach(watcher -> count(watcher, -1));
    round.removeIf(watcher -> watcher.cancelled);
  }

  /// Takes the next watcher from a queue that is not empty.
  StoreWatcher take() {
    if (!round.isEmpty()) {
      count(round.getFirst(), -1);
      return round.remove();
    }
    roundIsOpen = true;
    StoreWatcher first =
        furthestFirst ? byRevision.firstEntry().getValue() : byArrival.firstEntry().getKey();
    furthestFirst = !furthestFirst;
    remove(first);
    return first;
  }

  /// The revisions `from` to `through` are in memory. The first such call in a round adds the
  /// watchers that need them.
  void fillRound(long from, long through) {
    if (roundIsOpen) {
      roundIsOpen = false;
      var served = byRevision.subMap(new Place(from, 0), new Place(through + 1, 0)).values();
      round.addAll(served);
      served.forEach(byArrival::remove);
      served.clear();
    }
  }

  private void count(StoreWatcher watcher, int change) {
    if (watcher.following) {
      following.addAndGet(change);
    }
  }
}
