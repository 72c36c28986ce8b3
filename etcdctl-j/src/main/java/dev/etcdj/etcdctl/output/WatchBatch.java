package dev.etcdj.etcdctl.output;

import dev.etcdj.client.transport.ResponseHeader;
import dev.etcdj.client.watch.Event;
import dev.etcdj.client.watch.WatchResponse;
import java.util.List;
import java.util.Optional;

/// A response of a watch, with the fields that it has in etcd's Go client.
record WatchBatch(
    ResponseHeader header, List<Event> events, long compactRevision, boolean canceled) {
  /// Empty for an end that no member has announced.
  static Optional<WatchBatch> of(WatchResponse response) {
    return Optional.ofNullable(
        switch (response) {
          case WatchResponse.Events batch ->
              new WatchBatch(batch.header(), batch.events(), 0, false);
          case WatchResponse.Progress idle -> new WatchBatch(idle.header(), List.of(), 0, false);
          case WatchResponse.Compacted late ->
              new WatchBatch(late.header(), List.of(), late.compactRevision(), true);
          case WatchResponse.Refused _ -> new WatchBatch(ResponseHeader.NONE, List.of(), 0, true);
          case WatchResponse.Failed _, WatchResponse.Closed _ -> null;
        });
  }
}
