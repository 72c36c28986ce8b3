package dev.etcdj.core.statemachine.wire;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.UnknownFieldSet;
import com.google.protobuf.WireFormat;
import dev.etcdj.proto.etcdserverpb.InternalRaftRequest;
import dev.etcdj.proto.etcdserverpb.LeaseGrantRequest;
import java.io.IOException;

/// Lets the proposer of a grant decide its TTL, so that members with different election timeouts
/// store the same lease (LEASE-13).
///
/// The proposer raises the TTL to its own minimum, and sets field 1000 of the request as a flag.
/// etcd and releases before 0.5.0 ignore that field. The flag is needed because their entries hold
/// the TTL that the client requested, while their responses report the raised TTL.
public final class LeaseGrants {
  private static final int TTL_DECIDED_FIELD_NUMBER = 1000;

  private static final UnknownFieldSet TTL_DECIDED =
      UnknownFieldSet.newBuilder()
          .addField(
              TTL_DECIDED_FIELD_NUMBER, UnknownFieldSet.Field.newBuilder().addVarint(1).build())
          .build();

  private LeaseGrants() {}

  /// Returns the request to propose.
  ///
  /// @param ttlSeconds the TTL that the client requested
  /// @param minTtlSeconds the proposer's minimum
  public static LeaseGrantRequest decide(long id, long ttlSeconds, long minTtlSeconds) {
    return LeaseGrantRequest.newBuilder()
        .setID(id)
        .setTTL(Math.max(ttlSeconds, minTtlSeconds))
        .setUnknownFields(TTL_DECIDED)
        .build();
  }

  /// Whether the grant in an entry has the flag. It reads the raw bytes, because [EntryDecoder]
  /// discards unknown fields.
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
      in.skipField(tag);
    }
    return false;
  }
}
