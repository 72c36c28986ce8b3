package dev.etcdj.core.lease;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// The remaining TTL of each lease at the moment when a leader stepped down. That leader sends this
/// record to the next leader.
///
/// On the wire, each field is a big-endian `long`:
/// ```
/// cluster id | term | applied index | (lease id | remaining nanos)*
/// ```
///
/// No lease has the ID 0, so a pair with that ID serves as a separator: the leases after it have
/// the flag `extended` set.
///
/// @param term the term in which the sender was the leader
/// @param appliedIndex the sender's applied index; `leases` reflects all grants and revokes up to
///     this Raft index
record RemainingTimes(long term, long appliedIndex, List<Remaining> leases) {
  /// The maximum number of leases in one request. It keeps the body below 64 KiB, which is the size
  /// limit for requests on the peer port.
  static final int MAX_PER_REQUEST = 4_000;

  private static final int HEADER_BYTES = 3 * Long.BYTES;
  private static final int LEASE_BYTES = 2 * Long.BYTES;

  /// The remaining TTL of one lease.
  ///
  /// @param nanos the time until the lease expires; 0 if it has already expired
  /// @param extended whether the lease has been given extra time for a leader transfer since its
  ///     last renewal
  record Remaining(long id, long nanos, boolean extended) {}

  /// Encodes one request body, with up to [#MAX_PER_REQUEST] leases from index `from` of `leases`.
  byte[] encode(long clusterId, int from) {
    List<Remaining> part = leases.subList(from, Math.min(leases.size(), from + MAX_PER_REQUEST));
    ByteBuffer out = ByteBuffer.allocate(HEADER_BYTES + (part.size() + 1) * LEASE_BYTES);
    out.putLong(clusterId).putLong(term).putLong(appliedIndex);
    Consumer<Remaining> put = lease -> out.putLong(lease.id()).putLong(lease.nanos());
    part.stream().filter(lease -> !lease.extended()).forEach(put);
    out.putLong(0).putLong(0);
    part.stream().filter(Remaining::extended).forEach(put);
    return out.array();
  }

  /// Decodes a request body. Returns null if `body` is malformed or comes from another cluster.
  static @Nullable RemainingTimes decode(long clusterId, byte[] body) {
    ByteBuffer in = ByteBuffer.wrap(body);
    if (body.length < HEADER_BYTES
        || (body.length - HEADER_BYTES) % LEASE_BYTES != 0
        || in.getLong() != clusterId) {
      return null;
    }
    long term = in.getLong();
    long appliedIndex = in.getLong();
    List<Remaining> leases = new ArrayList<>();
    boolean extended = false;
    while (in.hasRemaining()) {
      Remaining lease = new Remaining(in.getLong(), in.getLong(), extended);
      if (lease.nanos() < 0) {
        return null;
      }
      if (lease.id() == 0) {
        extended = true;
      } else {
        leases.add(lease);
      }
    }
    return new RemainingTimes(term, appliedIndex, leases);
  }
}
