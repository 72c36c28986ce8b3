package dev.etcdj.core.statemachine.wire;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.UnknownFieldSet;
import com.google.protobuf.WireFormat;
import dev.etcdj.proto.etcdserverpb.InternalRaftRequest;
import dev.etcdj.proto.etcdserverpb.LeaseGrantRequest;
import java.io.IOException;

/// Lets the member that proposes a lease grant decide the final TTL. Each member derives a minimum
/// TTL from its own election timeout (LEASE-13). If each member applied its own minimum, members
/// could store different TTLs for the same lease.
///
/// The proposing member raises the TTL to its minimum, and sets protobuf field 1000 of the request
/// to mark the TTL as final. etcd and etcd-j before 0.5.0 neither set nor read that field. They
/// propose the TTL that the client requested, but report the raised TTL to the client, so a TTL
/// without the mark must still be raised when the grant is applied.
public final class LeaseGrants {
  private static final int TTL_DECIDED_FIELD_NUMBER = 1000;

  private static final UnknownFieldSet TTL_DECIDED =
      UnknownFieldSet.newBuilder()
          .addField(
              TTL_DECIDED_FIELD_NUMBER, UnknownFieldSet.Field.newBuilder().addVarint(1).build())
          .build();

  private LeaseGrants() {}

  /// Returns the grant request to propose. Its TTL is raised to at least `minTtlSeconds` and is
  /// marked as final.
  ///
  /// @param ttlSeconds the TTL that the client requested
  /// @param minTtlSeconds this member's minimum lease TTL
  public static LeaseGrantRequest decide(long id, long ttlSeconds, long minTtlSeconds) {
    return LeaseGrantRequest.newBuilder()
        .setID(id)
        .setTTL(Math.max(ttlSeconds, minTtlSeconds))
        .setUnknownFields(TTL_DECIDED)
        .build();
  }

  /// Whether the lease grant in `entry` has protobuf field 1000, which marks its TTL as final. This
  /// method reads the raw bytes, because the parser in [EntryDecoder] discards unknown fields.
  static boolean isTtlDecided(byte[] entry) throws IOException {
    CodedInputStream in = CodedInputStream.newInstance(entry);
    if (!skipTo(InternalRaftRequest.LEASE_GRANT_FIELD_NUMBER, in)) {
      return false;
    }
    var _ = in.pushLimit(in.readRawVarint32());
    return skipTo(TTL_DECIDED_FIELD_NUMBER, in);
  }

  private static boolean skipTo(int field, CodedInputStream in) throws IOException {
    while (!in.isAtEnd()) {
      int tag = in.readTag();
      if (WireFormat.getTagFieldNumber(tag) == field) {
        return true;
      }
      RequestParser.skipField(in, tag);
    }
    return false;
  }
}
