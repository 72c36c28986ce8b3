package dev.etcdj.client.watch;

import dev.etcdj.client.kv.KeyRange;
import java.util.EnumSet;
import java.util.Set;

/// What to watch.
///
/// ```java
/// WatchRequest deletions = WatchRequest.of(jobs).without(Set.of(Event.Type.PUT));
/// ```
///
/// @param startRevision the first revision to deliver; 0: the first one after the watch is created
/// @param prevKv whether events carry the pair they replaced
/// @param progressNotify whether the member sends periodic progress notifications (WATCH-71)
/// @param without the event types to filter out
/// @param bufferedResponses how many responses the client buffers for a slow reader, at least 1;
///     beyond that, backpressure pauses only this watch
/// Source: etcdserverpb.WatchCreateRequest.
public record WatchRequest(
    KeyRange range,
    long startRevision,
    boolean prevKv,
    boolean progressNotify,
    Set<Event.Type> without,
    int bufferedResponses) {
  private static final int DEFAULT_BUFFER = 16;

  /// Copies the set.
  public WatchRequest {
    without = Set.copyOf(without);
    if (bufferedResponses < 1) {
      throw new IllegalArgumentException("bufferedResponses " + bufferedResponses);
    }
  }

  /// All events of `range` from now on.
  public static WatchRequest of(KeyRange range) {
    return new WatchRequest(
        range, 0, false, false, EnumSet.noneOf(Event.Type.class), DEFAULT_BUFFER);
  }

  /// Changes the first revision.
  public WatchRequest from(long revision) {
    return new WatchRequest(range, revision, prevKv, progressNotify, without, bufferedResponses);
  }

  /// Changes whether events carry the pair they replaced.
  public WatchRequest withPrevKv(boolean value) {
    return new WatchRequest(
        range, startRevision, value, progressNotify, without, bufferedResponses);
  }

  /// Changes whether the member sends progress notifications.
  public WatchRequest withProgressNotify(boolean value) {
    return new WatchRequest(range, startRevision, prevKv, value, without, bufferedResponses);
  }

  /// Changes the event types to filter out.
  public WatchRequest without(Set<Event.Type> value) {
    return new WatchRequest(range, startRevision, prevKv, progressNotify, value, bufferedResponses);
  }

  /// Changes how many responses are buffered.
  public WatchRequest withBufferedResponses(int value) {
    return new WatchRequest(range, startRevision, prevKv, progressNotify, without, value);
  }
}
