package dev.etcdj.server.cluster.leadership;

import dev.etcdj.server.consensus.peer.PeerCalls;
import dev.etcdj.server.membership.Member;
import dev.etcdj.server.membership.Membership;
import java.nio.ByteBuffer;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// The request by which a leader asks a voter whether it could lead: the cluster's ID, the voter's
/// ID, and an index that the voter must have applied, each a big-endian `long`.
record SuccessorQuery(Membership membership, LongSupplier appliedIndex) {
  private static final int BYTES = 3 * Long.BYTES;

  /// Encodes the request for `member`.
  byte[] to(Member member, long committed) {
    return ByteBuffer.allocate(BYTES)
        .putLong(membership.clusterId())
        .putLong(member.id())
        .putLong(committed)
        .array();
  }

  /// Responds with `body`, or with 503 if that is null or this member is behind. Any thread.
  void serve(byte[] request, PeerCalls.Answer answer, Supplier<byte @Nullable []> body) {
    ByteBuffer asked = ByteBuffer.wrap(request);
    if (request.length != BYTES
        || asked.getLong() != membership.clusterId()
        || asked.getLong() != membership.self()) {
      // A URL may have passed to another member, even of another cluster.
      answer.done(400, new byte[0]);
      return;
    }
    byte[] response = appliedIndex.getAsLong() < asked.getLong() ? null : body.get();
    if (response == null) {
      answer.done(503, new byte[0]);
    } else {
      answer.done(200, response);
    }
  }
}
