package dev.etcdj.server.observability.requests;

import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.MessageLite;
import dev.etcdj.core.statemachine.apply.AppliedEntry;
import dev.etcdj.proto.etcdserverpb.InternalRaftRequest;
import org.jspecify.annotations.Nullable;

/// The request within a Raft entry. Parsing it takes time, so this is for rare entries.
///
/// @param user empty while authentication is off
/// @param request null if the entry cannot be parsed, such as a very deeply nested transaction
public record ProposedRequest(String user, @Nullable MessageLite request) {
  public static ProposedRequest of(AppliedEntry entry) {
    try {
      InternalRaftRequest whole = InternalRaftRequest.parseFrom(entry.data().unsafeArray());
      return new ProposedRequest(
          whole.getHeader().getUsername(), field(whole, entry.requestField()));
    } catch (InvalidProtocolBufferException e) {
      return new ProposedRequest("", null);
    }
  }

  /// The frequent kinds avoid protobuf's reflection, whose first use stalls the apply thread.
  private static @Nullable MessageLite field(InternalRaftRequest whole, int number) {
    return switch (number) {
      case InternalRaftRequest.PUT_FIELD_NUMBER -> whole.getPut();
      case InternalRaftRequest.DELETE_RANGE_FIELD_NUMBER -> whole.getDeleteRange();
      case InternalRaftRequest.TXN_FIELD_NUMBER -> whole.getTxn();
      case InternalRaftRequest.COMPACTION_FIELD_NUMBER -> whole.getCompaction();
      case InternalRaftRequest.LEASE_GRANT_FIELD_NUMBER -> whole.getLeaseGrant();
      case InternalRaftRequest.LEASE_REVOKE_FIELD_NUMBER -> whole.getLeaseRevoke();
      case InternalRaftRequest.LEASE_CHECKPOINT_FIELD_NUMBER -> whole.getLeaseCheckpoint();

      default -> {
        FieldDescriptor field = whole.getDescriptorForType().findFieldByNumber(number);
        yield field != null && whole.getField(field) instanceof MessageLite request
            ? request
            : null;
      }
    };
  }
}
