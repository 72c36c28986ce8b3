package dev.etcdj.server.api.service.lock;

import dev.etcdj.core.pipeline.CallErrors;
import dev.etcdj.core.pipeline.CallOrigin;
import dev.etcdj.core.pipeline.StreamLifecycle;
import dev.etcdj.core.pipeline.StreamTransport;
import dev.etcdj.core.refusal.RefusalReason;
import dev.etcdj.mvcc.watch.WatchStream;
import dev.etcdj.proto.check.OwnedBy;
import dev.etcdj.proto.etcdserverpb.WatchCreateRequest;
import dev.etcdj.proto.etcdserverpb.WatchRequest;
import dev.etcdj.proto.etcdserverpb.WatchResponse;
import dev.etcdj.proto.status.EtcdException;
import dev.etcdj.proto.wire.WireMessage;
import dev.etcdj.server.api.concurrency.RecipeClient;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
import org.jspecify.annotations.Nullable;

/// The adapter of a watch stream whose client is in this member and takes every message at once.
@OwnedBy("event-loop")
final class InProcessWatch implements StreamTransport, RecipeClient.Watching {
  private final StreamLifecycle<WatchRequest> call;
  private final Queue<WatchCreateRequest> requests;
  private final RecipeClient.Listener listener;
  private boolean closed;

  InProcessWatch(
      InProcessClient.Api api,
      CallOrigin origin,
      List<WatchCreateRequest> requests,
      RecipeClient.Listener listener) {
    this.call = new StreamLifecycle<>(api.pipeline(), api.watch(), origin, this);
    this.requests = new ArrayDeque<>(requests);
    this.listener = listener;
    call.admit(api.overload().acquireNested(call));
  }

  InProcessWatch begin() {
    call.start();
    return this;
  }

  @Override
  public void close() {
    closed = true;
    // Later, because the listener may call this while the handler sends.
    call.loop().enqueue(call::close);
  }

  @Override
  public void request(int count) {
    for (int i = 0; i < count && !requests.isEmpty(); i++) {
      WatchRequest request = WatchRequest.newBuilder().setCreateRequest(requests.remove()).build();
      call.loop().enqueue(() -> call.onRequest(request));
    }
  }

  @Override
  public boolean isReady() {
    return !closed;
  }

  @Override
  public void send(WireMessage message) {
    if (closed) {
      return;
    }
    WatchResponse response = InProcessClient.parse(message, WatchResponse.parser());
    if (response.getCancelReason().startsWith(WatchStream.TOO_MANY_WATCHERS)) {
      // A listener takes a cancellation for a compaction, and would watch again at once.
      sendStatus(RefusalReason.sizeLimitExceeded(response.getCancelReason()));
    } else {
      listener.received(response);
    }
  }

  @Override
  public void sendStatus(@Nullable EtcdException error) {
    if (!closed) {
      close();
      listener.ended(error != null ? error : CallErrors.stopped());
    }
  }
}
