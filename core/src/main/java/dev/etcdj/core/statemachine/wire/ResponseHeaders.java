package dev.etcdj.core.statemachine.wire;

import com.google.protobuf.CodedOutputStream;
import dev.etcdj.proto.etcdserverpb.ResponseHeader;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.function.LongSupplier;

/// Builds response headers (KV-10). The cluster ID and member ID never change, so they are encoded
/// only once.
public final class ResponseHeaders {
  /// A header that is present but empty, as in the response to a nested transaction (KV-13).
  static final byte[] EMPTY = new byte[0];

  private final long clusterId;
  private final long memberId;
  private final LongSupplier term;
  private final byte[] ids;

  /// The most recently encoded header. Caching it pays off because all watch responses for one
  /// revision have the same header, and so do all reads between two writes. Threads share this
  /// field without a lock: a stale value only causes a cache miss.
  private Encoded last = new Encoded(-1, -1, EMPTY);

  private record Encoded(long revision, long term, byte[] header) {}

  /// @param term supplies the Raft term for the header; it is called each time a header is
  ///     requested
  public ResponseHeaders(long clusterId, long memberId, LongSupplier term) {
    this.clusterId = clusterId;
    this.memberId = memberId;
    this.term = term;
    this.ids =
        ResponseHeader.newBuilder()
            .setClusterId(clusterId)
            .setMemberId(memberId)
            .build()
            .toByteArray();
  }

  /// Returns a serialized header. The array is shared, so the caller must not modify it.
  public byte[] encode(long revision) {
    long currentTerm = term.getAsLong();
    Encoded cached = last;
    if (cached.revision != revision || cached.term != currentTerm) {
      cached = new Encoded(revision, currentTerm, encode(ids, revision, currentTerm));
      last = cached;
    }
    return cached.header;
  }

  /// Returns a serialized header in which only the revision is set. The response to an operation
  /// inside a transaction has this kind of header (KV-13).
  static byte[] revisionOnly(long revision) {
    return encode(EMPTY, revision, 0);
  }

  private static byte[] encode(byte[] ids, long revision, long term) {
    int size = ids.length;
    if (revision != 0) {
      size += CodedOutputStream.computeInt64Size(ResponseHeader.REVISION_FIELD_NUMBER, revision);
    }
    if (term != 0) {
      size += CodedOutputStream.computeUInt64Size(ResponseHeader.RAFT_TERM_FIELD_NUMBER, term);
    }
    byte[] header = new byte[size];
    CodedOutputStream out = CodedOutputStream.newInstance(header);
    try {
      out.writeRawBytes(ids);
      if (revision != 0) {
        out.writeInt64(ResponseHeader.REVISION_FIELD_NUMBER, revision);
      }
      if (term != 0) {
        out.writeUInt64(ResponseHeader.RAFT_TERM_FIELD_NUMBER, term);
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return header;
  }

  /// Returns a header as a protobuf message. Pass 0 for an RPC whose header has no revision, such
  /// as `MemberList` (KV-14).
  public ResponseHeader message(long revision) {
    return ResponseHeader.newBuilder()
        .setClusterId(clusterId)
        .setMemberId(memberId)
        .setRevision(revision)
        .setRaftTerm(term.getAsLong())
        .build();
  }
}
