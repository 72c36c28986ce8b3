package dev.etcdj.server.api.grpc;

import com.google.protobuf.MessageLite;
import dev.etcdj.core.pipeline.Pipeline;
import dev.etcdj.core.pipeline.StreamLifecycle;
import dev.etcdj.core.pipeline.StreamOperation;
import dev.etcdj.core.pipeline.StreamTransport;
import dev.etcdj.proto.check.OwnedBy;
import dev.etcdj.proto.status.EtcdException;
import dev.etcdj.proto.wire.WireMessage;
import dev.etcdj.server.transport.call.ConnectionAttributes;
import dev.etcdj.server.transport.call.Gzip;
import dev.etcdj.server.transport.call.Statuses;
import dev.etcdj.server.transport.grpcnetty.MessageBuffers;
import dev.etcdj.server.transport.grpcnetty.PackedMessages;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.Status;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/// The adapter between a streaming gRPC call and its [StreamLifecycle].
@OwnedBy("event-loop")
final class GrpcStreamCall<Q extends MessageLite> extends GrpcOrigin<Q> implements StreamTransport {
  private final StreamLifecycle<Q> lifecycle;
  private final String method;
  private final PackedMessages.Meter meter;
  private final boolean packs;
  private final LongSupplier readPauses;

  GrpcStreamCall(
      Pipeline pipeline,
      StreamOperation<Q> operation,
      ServerCall<Incoming<Q>, WireMessage> call,
      Metadata metadata,
      PackedMessages.Meter meter) {
    super(call, metadata);
    this.lifecycle = new StreamLifecycle<>(pipeline, operation, this, this);
    this.method = operation.name();
    this.meter = meter;
    // grpc-java would compress the packed messages as one.
    this.packs = MessageBuffers.serve(call) && !Gzip.isUsed(metadata);
    this.readPauses = ConnectionAttributes.readPauses(call);
  }

  GrpcStreamCall<Q> begin() {
    if (lifecycle.admit()) {
      lifecycle.onOpen();
    }
    return this;
  }

  @Override
  public void onMessage(Incoming<Q> message) {
    if (message.refusal() != null) {
      lifecycle.fail(message.refusal());
    } else {
      lifecycle.onRequest(message.message());
    }
  }

  @Override
  public void onHalfClose() {
    lifecycle.onHalfClose();
  }

  @Override
  public void onReady() {
    lifecycle.onReady();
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
  public void request(int count) {
    call.request(count);
  }

  @Override
  public void sendHeaders() {
    call.sendHeaders(new Metadata());
  }

  @Override
  public boolean isReady() {
    return call.isReady();
  }

  @Override
  public long readPauses() {
    return readPauses.getAsLong();
  }

  @Override
  public void limitQueuedBytes(int bytes) {
    call.setOnReadyThreshold(bytes);
  }

  @Override
  public void send(WireMessage message) {
    call.sendMessage(message);
  }

  @Override
  public boolean sendBatch(WireMessage first, StreamLifecycle.Messages source) {
    PackedMessages packed = new PackedMessages(first);
    boolean more = !packs || pack(packed, source);
    packed.prepare(method, meter);
    call.sendMessage(packed);
    return more;
  }

  /// Adds the messages that fit.
  ///
  /// @return whether there may be more
  private static boolean pack(PackedMessages packed, StreamLifecycle.Messages source) {
    while (source.allowsBatching()) {
      WireMessage message = source.poll();
      if (message == null) {
        return false;
      }
      if (!packed.add(message)) {
        source.putBack(message);
        return true;
      }
    }
    return true;
  }

  @Override
  public void sendStatus(@Nullable EtcdException error) {
    call.close(error == null ? Status.OK : Statuses.of(error), new Metadata());
  }
}
