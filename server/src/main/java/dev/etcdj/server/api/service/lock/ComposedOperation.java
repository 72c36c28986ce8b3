package dev.etcdj.server.api.service.lock;

import com.google.protobuf.MessageLite;
import dev.etcdj.core.pipeline.Call;
import dev.etcdj.core.pipeline.CallErrors;
import dev.etcdj.core.pipeline.LearnerPolicy;
import dev.etcdj.core.pipeline.UnaryCall;
import dev.etcdj.core.pipeline.UnaryOperation;
import dev.etcdj.core.refusal.OverloadedException;
import dev.etcdj.core.refusal.RefusalReason;
import dev.etcdj.core.statemachine.auth.Permission;
import dev.etcdj.proto.status.EtcdException;
import dev.etcdj.proto.status.RpcError;
import dev.etcdj.server.admission.RequestClass;
import dev.etcdj.server.api.concurrency.Pending;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;

/// An RPC that is made of calls to others. These pass all stages with the identity of its caller,
/// so nothing is asked of him before.
abstract class ComposedOperation<Q extends MessageLite, R extends MessageLite>
    extends UnaryOperation<Q> {
  private final InProcessClient.Api api;

  ComposedOperation(String name, Q example, InProcessClient.Api api) {
    super(name, example, LearnerPolicy.REFUSED);
    this.api = api;
  }

  @Override
  public final Permission permission(Q request) {
    return Permission.NOTHING;
  }

  @Override
  public final Route route(Q request) {
    return Route.COMPOSED;
  }

  /// Makes the calls. What is pending is cancelled when the caller is gone.
  abstract Pending<R> compose(InProcessClient client, Q request);

  /// For what answers soon: once begun, it is done whether or not somebody waits.
  static <R> Pending<R> soon(CompletableFuture<R> answer) {
    return new Pending<>(answer, () -> {});
  }

  @Override
  protected final void read(UnaryCall<Q> call) {
    InProcessClient client = new InProcessClient(api, call, RequestClass.of(name()));
    Pending<R> pending = compose(client, call.request());
    call.onClose(pending.cancel());
    var _ =
        pending
            .answer()
            .whenComplete(
                (reply, failure) -> {
                  if (client.hasWritten()) {
                    call.markApplied();
                  }
                  if (failure == null) {
                    call.reply(reply);
                  } else {
                    fail(call, failure);
                  }
                });
  }

  private void fail(Call call, Throwable failure) {
    Throwable cause =
        failure instanceof CompletionException && failure.getCause() != null
            ? failure.getCause()
            : failure;
    switch (cause) {
      case EtcdException e -> call.fail(ofComposed(e));
      case RuntimeException e -> CallErrors.failCall(call, name(), e);
      default -> CallErrors.failCall(call, name(), new IllegalStateException(cause));
    }
  }

  /// Returns the client's error for the error of a nested call. It keeps its text and loses its
  /// code (CONC-2), unless clients act on that code: the member stops or cannot serve, or the
  /// request exceeds a size limit.
  static EtcdException ofComposed(EtcdException inner) {
    if (inner instanceof OverloadedException refused
        && refused.reason() == RefusalReason.SIZE_LIMIT) {
      return inner;
    }
    return switch (inner.code()) {
      case CANCELED, DEADLINE_EXCEEDED, UNKNOWN -> inner;
      default ->
          inner.text().equals(RpcError.STOPPED.text())
                  || inner.text().equals(RpcError.MEMBER_CANNOT_SERVE.text())
              ? inner
              : new EtcdException(RpcError.Code.UNKNOWN, inner.text());
    };
  }
}
