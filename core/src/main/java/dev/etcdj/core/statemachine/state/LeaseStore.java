package dev.etcdj.core.statemachine.state;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import dev.etcdj.core.statemachine.auth.LeaseKeys;
import dev.etcdj.mvcc.KvStore;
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

/// The leases of the cluster and their attached keys. This class does not track expiry. The
/// `Lessor` on the leader decides when a lease has expired, and then proposes to revoke the lease.
///
/// Thread-safe: the apply loop changes the leases, and any thread may read them. This object's lock
/// is last in the lock order, because no other component is called while the lock is held.
public final class LeaseStore implements LeaseAttachments, LeaseKeys, StatePart {
  /// The highest TTL that a lease may have (LEASE-12).
  public static final long MAX_TTL_SECONDS = 9_000_000_000L;

  /// The heap that one lease uses on the leader. Followers use less, because only the leader tracks
  /// the lease's deadline.
  public static final int HEAP_BYTES_PER_LEASE = 320;

  private final long minTtlSeconds;

  /// The heap that all leases and their keys use. Written under this object's lock, and read
  /// without the lock by every request that adds data.
  private volatile long heapBytes;

  @GuardedBy("this")
  private final Map<Long, LeaseRecord> leases = new HashMap<>();

  @GuardedBy("this")
  private AttachedKeys attached = new AttachedKeys();

  /// Whether the apply loop has detached the keys of a revoked lease, but has not yet deleted them
  /// from the key-value store.
  @GuardedBy("this")
  private boolean deletingKeys;

  /// Is notified of changes to leases. This field is set during startup, before the apply loop
  /// runs.
  private LeaseListener listener = LeaseListener.NONE;

  /// @param minTtlSeconds this member's minimum TTL (LEASE-13). The minimum applies to the grants
  ///     that this member proposes, and to grants from members that apply no minimum before
  ///     proposing.
  public LeaseStore(long minTtlSeconds) {
    this.minTtlSeconds = minTtlSeconds;
  }

  /// Returns the minimum lease TTL for an election timeout: 1.5 times the timeout, rounded up to
  /// whole seconds (LIM-60).
  public static long minTtlSeconds(long electionMillis) {
    return (electionMillis * 3 / 2 + 999) / 1_000;
  }

  /// This member's minimum lease TTL. A grant that requests a shorter TTL gets this TTL instead.
  public long minTtlSeconds() {
    return minTtlSeconds;
  }

  /// Sets the listener for changes to leases. Call this before the apply loop starts.
  public void listen(LeaseListener listener) {
    this.listener = listener;
  }

