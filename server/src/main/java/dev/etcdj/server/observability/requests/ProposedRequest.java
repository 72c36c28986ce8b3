package dev.etcdj.server.observability.requests;

import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.MessageLite;
import dev.etcdj.proto.etcdserverpb.InternalRaftRequest;
import dev.etcdj.server.statemachine.apply.AppliedEntry;
import org.jspecify.annotations.Nullable;

/// The request within a Raft entry. Parsing it takes time, so this is for rare entries.
///
/// @param user empty while authentication is off
/// @param request null if the entry cannot be parsed, such as a very deeply nested transaction
public record ProposedRequest(String user, @Nullable MessageLite request) {
  public static ProposedRequest of(AppliedEntry entry) {
    try {
      InternalRaftRequest whole = InternalRaftRequest.parseFrom(entry.data().unsafeArray());
      FieldDescriptor field = whole.getDescriptorForType().findFieldByNumber(entry.request());
      return new ProposedRequest(
          whole.getHeader().getUsername(),
          field != null && whole.getField(field) instanceof MessageLite request ? request : null);
    } catch (InvalidProtocolBufferException e) {
      return new ProposedRequest("", null);
    }
  }
}
