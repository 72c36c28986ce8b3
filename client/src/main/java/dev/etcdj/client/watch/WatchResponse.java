package dev.etcdj.client.watch;

import dev.etcdj.client.transport.ResponseHeader;
import dev.etcdj.proto.status.EtcdException;
import java.util.List;

/// One response of a watch. [Compacted], [Refused], [Failed] and [Closed] are terminal.
public sealed interface WatchResponse {
  /// Events in revision order. The events of one revision are never split.
  record Events(ResponseHeader header, List<Event> events) implements WatchResponse {}

  /// Every event up to `header.revision` has been delivered (WATCH-70).
  record Progress(ResponseHeader header) implements WatchResponse {}

  /// The next revision has been compacted, or the cluster was replaced or restored to an earlier
  /// revision. The reader must read the keys again and watch from that read's revision.
  ///
  /// @param compactRevision the oldest revision that is kept; after a replacement or such a
  ///     restore, the cluster's current revision
  record Compacted(ResponseHeader header, long compactRevision) implements WatchResponse {}

  /// The member refuses the watch, for example for lack of a permission (WATCH-11..16).
  record Refused(ResponseHeader header, String reason) implements WatchResponse {}

  /// The stream failed with an error that a retry cannot fix.
  record Failed(EtcdException error) implements WatchResponse {}

  /// [Watcher#close] was called, or the client closed.
  record Closed() implements WatchResponse {}

  /// Whether this response is terminal.
  default boolean last() {
    return switch (this) {
      case Events ignored -> false;
      case Progress ignored -> false;
      case Compacted ignored -> true;
      case Refused ignored -> true;
      case Failed ignored -> true;
      case Closed ignored -> true;
    };
  }
}
