package dev.etcdj.core.statemachine.wire;

import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.MessageLite;
import com.google.protobuf.WireFormat;
import dev.etcdj.core.statemachine.auth.AuthInfo;
import dev.etcdj.proto.etcdserverpb.InternalRaftRequest;
import dev.etcdj.proto.etcdserverpb.RequestHeader;
import java.io.IOException;
import java.io.UncheckedIOException;

/// Builds the data of a Raft entry: a serialized `InternalRaftRequest` that wraps one request. The
/// request is serialized again, and the client's bytes are never copied. Parsers differ in what
/// they accept, such as overlong numbers and deeply nested unknown fields, so those bytes could
/// mean something else to another member, or stop it.
public final class EntryEncoder {
  private EntryEncoder() {}

  /// @param field the number of the request's field in `InternalRaftRequest`
  /// @param id the request ID
  /// @param principal the user on whose behalf the request is proposed
  public static byte[] encode(int field, MessageLite body, long id, AuthInfo principal) {
    int header = headerSize(id, principal);
    byte[] entry =
        new byte
            [CodedOutputStream.computeMessageSize(field, body)
                + CodedOutputStream.computeTagSize(InternalRaftRequest.HEADER_FIELD_NUMBER)
                + CodedOutputStream.computeUInt32SizeNoTag(header)
                + header];
    CodedOutputStream out = CodedOutputStream.newInstance(entry);
    try {
      // Write the fields in ascending order of field number, as etcd and generated protobuf code
      // do.
      if (field < InternalRaftRequest.HEADER_FIELD_NUMBER) {
        out.writeMessage(field, body);
      }
      out.writeTag(InternalRaftRequest.HEADER_FIELD_NUMBER, WireFormat.WIRETYPE_LENGTH_DELIMITED);
      out.writeUInt32NoTag(header);
      writeHeader(out, id, principal);
      if (field > InternalRaftRequest.HEADER_FIELD_NUMBER) {
        out.writeMessage(field, body);
      }
      out.checkNoSpaceLeft();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return entry;
  }

  private static int headerSize(long id, AuthInfo principal) {
    int size = id == 0 ? 0 : CodedOutputStream.computeUInt64Size(RequestHeader.ID_FIELD_NUMBER, id);
    if (!principal.user().isEmpty()) {
      size +=
          CodedOutputStream.computeStringSize(
              RequestHeader.USERNAME_FIELD_NUMBER, principal.user());
    }
    if (principal.revision() != 0) {
      size +=
          CodedOutputStream.computeUInt64Size(
              RequestHeader.AUTH_REVISION_FIELD_NUMBER, principal.revision());
    }
    return size;
  }

  private static void writeHeader(CodedOutputStream out, long id, AuthInfo principal)
      throws IOException {
    if (id != 0) {
      out.writeUInt64(RequestHeader.ID_FIELD_NUMBER, id);
    }
    if (!principal.user().isEmpty()) {
      out.writeString(RequestHeader.USERNAME_FIELD_NUMBER, principal.user());
    }
    if (principal.revision() != 0) {
      out.writeUInt64(RequestHeader.AUTH_REVISION_FIELD_NUMBER, principal.revision());
    }
  }
}
