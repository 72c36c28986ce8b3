package dev.etcdj.etcdutl.undo;

import dev.etcdj.client.internal.Errors;
import dev.etcdj.client.kv.KeyRange;
import dev.etcdj.proto.etcdserverpb.WatchCreateRequest;
import dev.etcdj.proto.etcdserverpb.WatchGrpc;
import dev.etcdj.proto.etcdserverpb.WatchProgressRequest;
import dev.etcdj.proto.etcdserverpb.WatchRequest;
import dev.etcdj.proto.etcdserverpb.WatchResponse;
import dev.etcdj.proto.mvccpb.Event;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.Status;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/// Reads past events from a watch, one fragment at a time. The client's `Watcher` would hold all
/// events of a revision, and one delete can have millions.
final class EventReplay extends ClientCall.Listener<WatchResponse> {
  private static final long POLL_MILLIS = 300;
  private static final int MAX_SILENT_POLLS = 200;
  private static final WatchRequest PROGRESS =
      WatchRequest.newBuilder()
          .setProgressRequest(WatchProgressRequest.getDefaultInstance())
          .build();

  /// Has room for the one response that was requested, and for the end of the stream.
  private final BlockingQueue<WatchResponse> responses = new ArrayBlockingQueue<>(2);

  private EventReplay() {}

  /// Passes on the events from revision `first` to `last`.
  ///
  /// @return 0, or the compacted revision if a compaction has ended the replay
  static long read(
      LiveCluster cluster, KeyRange range, long first, long last, Consumer<Event> events)
      throws IOException, InterruptedException {
    ClientCall<WatchRequest, WatchResponse> call = cluster.stream(WatchGrpc.getWatchMethod());
    EventReplay replay = new EventReplay();
    call.start(replay, new Metadata());
    try {
      call.sendMessage(
          WatchRequest.newBuilder()
              .setCreateRequest(
                  WatchCreateRequest.newBuilder()
                      .setKey(range.key())
                      .setRangeEnd(range.end())
                      .setStartRevision(first)
                      .setFragment(true))
              .build());
      long reached = 0;
      while (reached < last) {
        WatchResponse response = replay.next(call);
        if (response.getCompactRevision() != 0) {
          return response.getCompactRevision();
        }
        if (response.getCanceled()) {
          throw new IOException("cannot read the history: " + response.getCancelReason());
        }
        List<Event> received = response.getEventsList();
        received.stream().filter(event -> event.getKv().getModRevision() <= last).forEach(events);
        if (!response.getCreated() && !response.getFragment()) {
          reached =
              received.isEmpty()
                  ? response.getHeader().getRevision()
                  : received.getLast().getKv().getModRevision();
        }
      }
      return 0;
    } finally {
      call.cancel("the replay has ended", null);
    }
  }

  private WatchResponse next(ClientCall<WatchRequest, WatchResponse> call)
      throws IOException, InterruptedException {
    call.request(1);
    for (int poll = 0; poll < MAX_SILENT_POLLS; poll++) {
      WatchResponse response = responses.poll(POLL_MILLIS, TimeUnit.MILLISECONDS);
      if (response != null) {
        return response;
      }
      // The member ignores this request until the watcher has caught up (WATCH-74).
      call.sendMessage(PROGRESS);
    }
    throw new IOException("cannot read the history: the member has sent nothing for a minute");
  }

  @Override
  public void onMessage(WatchResponse response) {
    responses.add(response);
  }

  @Override
  public void onClose(Status status, Metadata trailers) {
    responses.add(
        WatchResponse.newBuilder()
            .setCanceled(true)
            .setCancelReason(Errors.of(status).text())
            .build());
  }
}
