package dev.etcdj.core.statemachine.wire;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedOutputStream;
import dev.etcdj.mvcc.watch.EncodedEvent;
import dev.etcdj.mvcc.watch.WatchMessage;
import dev.etcdj.proto.etcdserverpb.WatchResponse;
import dev.etcdj.proto.wire.WireMessage;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;

/// A `WatchResponse` built from events that are already serialized, so that an event is encoded
/// only once however many watchers receive it.
public record WatchReply(
    byte[] header,
    long watchId,
    boolean created,
    boolean canceled,
    long compactRevision,
    byte[] cancelReason,
    boolean fragment,
    List<EncodedEvent> events,
    ByteString packedEvents,
    int size)
    implements WireMessage {
  private static final byte[] NO_REASON = new byte[0];

  private WatchReply(
      byte[] header,
      long watchId,
      boolean created,
      boolean canceled,
      long compactRevision,
      byte[] cancelReason,
      boolean fragment,
      List<EncodedEvent> events,
      ByteString packedEvents) {
    this(
        header,
        watchId,
        created,
        canceled,
        compactRevision,
        cancelReason,
        fragment,
        events,
        packedEvents,
        packedEvents.size()
            + size(
                header,
                watchId,
                created,
                canceled,
                compactRevision,
                cancelReason,
                fragment,
                events));
  }

  /// Converts `message` into a response, and takes the response header from `headers`.
  public static WatchReply of(ResponseHeaders headers, WatchMessage message) {
    return switch (message) {
      case WatchMessage.Events events ->
          new WatchReply(
              headers.encode(events.revision()),
              events.watchId(),
              false,
              false,
              0,
              NO_REASON,
              events.fragment(),
              events.events(),
              ByteString.EMPTY);
      case WatchMessage.PackedEvents packed ->
          new WatchReply(
              headers.encode(packed.revision()),
              packed.watchId(),
              false,
              false,
              0,
              NO_REASON,
              packed.fragment(),
              List.of(),
              packed.encoded());
      case WatchMessage.Created created ->
          control(headers.encode(created.revision()), created.watchId(), true, false, NO_REASON, 0);
      case WatchMessage.CreateFailed failed ->
          control(
              headers.encode(failed.revision()),
              failed.watchId(),
              true,
              true,
              failed.reason().getBytes(StandardCharsets.UTF_8),
              0);
      case WatchMessage.Cancelled cancelled ->
          control(
              headers.encode(cancelled.revision()),
              cancelled.watchId(),
              false,
              true,
              cancelled.reason().getBytes(StandardCharsets.UTF_8),
              0);
      // As in etcd, the response that reports a compaction has revision 0 in its header (WATCH-33).
      case WatchMessage.Compacted compacted ->
          control(
              headers.encode(0),
              compacted.watchId(),
              false,
              true,
              NO_REASON,
              compacted.compactRevision());
      case WatchMessage.Progress progress ->
          control(
              headers.encode(progress.revision()), progress.watchId(), false, false, NO_REASON, 0);
    };
  }

  private static WatchReply control(
      byte[] header,
      long watchId,
      boolean created,
      boolean canceled,
      byte[] reason,
      long compactRevision) {
    return new WatchReply(
        header,
        watchId,
        created,
        canceled,
        compactRevision,
        reason,
        false,
        List.of(),
        ByteString.EMPTY);
  }

  private static int size(
      byte[] header,
      long watchId,
      boolean created,
      boolean canceled,
      long compactRevision,
      byte[] reason,
      boolean fragment,
      List<EncodedEvent> events) {
    int size = Replies.bytesSize(WatchResponse.HEADER_FIELD_NUMBER, header);
    size += Replies.int64Size(WatchResponse.WATCH_ID_FIELD_NUMBER, watchId);
    // Each flag takes two bytes: one for the tag and one for the value.
    size += (created ? 2 : 0) + (canceled ? 2 : 0) + (fragment ? 2 : 0);
    size += Replies.int64Size(WatchResponse.COMPACT_REVISION_FIELD_NUMBER, compactRevision);
    if (reason.length > 0) {
      size += Replies.bytesSize(WatchResponse.CANCEL_REASON_FIELD_NUMBER, reason);
    }
    for (int i = 0; i < events.size(); i++) {
      size += Replies.nestedSize(WatchResponse.EVENTS_FIELD_NUMBER, events.get(i).size());
    }
    return size;
  }

  @Override
  public int serializedSize() {
    return size;
  }

  @Override
  public void writeTo(CodedOutputStream out) throws IOException {
    out.writeByteArray(WatchResponse.HEADER_FIELD_NUMBER, header);
    Replies.writeInt64(out, WatchResponse.WATCH_ID_FIELD_NUMBER, watchId);
    if (created) {
      out.writeBool(WatchResponse.CREATED_FIELD_NUMBER, true);
    }
    if (canceled) {
      out.writeBool(WatchResponse.CANCELED_FIELD_NUMBER, true);
    }
    Replies.writeInt64(out, WatchResponse.COMPACT_REVISION_FIELD_NUMBER, compactRevision);
    if (cancelReason.length > 0) {
      out.writeByteArray(WatchResponse.CANCEL_REASON_FIELD_NUMBER, cancelReason);
    }
    if (fragment) {
      out.writeBool(WatchResponse.FRAGMENT_FIELD_NUMBER, true);
    }
    for (int i = 0; i < events.size(); i++) {
      events.get(i).writeFieldTo(out);
    }
    if (!packedEvents.isEmpty()) {
      out.writeRawBytes(packedEvents);
    }
  }
}
