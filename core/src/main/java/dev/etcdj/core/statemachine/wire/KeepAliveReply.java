package dev.etcdj.core.statemachine.wire;

import com.google.protobuf.CodedOutputStream;
import dev.etcdj.proto.etcdserverpb.LeaseKeepAliveResponse;
import dev.etcdj.proto.wire.WireMessage;
import java.io.IOException;

/// A `LeaseKeepAliveResponse` whose header is already serialized.
///
/// @param ttlSeconds 0 when there is no such lease
public record KeepAliveReply(byte[] header, long id, long ttlSeconds) implements WireMessage {
  @Override
  public int serializedSize() {
    return Replies.bytesSize(LeaseKeepAliveResponse.HEADER_FIELD_NUMBER, header)
        + Replies.int64Size(LeaseKeepAliveResponse.ID_FIELD_NUMBER, id)
        + Replies.int64Size(LeaseKeepAliveResponse.TTL_FIELD_NUMBER, ttlSeconds);
  }

  @Override
  public void writeTo(CodedOutputStream out) throws IOException {
    out.writeByteArray(LeaseKeepAliveResponse.HEADER_FIELD_NUMBER, header);
    Replies.writeInt64(out, LeaseKeepAliveResponse.ID_FIELD_NUMBER, id);
    Replies.writeInt64(out, LeaseKeepAliveResponse.TTL_FIELD_NUMBER, ttlSeconds);
  }
}
