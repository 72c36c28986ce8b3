package dev.etcdj.server.service;

import dev.etcdj.proto.etcdserverpb.WatchCreateRequest;
import dev.etcdj.proto.etcdserverpb.WatchRequest;
import dev.etcdj.proto.etcdserverpb.WatchResponse;
import dev.etcdj.proto.status.EtcdException;
import dev.etcdj.proto.status.RpcError;
import dev.etcdj.server.concurrency.RecipeClient;
import dev.etcdj.server.wire.WireMessage;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
import org.jspecify.annotations.Nullable;

/// A watch stream whose client is in this member and takes every message at once. Lives where its
/// origin lives.
final class InProcessWatch implements StreamCall, RecipeClient.Watching {
  private final CallOrigin origin;
  private final Queue<WatchCreateRequest> requests;
  private final RecipeClient.Listener listener;
  private @Nullable StreamHandler<WatchRequest> handler;
  private @Nullable Runnable onClose;
  private int asked;
  private boolean ended;

  InProcessWatch(
      CallOrigin origin, List<WatchCreateRequest> requests, RecipeClient.Listener listener) {
    this.origin = origin;
    this.requests = new ArrayDeque<>(requests);
    this.listener = listener;
  }

  void begin(Pipeline pipeline, WatchOperations.Watch operation) {
    handler = pipeline.open(operation, this);
    sendRequests();
  }

  private void sendRequests() {
    StreamHandler<WatchRequest> serving = handler;
    while (serving != null && asked > 0 && !ended) {
      WatchCreateRequest next = requests.poll();
      if (next == null) {
        return;
      }
      asked--;
      WatchRequest request = WatchRequest.newBuilder().setCreateRequest(next).build();
      loop()
          .enqueue(
              () -> {
                if (!ended) {
                  try {
                    serving.onRequest(request);
                  } catch (EtcdException e) {
                    fail(e);
                  }
                }
              });
    }
  }

  @Override
  public void close() {
    if (ended) {
      return;
    }
    ended = true;
    // The handler may be sending: what it stands on is taken away behind it.
    loop()
        .enqueue(
            () -> {
              Runnable action = onClose;
              onClose = null;
              if (action != null) {
                action.run();
              }
              if (handler != null) {
                handler.onEnd();
              }
            });
  }

  // ---- for the handler --------------------------------------------------------------------------

  @Override
  public void request(int count) {
    asked += count;
    sendRequests();
  }

  @Override
  public void open() {}

  @Override
  public boolean isReady() {
    return !ended;
  }

  @Override
  public void limitQueuedBytes(int bytes) {}

  @Override
  public void send(WireMessage message) {
    if (!ended) {
      listener.received(InProcessClient.parse(message, WatchResponse.parser()));
    }
  }

  @Override
  public boolean sendNext(MessageSource source) {
    WireMessage message = source.poll();
    if (message == null) {
      return false;
    }
    send(message);
    return true;
  }

  @Override
  public void complete() {
    fail(RpcError.STOPPED.exception());
  }

  @Override
  public void fail(EtcdException why) {
    if (!ended) {
      close();
      listener.ended(why);
    }
  }

  @Override
  public void failed(EtcdException why) {
    loop().execute(() -> fail(why));
  }

  @Override
  public boolean hasEnded() {
    return ended;
  }

  @Override
  public void onClose(Runnable action) {
    onClose = action;
  }

  // ---- who calls --------------------------------------------------------------------------------

  @Override
  public Caller caller() {
    return origin.caller();
  }

  @Override
  public boolean requiresLeader() {
    return origin.requiresLeader();
  }

  @Override
  public byte @Nullable [] clientApiVersion() {
    return origin.clientApiVersion();
  }

  @Override
  public Object connection() {
    return origin.connection();
  }

  @Override
  public CallExecutor loop() {
    return origin.loop();
  }
}
