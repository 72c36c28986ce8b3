package dev.etcdj.server.api.grpc;

import com.google.protobuf.MessageLite;
import dev.etcdj.core.pipeline.Pipeline;
import dev.etcdj.core.pipeline.UnaryLifecycle;
import dev.etcdj.core.pipeline.UnaryOperation;
import dev.etcdj.core.pipeline.UnaryTransport;
import dev.etcdj.proto.check.OwnedBy;
import dev.etcdj.proto.status.EtcdException;
import dev.etcdj.proto.status.RpcError;
import dev.etcdj.proto.wire.WireMessage;
import dev.etcdj.server.transport.call.SendWindow;
import dev.etcdj.server.transport.call.Statuses;
import io.grpc.Context;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.Status;
import org.jspecify.annotations.Nullable;

/// The adapter between a unary gRPC call and its [UnaryLifecycle].
@OwnedBy("event-loop")
final class GrpcUnaryCall<Q extends MessageLite> extends GrpcOrigin<Q>
    implements UnaryTransport, ContextCall {
  private final UnaryLifecycle<Q> lifecycle;
  private final Context context = Context.current();
  private @Nullable Incoming<Q> request;

  GrpcUnaryCall(
      Pipeline pipeline,
      UnaryOperation<Q> operation,
      ServerCall<Incoming<Q>, WireMessage> call,
      Metadata metadata) {
    super(call, metadata);
    this.lifecycle = new UnaryLifecycle<>(pipeline, operation, this, this);
  }

  GrpcUnaryCall<Q> begin() {
    if (lifecycle.admit()) {
      // Two, so that a second message is seen and refused.
      call.request(2);
    }
    return this;
  }

  @Override
  public void onMessage(Incoming<Q> message) {
    if (request == null) {
      request = message;
    } else {
      violated("more than one request message for a unary call");
    }
  }

  @Override
  public void onHalfClose() {
    Incoming<Q> received = request;
    request = null;
    if (received == null) {
      violated("half-closed without a request");
    } else if (received.refusal() != null) {
      lifecycle.fail(received.refusal());
    } else {
      lifecycle.onRequest(received.message(), received.bytes());
    }
  }

  private void violated(String rule) {
    lifecycle.fail(new EtcdException(RpcError.Code.INTERNAL, rule));
  }

  @Override
  public void onCancel() {
    lifecycle.close();
  }

  @Override
  public void onComplete() {
    lifecycle.close();
  }

  @Override
  public Context context() {
    return context;
  }

  @Override
  public void sendResponse(WireMessage response) {
    call.sendHeaders(new Metadata());
    call.sendMessage(response);
    call.close(Status.OK, new Metadata());
  }

  /// gRPC's own server takes a message only as a whole.
  @Override
  public boolean canPace() {
    return call instanceof SendWindow.Paced;
  }

  @Override
  public void sendPaced(WireMessage response) {
    ((SendWindow.Paced) call).pace();
    sendResponse(response);
  }

  @Override
  public void sendError(EtcdException error) {
    call.close(Statuses.of(error), new Metadata());
  }
}
