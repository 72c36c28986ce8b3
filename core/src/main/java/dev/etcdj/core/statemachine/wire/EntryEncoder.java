package dev.etcdj.core.statemachine.wire;

import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.WireFormat;
import dev.etcdj.core.statemachine.auth.AuthInfo;
import dev.etcdj.proto.etcdserverpb.InternalRaftRequest;
import dev.etcdj.proto.etcdserverpb.RequestHeader;
import java.io.IOException;
import java.io.UncheckedIOException;

/// Frames a request as a wire-form `InternalRaftRequest`. The request's own bytes are copied as
/// the client sent them: they were parsed before, so they decode to the same on every member.
public final class EntryEncoder {
  private EntryEncoder() {}

  /// @param field number of the request's field in `InternalRaftRequest`
  /// @param body wire form of the request
  /// @param id of the request
  /// @param who on whose behalf it is proposed
  public static byte[] encode(int field, byte[] body, long id, AuthInfo who) {
    int header = headerSize(id, who);
    byte[] entry =
        new byte
            [CodedOutputStream.computeByteArraySize(field, body)
                + CodedOutputStream.computeTagSize(InternalRaftRequest.HEADER_FIELD_NUMBER)
                + CodedOutputStream.computeUInt32SizeNoTag(header)
                + header];
    CodedOutputStream out = CodedOutputStream.newInstance(entry);
    try {
      // Ascending field numbers, as every other writer of entries has it.
      if (field < InternalRaftRequest.HEADER_FIELD_NUMBER) {
        out.writeByteArray(field, body);
      }
      out.writeTag(InternalRaftRequest.HEADER_FIELD_NUMBER, WireFormat.WIRETYPE_LENGTH_DELIMITED);
      out.writeUInt32NoTag(header);
      writeHeader(out, id, who);
      if (field > InternalRaftRequest.HEADER_FIELD_NUMBER) {
        out.writeByteArray(field, body);
      }
      out.checkNoSpaceLeft();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return entry;
  }

  private static int headerSize(long id, AuthInfo who) {
    int size = id == 0 ? 0 : CodedOutputStream.computeUInt64Size(RequestHeader.ID_FIELD_NUMBER, id);
    if (!who.user().isEmpty()) {
      size += CodedOutputStream.computeStringSize(RequestHeader.USERNAME_FIELD_NUMBER, who.user());
    }
    if (who.revision() != 0) {
      size +=
          CodedOutputStream.computeUInt64Size(
              RequestHeader.AUTH_REVISION_FIELD_NUMBER, who.revision());
    }
    return size;
  }

  private static void writeHeader(CodedOutputStream out, long id, AuthInfo who) throws IOException {
    if (id != 0) {
      out.writeUInt64(RequestHeader.ID_FIELD_NUMBER, id);
    }
    if (!who.user().isEmpty()) {
      out.writeString(RequestHeader.USERNAME_FIELD_NUMBER, who.user());
    }
    if (who.revision() != 0) {
      out.writeUInt64(RequestHeader.AUTH_REVISION_FIELD_NUMBER, who.revision());
    }
  }
}
