package dev.etcdj.core.statemachine.state;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import dev.etcdj.core.statemachine.auth.LeaseKeys;
import dev.etcdj.mvcc.LeaseAttachments;
import dev.etcdj.mvcc.backend.Bucket;
import dev.etcdj.mvcc.backend.ReadView;
import dev.etcdj.mvcc.backend.WriteBatch;
import dev.etcdj.mvcc.schema.Meta;
import dev.etcdj.mvcc.schema.RowKeys;
import dev.etcdj.proto.check.InvariantViolation;
import dev.etcdj.proto.status.RpcError;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/// The leases of the cluster and the keys on them. It knows nothing of time: when a lease expires
/// is decided by the leader alone (`Lessor`), which then proposes to
/// revoke it.
///
/// Thread-safe: changed by the apply loop, read by any thread. Its lock is a leaf: nothing is
/// called while it is held.
public final class LeaseStore implements LeaseAttachments, LeaseKeys, StatePart {
  /// Longest TTL (LEASE-12).
  public static final long MAX_TTL_SECONDS = 9_000_000_000L;

  /// The heap that a lease takes on the leader, which also keeps its deadline.
  public static final int HEAP_BYTES_PER_LEASE = 320;

  private final long minTtlSeconds;

  /// Written under the lock, read by every request that adds data.
  private volatile long heapBytes;

  @GuardedBy("this")
  private final Map<Long, LeaseRecord> leases = new HashMap<>();

  @GuardedBy("this")
  private AttachedKeys attached = new AttachedKeys();

  /// Whether a revoke has detached keys and not yet committed their deletion.
  @GuardedBy("this")
  private boolean deletingKeys;

  /// Set while the member is put together, before the apply loop runs.
  private LeaseListener listener = LeaseListener.NONE;

  /// @param minTtlSeconds this member's shortest TTL, to which it raises the grants that it
  ///     proposes and those whose proposer has not decided the TTL (LEASE-13)
  public LeaseStore(long minTtlSeconds) {
    this.minTtlSeconds = minTtlSeconds;
  }

  /// The minimum that goes with an election timeout: one and a half of it, in whole seconds,
  /// rounded up (LIM-60).
  public static long minTtlSeconds(long electionMillis) {
    return (electionMillis * 3 / 2 + 999) / 1_000;
  }

  /// This member's shortest TTL. Any thread.
  public long minTtlSeconds() {
    return minTtlSeconds;
  }

  /// Tells `changes` of every change from now on. Before the apply loop runs.
  public void listen(LeaseListener changes) {
    listener = changes;
  }

  /// As in [StatePart] (LEASE-95). Keys are attached by whoever opens the key-value store over the
  /// same contents.
  @Override
  public void load(ReadView view) {
    Map<Long, LeaseRecord> loaded = new HashMap<>();
    view.scan(
        Bucket.LEASE,
        new byte[0],
        null,
        (_, value) -> {
          var stored = parse(value);
          long ttl = Math.max(stored.getTTL(), 1);
          loaded.put(
              stored.getID(), new LeaseRecord(stored.getID(), ttl, stored.getRemainingTTL()));
          return true;
        });
    long index = Meta.consistentIndex(view);
    loaded.values().forEach(lease -> lease.grantedBy(index));
    synchronized (this) {
      leases.clear();
      leases.putAll(loaded);
      attached = new AttachedKeys();
      recount();
    }
    listener.replaced();
  }

  private static dev.etcdj.proto.leasepb.Lease parse(byte[] value) {
    try {
      return dev.etcdj.proto.leasepb.Lease.parseFrom(value);
    } catch (InvalidProtocolBufferException e) {
      throw new InvariantViolation("bucket lease holds a value that is no lease: " + e);
    }
  }

  // ---- changed by apply -------------------------------------------------------------------------

  @Override
  public synchronized void attach(ByteString key, long lease) {
    attached.attach(key, lease != 0 && exists(lease) ? lease : 0);
    recount();
  }

  @GuardedBy("this")
  private void recount() {
    heapBytes = (long) leases.size() * HEAP_BYTES_PER_LEASE + attached.bytes();
  }

  @Override
  public synchronized long leaseOf(ByteString key) {
    return attached.leaseOf(key);
  }

  /// As [#grantDecided], for an entry of etcd or of a release before 0.5.0. They propose the TTL
  /// that the client asked for, and rely on each member to raise it to its own minimum.
  public long grant(long id, long ttlSeconds, WriteBatch batch) {
    return grantDecided(id, Math.max(ttlSeconds, minTtlSeconds), batch);
  }

