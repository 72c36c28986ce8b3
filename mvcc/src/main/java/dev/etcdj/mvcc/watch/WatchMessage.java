package dev.etcdj.mvcc.watch;

import com.google.protobuf.ByteString;
import java.util.List;

/// What a stream sends to its client, in this order. `revision` goes into the response header.
public sealed interface WatchMessage {
  /// Id of the watcher; -1 for a failed create and for a progress answer to the whole stream.
  long watchId();

  /// The number of events in this message.
  default int eventCount() {
    return 0;
  }

  /// Whether more parts of the same response follow (WATCH-90).
  default boolean fragment() {
    return false;
  }

  /// A watcher was made (WATCH-30).
  record Created(long watchId, long revision) implements WatchMessage {}

  /// A watcher could not be made (WATCH-11).
  record CreateFailed(long watchId, long revision, String reason) implements WatchMessage {}

  /// All events of one or more whole revisions for one watcher (WATCH-44..46), or a fragment of
  /// them (`fragment`: more parts follow, WATCH-90).
  ///
  /// @param revision the watcher has no event up to it in a later response
  /// @param events shared between watchers
  record Events(long watchId, long revision, List<EncodedEvent> events, boolean fragment)
      implements WatchMessage {
    @Override
    public int eventCount() {
      return events.size();
    }
  }

  /// As [Events], for so many events of one revision that an object for each would take several
  /// times their size.
  ///
  /// @param encoded the field `WatchResponse.events` in wire form, with its tags
  record PackedEvents(
      long watchId, long revision, int eventCount, ByteString encoded, boolean fragment)
      implements WatchMessage {}

  /// The watcher was cancelled.
  ///
  /// @param reason empty if the client asked for that (WATCH-60)
  record Cancelled(long watchId, long revision, String reason) implements WatchMessage {}

  /// The history that the watcher needs is compacted (WATCH-33).
  record Compacted(long watchId, long compactRevision) implements WatchMessage {}

  /// Everything up to `revision` was sent (WATCH-70).
  record Progress(long watchId, long revision) implements WatchMessage {}
}
