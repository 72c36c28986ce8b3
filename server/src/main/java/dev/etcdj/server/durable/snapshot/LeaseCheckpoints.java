package dev.etcdj.server.durable.snapshot;

import com.google.protobuf.InvalidProtocolBufferException;
import dev.etcdj.mvcc.backend.Backend;
import dev.etcdj.mvcc.backend.Bucket;
import dev.etcdj.mvcc.backend.ReadView;
import dev.etcdj.mvcc.backend.WriteBatch;
import dev.etcdj.proto.leasepb.Lease;
import java.util.Arrays;

/// Removes the checkpoints of leases from a store that leaves its cluster's log.
///
/// A checkpoint holds only while no keepalive has reset it, and such a store misses the later
/// resets. With its default feature gates etcd never resets one, and renews the lease only by the
/// checkpoint. A follower's copy must keep its checkpoints: as the leader it has to reset them for
/// the other members.
public final class LeaseCheckpoints {
  private LeaseCheckpoints() {}

  /// Returns a row of [Bucket#LEASE] without its checkpoint.
  public static byte[] removeFrom(byte[] row) {
    try {
      Lease lease = Lease.parseFrom(row);
      return lease.getRemainingTTL() == 0
          ? row
          : lease.toBuilder().clearRemainingTTL().build().toByteArray();
    } catch (InvalidProtocolBufferException e) {
      // A damaged row must not prevent a backup. The member that loads it reports it.
      return row;
    }
  }

  /// Removes all checkpoints from a store that no member is using. The caller commits.
  public static void removeAll(Backend backend) {
    WriteBatch batch = backend.begin();
    try (ReadView view = backend.read()) {
      StoreSnapshot.forEachRow(
          view,
          Bucket.LEASE,
          (key, row) -> {
            byte[] cleared = removeFrom(row);
            if (!Arrays.equals(cleared, row)) {
              batch.put(Bucket.LEASE, key, cleared);
            }
          });
    }
    if (batch.size() > 0) {
      batch.publish();
    }
  }
}
