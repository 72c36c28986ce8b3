package dev.etcdj.server.api.service.lock;

import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.MessageLite;
import com.google.protobuf.Parser;
import dev.etcdj.core.pipeline.CallExecutor;
import dev.etcdj.core.pipeline.CallOrigin;
import dev.etcdj.core.pipeline.Pipeline;
import dev.etcdj.core.pipeline.UnaryLifecycle;
import dev.etcdj.core.pipeline.UnaryOperation;
import dev.etcdj.core.pipeline.UnaryTransport;
import dev.etcdj.core.service.watch.WatchOperations;
import dev.etcdj.proto.etcdserverpb.DeleteRangeRequest;
import dev.etcdj.proto.etcdserverpb.DeleteRangeResponse;
import dev.etcdj.proto.etcdserverpb.LeaseGrantRequest;
import dev.etcdj.proto.etcdserverpb.LeaseGrantResponse;
import dev.etcdj.proto.etcdserverpb.TxnRequest;
import dev.etcdj.proto.etcdserverpb.TxnResponse;
import dev.etcdj.proto.etcdserverpb.WatchCreateRequest;
import dev.etcdj.proto.status.EtcdException;
import dev.etcdj.proto.wire.WireMessage;
import dev.etcdj.server.admission.RequestClass;
import dev.etcdj.server.admission.policy.OverloadControl;
import dev.etcdj.server.api.concurrency.RecipeClient;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/// The API for calls that are made of other calls. Each of these goes through the pipeline like a
/// client's own, with the identity of the call that it is made for.
public final class InProcessClient implements RecipeClient {
  /// The operations that locks and elections stand on.
  public record Api(
      Pipeline pipeline,
      OverloadControl overload,
      UnaryOperation<TxnRequest> txn,
      UnaryOperation<DeleteRangeRequest> delete,
      UnaryOperation<LeaseGrantRequest> grant,
      WatchOperations.Watch watch) {}

  private final Api api;
  private final CallOrigin origin;
  private final RequestClass requestClass;
  private boolean written;

  /// @param requestClass the class of the outer call
  InProcessClient(Api api, CallOrigin origin, RequestClass requestClass) {
    this.api = api;
    this.origin = origin;
    this.requestClass = requestClass;
  }

  /// Whether one of its writes was applied.
  boolean hasWritten() {
    return written;
  }

  @Override
  public CompletableFuture<TxnResponse> txn(TxnRequest request) {
    return call(api.txn(), request, TxnResponse.parser());
  }

  @Override
  public CompletableFuture<DeleteRangeResponse> delete(DeleteRangeRequest request) {
    return call(api.delete(), request, DeleteRangeResponse.parser());
  }

  @Override
  public CompletableFuture<LeaseGrantResponse> grant(LeaseGrantRequest request) {
    return call(api.grant(), request, LeaseGrantResponse.parser());
  }

  @Override
  public Watching watch(List<WatchCreateRequest> requests, Listener listener) {
    return new InProcessWatch(api, origin, requests, listener).begin();
  }

  private <Q extends MessageLite, R> CompletableFuture<R> call(
      UnaryOperation<Q> operation, Q request, Parser<R> responses) {
    Result<R> result = new Result<>(origin.loop(), responses, new CompletableFuture<>());
    UnaryLifecycle<Q> call = new UnaryLifecycle<>(api.pipeline(), operation, origin, result);
    // Work that has begun is finished, or undone, ahead of new writes.
    call.admit(api.overload().acquireNested(call, written ? RequestClass.CONTROL : requestClass));
    call.start(request, null);
    return result.future.whenComplete(
        (_, _) -> {
          written |= call.isApplied();
          call.close();
        });
  }

  private record Result<R>(CallExecutor loop, Parser<R> responses, CompletableFuture<R> future)
      implements UnaryTransport {
    @Override
    public void sendResponse(WireMessage response) {
      R parsed = parse(response, responses);
      loop.execute(() -> future.complete(parsed));
    }

    @Override
    public void sendError(EtcdException error) {
      future.completeExceptionally(error);
    }
  }

  public static <R> R parse(WireMessage message, Parser<R> parser) {
    try {
      return parser.parseFrom(message.toByteArray());
    } catch (InvalidProtocolBufferException e) {
      throw new IllegalStateException("the member cannot parse its own response", e);
    }
  }
}