  /// Makes a lease and writes its record. Apply loop only.
  ///
  /// @return its TTL in seconds; at least 1, because 0 tells a client that the lease is gone
  /// @throws dev.etcdj.proto.status.EtcdException LEASE_TTL_TOO_LARGE, LEASE_EXIST
  long grantDecided(long id, long ttlSeconds, WriteBatch batch) {
    if (ttlSeconds > MAX_TTL_SECONDS) {
      throw RpcError.LEASE_TTL_TOO_LARGE.exception();
    }
    LeaseRecord lease = new LeaseRecord(id, Math.max(ttlSeconds, 1), 0);
    synchronized (this) {
      if (id == 0 || leases.putIfAbsent(id, lease) != null) {
        throw id == 0 ? RpcError.LEASE_NOT_FOUND.exception() : RpcError.LEASE_EXIST.exception();
      }
      recount();
    }
    writeRecord(lease, batch);
    listener.granted(lease);
    return lease.ttlSeconds();
  }

  /// Takes all keys off a lease. Apply loop only.
  ///
  /// @return them in byte order, the order their deletion takes (LEASE-32), or null when there is
  ///     no such lease
  public synchronized @Nullable List<ByteString> detachKeys(long id) {
    if (!exists(id)) {
      return null;
    }
    List<ByteString> keys = attached.detachAll(id);
    deletingKeys = !keys.isEmpty();
    recount();
    return keys;
  }

  /// Records that the deletion of the keys from [#detachKeys] is committed. Apply loop only.
  public synchronized void keysDeleted() {
    deletingKeys = false;
  }

  /// Whether reads may still see the keys of a lease that is being revoked. Any thread.
  public synchronized boolean isDeletingKeys() {
    return deletingKeys;
  }

  /// Removes the record of a lease, in the batch that deletes its keys (LEASE-33), and forgets it.
  /// Apply loop only.
  public void remove(long id, WriteBatch batch) {
    synchronized (this) {
      if (leases.remove(id) == null) {
        return;
      }
      recount();
    }
    batch.delete(Bucket.LEASE, RowKeys.lease(id));
    listener.removed(id);
  }

  /// Sets the remaining TTL; an unknown lease is ignored (LEASE-82). Apply loop only.
  public void checkpoint(long id, long remainingTtlSeconds, WriteBatch batch) {
    LeaseRecord lease;
    synchronized (this) {
      lease = leases.get(id);
    }
    if (lease != null) {
      lease.checkpoint(remainingTtlSeconds);
      writeRecord(lease, batch);
      listener.checkpointed(lease);
    }
  }

  private static void writeRecord(LeaseRecord lease, WriteBatch batch) {
    var record =
        dev.etcdj.proto.leasepb.Lease.newBuilder()
            .setID(lease.id())
            .setTTL(lease.ttlSeconds())
            .setRemainingTTL(lease.remainingTtlSeconds())
            .build();
    batch.put(Bucket.LEASE, RowKeys.lease(lease.id()), record.toByteArray());
  }

  // ---- readings ---------------------------------------------------------------------------------

  @Override
  public synchronized boolean exists(long lease) {
    return leases.containsKey(lease);
  }

  /// Keys on a lease in byte order; none when there is no such lease. Any thread.
  @Override
  public synchronized List<ByteString> keys(long id) {
    return attached.keysOf(id);
  }

  /// A lease that has keys.
  ///
  /// @param commonPrefix the bytes with which all its keys begin
  public record Holding(long ttlSeconds, long keys, ByteString commonPrefix) {}

  /// The IDs of the `limit` leases with the most keys, the largest first. It visits all leases, and
  /// does not hold the lock meanwhile. Any thread.
  public List<Long> withMostKeys(int limit) {
    AttachedKeys current;
    synchronized (this) {
      current = attached;
    }
    return current.withMostKeys(limit);
  }

  /// Null if there is no such lease, or it has no keys. Any thread.
  public synchronized @Nullable Holding holding(long id) {
    LeaseRecord lease = leases.get(id);
    long keys = attached.countOf(id);
    return lease == null || keys == 0
        ? null
        : new Holding(lease.ttlSeconds(), keys, attached.commonPrefixOf(id));
  }

  /// All leases in no order. Any thread.
  public synchronized List<LeaseRecord> all() {
    return List.copyOf(leases.values());
  }

  /// All ids in no order. Any thread.
  @Override
  public synchronized List<Long> ids() {
    return List.copyOf(leases.keySet());
  }

  /// The heap that a key of this length takes while it is on a lease.
  public static long heapBytesOfKey(int keyBytes) {
    // A long key has a block of its own in each set, and is that block's bound too.
    return (keyBytes < 1 << 10 ? 2L : 4L) * keyBytes + 40;
  }

  /// The heap that all leases and their keys take. Any thread, without a lock.
  public long heapBytes() {
    return heapBytes;
  }

  /// The heap that apply needs to delete the keys of one lease. Any thread.
  public synchronized long deletionHeapBytes(long id) {
    return attached.deletionBytesOf(id);
  }

  /// Leases there are, for metrics.
  public synchronized int count() {
    return leases.size();
  }
}
