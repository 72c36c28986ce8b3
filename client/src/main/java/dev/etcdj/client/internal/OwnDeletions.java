package dev.etcdj.client.internal;

import com.google.protobuf.ByteString;
import java.util.Collection;
import java.util.concurrent.ConcurrentNavigableMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.AtomicInteger;

/// Counts the requests of one client that may have deleted the key of one of its locks. A holder
/// that deletes its key has unlocked, while one whose key vanishes otherwise has lost its lock.
///
/// Thread: safe.
public final class OwnDeletions {
  private static final ByteString NO_END = ByteString.copyFrom(new byte[] {0});

  private final ConcurrentNavigableMap<ByteString, AtomicInteger> counts =
      new ConcurrentSkipListMap<>(ByteString.unsignedLexicographicalComparator());

  OwnDeletions() {}

  /// Returns a new counter for the requests that are sent from now until [#forget].
  public AtomicInteger track(ByteString key) {
    AtomicInteger count = new AtomicInteger();
    counts.put(key, count);
    return count;
  }

  /// Stops counting for `key`.
  public void forget(ByteString key) {
    counts.remove(key);
  }

  /// Returns the counters of the keys in a range (KV-32..34).
  public Collection<AtomicInteger> within(ByteString key, ByteString end) {
    if (end.isEmpty()) {
      return counts.subMap(key, true, key, true).values();
    }
    if (end.equals(NO_END)) {
      return counts.tailMap(key).values();
    }
    boolean empty = ByteString.unsignedLexicographicalComparator().compare(key, end) > 0;
    return counts.subMap(key, empty ? key : end).values();
  }
}
