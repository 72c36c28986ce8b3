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

/// Matches the requests of one stream with its responses, and reports each request when it ends. A
/// stream responds in request order. Its handler limits the requests that wait for a response,
/// which bounds the queue here.
@OwnedBy("event-loop")
final class StreamRecords {
  /// A watch stream reports its events in steps of this size, so that most messages cost nothing.
  private static final int EVENT_STEP_BYTES = 16 << 10;

  private static final int MAX_KEY_BYTES = 256;

  private final CallLifecycle<?> call;
  private final boolean takesOneRequest;
  private final Queue<RequestRecord> pending = new ArrayDeque<>(1);
  private long unreportedBytes;

  /// Written by the event loop, and read by the thread that builds a report.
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

  /// Copies a create request with truncated keys. The copy stays here while the client does not
  /// read, and it is not counted against any memory limit.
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

  /// Records the end of the wait for the read index, which is over once the headers are sent.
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

  /// Reports the pending requests and events when the stream has ended. Idempotent.
  void end(@Nullable EtcdException error) {
    for (RequestRecord record = pending.poll(); record != null; record = pending.poll()) {
      record.end(error);
    }
    if (unreportedBytes > 0) {
      reportEvents();
    }
  }

  /// Thread-safe.
  long sentBytes() {
    return sentBytes;
  }
}
