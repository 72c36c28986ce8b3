package dev.etcdj.server.grpc;

import com.google.protobuf.MessageLite;
import dev.etcdj.proto.status.EtcdException;
import dev.etcdj.server.eventloop.CallLoop;
import dev.etcdj.server.service.Caller;
import dev.etcdj.server.service.StreamCall;
import dev.etcdj.server.service.StreamHandler;
import dev.etcdj.server.service.StreamOperation;
import dev.etcdj.server.wire.WireMessage;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.Status;
import org.jspecify.annotations.Nullable;

/// One stream, from its first byte to its status. Lives on its [CallLoop].
final class GrpcStreamCall<Q extends MessageLite> extends ServerCall.Listener<Incoming<Q>>
    implements StreamCall {
  private final GrpcMethod<Q, StreamOperation<Q>> method;
  private final ServerCall<Incoming<Q>, WireMessage> call;
  private final Metadata metadata;
  private final PackedMessages.Meter meter;
  private final CallLoop loop = CallLoop.current();
  private final boolean packs;

  /// Null until the stream is served.
  private @Nullable StreamHandler<Q> handler;

  /// A message that had no place beside those before it.
  private @Nullable WireMessage next;

  private @Nullable Runnable onClose;
  private boolean headersSent;
  private boolean ended;

  GrpcStreamCall(
      GrpcMethod<Q, StreamOperation<Q>> method,
      ServerCall<Incoming<Q>, WireMessage> call,
      Metadata metadata,
      PackedMessages.Meter meter) {
    this.method = method;
    this.call = call;
    this.metadata = metadata;
    this.meter = meter;
    this.packs = MessageBuffers.serve(call);
  }

  /// The call was admitted.
  void begin() {
    handler = method.pipeline().open(method.operation(), this);
  }

  // ---- from the client --------------------------------------------------------------------------

  @Override
  public void onMessage(Incoming<Q> message) {
    StreamHandler<Q> serving = handler;
    if (ended || serving == null) {
      return;
    }
    try {
      serving.onRequest(message.message());
    } catch (RuntimeException e) {
      method.pipeline().thrown(method.operation(), this, e);
    }
  }

  @Override
  public void onHalfClose() {
    StreamHandler<Q> serving = handler;
    if (ended || serving == null) {
      return;
    }
    try {
      serving.onHalfClose();
    } catch (RuntimeException e) {
      method.pipeline().thrown(method.operation(), this, e);
    }
  }

  @Override
  public void onReady() {
    StreamHandler<Q> serving = handler;
    if (!ended && serving != null) {
      serving.onReady();
    }
  }

  @Override
  public void onCancel() {
    end();
  }

  @Override
  public void onComplete() {
    end();
  }

  private void end() {
    if (ended) {
      return;
    }
    ended = true;
    next = null;
    Runnable action = onClose;
    onClose = null;
    if (action != null) {
      action.run();
    }
    if (handler != null) {
      handler.onEnd();
    }
  }

  // ---- for the handler --------------------------------------------------------------------------

  @Override
  public Caller caller() {
    return CallMetadata.caller(call, metadata);
  }

  @Override
  public boolean requiresLeader() {
    return CallMetadata.requiresLeader(metadata);
  }

  @Override
  public byte @Nullable [] clientApiVersion() {
    return CallMetadata.clientApiVersion(metadata);
  }

  @Override
  public boolean hasEnded() {
    return ended;
  }

  @Override
  public Object connection() {
    return GrpcMethod.connection(call);
  }

  @Override
  public CallLoop loop() {
    return loop;
  }

  @Override
  public void onClose(Runnable action) {
    Runnable first = onClose;
    onClose =
        first == null
            ? action
            : () -> {
              first.run();
              action.run();
            };
  }

  @Override
  public void request(int count) {
    call.request(count);
  }

  @Override
  public void open() {
    if (!headersSent) {
      headersSent = true;
      call.sendHeaders(new Metadata());
    }
  }

  @Override
  public boolean isReady() {
    return call.isReady();
  }

  @Override
  public void limitQueuedBytes(int bytes) {
    call.setOnReadyThreshold(bytes);
  }

  @Override
  public void send(WireMessage message) {
    open();
    call.sendMessage(message);
  }

  @Override
  public boolean sendNext(MessageSource source) {
    WireMessage first = poll(source);
    if (first == null) {
      return false;
    }
    open();
    PackedMessages packed = new PackedMessages(first);
    boolean more = !packs || pack(packed, source);
    packed.prepare(method.operation().name(), meter);
    call.sendMessage(packed);
    return more;
  }

  private @Nullable WireMessage poll(MessageSource source) {
    WireMessage kept = next;
    if (kept != null) {
      next = null;
      return kept;
    }
    return source.poll();
  }

  /// Adds what fits.
  ///
  /// @return whether there may be more
  private boolean pack(PackedMessages packed, MessageSource source) {
    while (source.mayFollow()) {
      WireMessage message = source.poll();
      if (message == null) {
        return false;
      }
      if (!packed.add(message)) {
        next = message;
        return true;
      }
    }
    return true;
  }

  @Override
  public void complete() {
    close(Status.OK);
  }

  @Override
  public void fail(EtcdException why) {
    close(Statuses.of(why));
  }

  private void close(Status status) {
    if (!ended) {
      end();
      call.close(status, new Metadata());
    }
  }

  @Override
  public void failed(EtcdException why) {
    loop.execute(() -> fail(why));
  }
}
