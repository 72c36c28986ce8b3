package dev.etcdj.core.pipeline;

import com.google.protobuf.ByteString;
import com.google.protobuf.MessageLite;
import dev.etcdj.core.pipeline.UnaryOperation.Route;
import dev.etcdj.core.statemachine.wire.WatchReply;
import dev.etcdj.proto.check.OwnedBy;
import dev.etcdj.proto.etcdserverpb.RangeRequest;
import dev.etcdj.proto.etcdserverpb.WatchCreateRequest;
import dev.etcdj.proto.etcdserverpb.WatchRequest;
import dev.etcdj.proto.status.EtcdException;
import dev.etcdj.proto.status.RpcError;
import dev.etcdj.proto.v3electionpb.LeaderRequest;
import dev.etcdj.proto.wire.WireMessage;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.Queue;
import org.jspecify.annotations.Nullable;

/// Keeps a [RequestRecord] for each request of one stream, and passes the record to the
/// [RequestObserver] when the request ends. A stream responds in the order of its requests, so each
/// response belongs to the oldest pending record. The queue of records is bounded, because the
/// stream's handler limits the number of requests that wait for a response.
@OwnedBy("event-loop")
final class StreamRecords {
  /// The observer is notified only after a watch stream has sent this many bytes of events, so that
  /// most messages need no call to the observer.
  private static final int EVENT_STEP_BYTES = 16 << 10;

  private static final int MAX_KEY_BYTES = 256;

  private final CallLifecycle<?> call;
  private final boolean takesOneRequest;
  private final Queue<RequestRecord> pending = new ArrayDeque<>(1);
  private long unreportedBytes;

  /// The total size of the messages sent. The event loop writes it, and the thread that lists the
  /// open watch streams for an operator reads it.
  private volatile long sentBytes;

  StreamRecords(CallLifecycle<?> call, boolean takesOneRequest) {
    this.call = call;
    this.takesOneRequest = takesOneRequest;
  }

  void received(MessageLite request) {
    boolean ignored =
        request instanceof WatchRequest watch
            ? !watch.hasCreateRequest()
            : takesOneRequest && !pending.isEmpty();
    if (!ignored) {
      RequestRecord record = new RequestRecord(call);
      MessageLite kept = request instanceof WatchRequest watch ? shortCopy(watch) : request;
      record.received(kept, request.getSerializedSize(), route(request));
      pending.add(record);
    }
  }

  /// Copies a watch create request, and truncates the keys in the copy. The copy must be small: it
  /// is kept for as long as the client does not read its responses, and no memory limit counts it.
  private static WatchCreateRequest shortCopy(WatchRequest request) {
    WatchCreateRequest create = request.getCreateRequest();
    return WatchCreateRequest.newBuilder()
        .setKey(shortCopy(create.getKey()))
        .setRangeEnd(shortCopy(create.getRangeEnd()))
        .setStartRevision(create.getStartRevision())
        .build();
  }

  private static ByteString shortCopy(ByteString key) {
    return ByteString.copyFrom(
        key.substring(0, Math.min(key.size(), MAX_KEY_BYTES)).asReadOnlyByteBuffer());
  }

  private static Route route(MessageLite request) {
    if (request instanceof LeaderRequest) {
      return Route.COMPOSED;
    }
    return request instanceof RangeRequest range && !range.getSerializable()
        ? Route.READ_LINEARIZABLE
        : Route.READ_SERIALIZABLE;
  }

  /// Records that the oldest pending request has finished waiting for the read index. A
  /// linearizable `RangeStream` sends its response headers only after that wait.
  void headersSent() {
    RequestRecord first = pending.peek();
    if (first != null) {
      first.readIndexReached();
    }
  }

  @SuppressWarnings("NonAtomicVolatileUpdate") // Only the event loop writes.
  void sent(WireMessage message) {
    sentBytes += message.serializedSize();
    if (message instanceof WatchReply reply && !reply.created()) {
      unreportedBytes += reply.size();
      if (unreportedBytes >= EVENT_STEP_BYTES) {
        reportEvents();
      }
      return;
    }
    RequestRecord record = takesOneRequest ? pending.peek() : pending.poll();
    if (record != null) {
      record.responded(message);
      if (!takesOneRequest) {
        record.end(message instanceof WatchReply reply ? refusal(reply) : null);
      }
    }
  }

  private static @Nullable EtcdException refusal(WatchReply reply) {
    return reply.canceled()
        ? new EtcdException(
            RpcError.Code.UNKNOWN, new String(reply.cancelReason(), StandardCharsets.UTF_8))
        : null;
  }

  private void reportEvents() {
    call.pipeline.observer().eventsSent(call, unreportedBytes);
    unreportedBytes = 0;
  }

  /// Reports the pending requests and the unreported event bytes to the observer. Called when the
  /// stream has ended. Idempotent.
  void end(@Nullable EtcdException error) {
    for (RequestRecord record = pending.poll(); record != null; record = pending.poll()) {
      record.end(error);
    }
    if (unreportedBytes > 0) {
      reportEvents();
    }
  }

  /// The total size of the messages sent so far. Thread-safe.
  long sentBytes() {
    return sentBytes;
  }
}