  /// Loads the stored leases without their keys (LEASE-95). The keys are attached afterwards, when
  /// the key-value store is opened on the same backend.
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
    loaded.values().forEach(lease -> lease.setGrantIndex(index));
    synchronized (this) {
      leases.clear();
      leases.putAll(loaded);
      attached = new AttachedKeys();
      updateHeapBytes();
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

  // ---- updates by the apply loop ----------------------------------------------------------------

  @Override
  public synchronized void attach(ByteString key, long lease) {
    attached.attach(key, lease != 0 && exists(lease) ? lease : 0);
    updateHeapBytes();
  }

  @GuardedBy("this")
  private void updateHeapBytes() {
    heapBytes = (long) leases.size() * HEAP_BYTES_PER_LEASE + attached.bytes();
  }

  @Override
  public synchronized long leaseOf(ByteString key) {
    return attached.leaseOf(key);
  }

  /// Creates a lease like [#grantDecided], but first raises the TTL to this member's minimum. This
  /// method is for entries from etcd or from an etcd-j release before 0.5.0, because those entries
  /// contain the TTL exactly as the client requested it.
  public long grant(long id, long ttlSeconds, WriteBatch batch) {
    return grantDecided(id, Math.max(ttlSeconds, minTtlSeconds), batch);
  }

  /// Creates a lease and adds its row to `batch`. This member's minimum TTL is ignored, because the
  /// proposing member has already applied its own minimum. Runs on the apply loop.
  ///
  /// @return the granted TTL in seconds; at least 1, because a client interprets 0 as an expired
  ///     lease
  /// @throws dev.etcdj.proto.status.EtcdException LEASE_TTL_TOO_LARGE if the TTL exceeds the
  ///     maximum, LEASE_EXIST if `id` is in use, or LEASE_NOT_FOUND if `id` is 0
  long grantDecided(long id, long ttlSeconds, WriteBatch batch) {
    if (ttlSeconds > MAX_TTL_SECONDS) {
      throw RpcError.LEASE_TTL_TOO_LARGE.exception();
    }
    LeaseRecord lease = new LeaseRecord(id, Math.max(ttlSeconds, 1), 0);
    synchronized (this) {
      if (id == 0 || leases.putIfAbsent(id, lease) != null) {
        throw id == 0 ? RpcError.LEASE_NOT_FOUND.exception() : RpcError.LEASE_EXIST.exception();
      }
      updateHeapBytes();
    }
    writeRecord(lease, batch);
    listener.granted(lease);
    return lease.ttlSeconds();
  }

  /// Detaches all keys from a lease. Runs on the apply loop.
  ///
  /// @return the keys in byte order, or null if the lease does not exist. The caller must delete
  ///     the keys in that order (LEASE-32).
  public synchronized @Nullable List<ByteString> detachKeys(long id) {
    if (!exists(id)) {
      return null;
    }
    List<ByteString> keys = attached.detachAll(id);
    deletingKeys = !keys.isEmpty();
    updateHeapBytes();
    return keys;
  }

  /// Records that the keys that [#detachKeys] returned have been deleted from the key-value store.
  /// Runs on the apply loop.
  public synchronized void keysDeleted() {
    deletingKeys = false;
  }

  /// Whether a lease is being revoked and reads may still see its keys.
  public synchronized boolean isDeletingKeys() {
    return deletingKeys;
  }

  /// Removes a lease from memory, and deletes its row in `batch`. The caller must delete the
  /// lease's keys in the same batch, so that both deletions are atomic (LEASE-33). Runs on the
  /// apply loop.
  public void remove(long id, WriteBatch batch) {
    synchronized (this) {
      if (leases.remove(id) == null) {
        return;
      }
      updateHeapBytes();
    }
    batch.delete(Bucket.LEASE, RowKeys.lease(id));
    listener.removed(id);
  }

  /// Sets and stores the remaining TTL of a lease. Does nothing if the lease does not exist
  /// (LEASE-82). Runs on the apply loop.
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

  // ---- queries ----------------------------------------------------------------------------------

  @Override
  public synchronized boolean exists(long lease) {
    return leases.containsKey(lease);
  }

  /// Returns the keys of a lease in byte order, or an empty list if the lease does not exist.
  public synchronized List<ByteString> keys(long id) {
    return attached.keysOf(id);
  }

  @Override
  public synchronized @Nullable ByteString ceilingKey(long id, ByteString from) {
    return attached.ceilingKey(id, from);
  }

  /// Returns the memory that one response with the keys of a lease needs.
  public synchronized long listingBytes(long id) {
    return listingBytes(attached.countOf(id), attached.keyBytesOf(id));
  }

  /// Returns the memory that a response with `keys` keys of `keyBytes` in total needs. The keys
  /// exist as objects, as the body of a message between members, and in the network's buffers.
  public static long listingBytes(long keys, long keyBytes) {
    return 80 * keys + 3 * keyBytes;
  }

  /// A summary of the keys that are attached to one lease.
  ///
  /// @param keys the number of attached keys
  /// @param commonPrefix the longest common prefix of those keys
  public record KeySummary(long ttlSeconds, long keys, ByteString commonPrefix) {}

  /// Returns the IDs of the `limit` leases with the most keys, in descending order of key count.
  /// The scan over the leases runs without this object's lock.
  public List<Long> withMostKeys(int limit) {
    AttachedKeys current;
    synchronized (this) {
      current = attached;
    }
    return current.withMostKeys(limit);
  }

  /// Returns a summary of a lease's keys, or null if the lease does not exist or has no keys.
  public synchronized @Nullable KeySummary keySummary(long id) {
    LeaseRecord lease = leases.get(id);
    long keys = attached.countOf(id);
    return lease == null || keys == 0
        ? null
        : new KeySummary(lease.ttlSeconds(), keys, attached.commonPrefixOf(id));
  }

  /// Returns all leases, in no particular order.
  public synchronized List<LeaseRecord> all() {
    return List.copyOf(leases.values());
  }

  /// Returns the IDs of all leases, in no particular order.
  @Override
  public synchronized List<Long> ids() {
    return List.copyOf(leases.keySet());
  }

  /// Returns the heap that is needed to record that a key of `keyBytes` is attached to a lease.
  public static long heapBytesOfKey(int keyBytes) {
    // `AttachedKeys` stores each key in two `PackedSet`s, which makes two copies. A long key may
    // fill a block of a set alone and is then also copied as that block's lower bound, which makes
    // four copies.
    return (keyBytes < 1 << 10 ? 2L : 4L) * keyBytes + 40;
  }

  /// Returns the heap that all leases and their keys use. Takes no lock.
  public long heapBytes() {
    return heapBytes;
  }

  /// Returns the heap that the apply loop needs to delete the keys of one lease.
  public synchronized long deletionHeapBytes(long id) {
    return KvStore.deletionHeapBytes(attached.countOf(id), attached.keyBytesOf(id));
  }

  /// The number of leases.
  public synchronized int count() {
    return leases.size();
  }
}
