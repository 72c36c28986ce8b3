package dev.etcdj.core.node;

import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.MessageLite;
import com.google.protobuf.Parser;
import dev.etcdj.core.pipeline.CallExecutor;
import dev.etcdj.core.pipeline.CallOrigin;
import dev.etcdj.core.pipeline.Caller;
import dev.etcdj.core.pipeline.StreamLifecycle;
import dev.etcdj.core.pipeline.StreamTransport;
import dev.etcdj.core.pipeline.UnaryLifecycle;
import dev.etcdj.core.pipeline.UnaryOperation;
import dev.etcdj.core.pipeline.UnaryTransport;
import dev.etcdj.proto.etcdserverpb.WatchCreateRequest;
import dev.etcdj.proto.etcdserverpb.WatchRequest;
import dev.etcdj.proto.etcdserverpb.WatchResponse;
import dev.etcdj.proto.status.EtcdException;
import dev.etcdj.proto.wire.WireMessage;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;

/// The smallest adapter between a client and the pipeline. It passes messages without a transport.
///
/// @param tasks the queue of the calls' event loop
record NodeClient(NodeServices services, Queue<Runnable> tasks)
    implements CallOrigin, CallExecutor {
  /// Starts a unary call. The future completes with its response or its error.
  <Q extends MessageLite, R> CompletableFuture<R> call(String method, Q request, Parser<R> parser) {
    return call(method, request, request.toByteArray(), parser);
  }

  /// The same for a request that was parsed from `bytes`.
  @SuppressWarnings("unchecked")
  <Q extends MessageLite, R> CompletableFuture<R> call(
      String method, Q request, byte[] bytes, Parser<R> parser) {
    CompletableFuture<R> result = new CompletableFuture<>();
    UnaryTransport transport =
        new UnaryTransport() {
          @Override
          public void sendResponse(WireMessage response) {
            result.complete(parse(response, parser));
          }

          @Override
          public void sendError(EtcdException error) {
            result.completeExceptionally(error);
          }
        };
    var operation = (UnaryOperation<Q>) services.operations().find(method);
    var call = new UnaryLifecycle<>(services.pipeline(), operation, this, transport);
    if (call.admit()) {
      call.onRequest(request, bytes);
    }
    return result.whenComplete((_, _) -> enqueue(call::close));
  }

  /// Opens a watch stream with one watcher, and returns the list that its responses are added to.
  List<WatchResponse> watch(WatchCreateRequest create) {
    List<WatchResponse> responses = new ArrayList<>();
    StreamTransport transport =
        new StreamTransport() {
          @Override
          public void request(int count) {}

          @Override
          public boolean isReady() {
            return true;
          }

          @Override
          public void send(WireMessage message) {
            responses.add(parse(message, WatchResponse.parser()));
          }

          @Override
          public void sendStatus(EtcdException error) {
            throw new AssertionError("the watch has ended", error);
          }
        };
    var call = new StreamLifecycle<>(services.pipeline(), services.watch(), this, transport);
    if (call.admit()) {
      call.onOpen();
      call.onRequest(WatchRequest.newBuilder().setCreateRequest(create).build());
    }
    return responses;
  }

  private static <R> R parse(WireMessage message, Parser<R> parser) {
    try {
      return parser.parseFrom(message.toByteArray());
    } catch (InvalidProtocolBufferException e) {
      throw new AssertionError(e);
    }
  }

  @Override
  public Caller caller() {
    return Caller.ANONYMOUS;
  }

  @Override
  public boolean requiresLeader() {
    return false;
  }

  @Override
  public byte[] clientApiVersion() {
    return null;
  }

  @Override
  public Object connection() {
    return services;
  }

  @Override
  public CallExecutor loop() {
    return this;
  }

  @Override
  public void execute(Runnable task) {
    tasks.add(task);
  }

  @Override
  public void enqueue(Runnable task) {
    tasks.add(task);
  }

  @Override
  public void enqueueBackground(Runnable task) {
    tasks.add(task);
  }
}
