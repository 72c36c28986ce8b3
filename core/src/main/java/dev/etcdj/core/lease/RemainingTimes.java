package dev.etcdj.core.lease;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// The remaining times of the leases when a leader stepped down.
///
/// On the wire, each field is a big-endian `long`:
/// ```
/// cluster id | term | applied index | (lease id | remaining nanos)*
/// ```
///
/// No lease has the ID 0. A pair with that ID is a separator: the leases after it are `extended`.
/// Release 0.2.0 skips the separator, as it skips any unknown lease.
///
/// @param term the term in which the sender was the leader
/// @param appliedIndex the sender had applied all grants and revokes up to this index
record RemainingTimes(long term, long appliedIndex, List<Remaining> leases) {
  /// The number of leases that fit into the 64 KiB limit of a request on the peer port.
  static final int MAX_PER_REQUEST = 4_000;

  private static final int HEADER_BYTES = 3 * Long.BYTES;
  private static final int LEASE_BYTES = 2 * Long.BYTES;

  /// @param nanos 0 for a lease that is overdue
  /// @param extended whether a leader transfer has added time since the last renewal
  record Remaining(long id, long nanos, boolean extended) {}

  /// Encodes up to [#MAX_PER_REQUEST] leases, starting at position `from`.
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

  /// Returns null if `body` is malformed or belongs to another cluster.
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
