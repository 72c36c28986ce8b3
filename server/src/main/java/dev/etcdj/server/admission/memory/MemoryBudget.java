package dev.etcdj.server.admission.memory;

import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/// Divides the memory of one member. Three fifths of the heap are for the index and the
/// [MemoryPool]. The rest is reserved for what keeps the cluster alive, and for the collector.
public final class MemoryBudget {
  /// The heap that one open call holds, measured with idle watch streams.
  public static final int CALL_BYTES = 3 << 10;

  /// What the pool counts for a client's connection without calls.
  public static final int CONNECTION_BYTES = 4 << 10;

  /// The heap of an empty, idle member.
  private static final long FIXED_HEAP_BYTES = 8L << 20;

  /// Direct memory outside the pool: the WAL's buffer, connections to peers, and the unused parts
  /// of the 4 MiB chunks in which Netty allocates (bench case `squeeze`).
  private static final long SPARE_DIRECT_BYTES = 18L << 20;

  private final long heapBytes;
  private final long directBytes;
  private final long poolBytes;
  private final MemoryPool pool;

  public MemoryBudget(ProcessMemory process) {
    this.heapBytes = process.heapBytes();
    this.directBytes =
        process.directBytes() - Math.min(process.directBytes() / 2, SPARE_DIRECT_BYTES);
    this.poolBytes = heapPercent(60) - Math.min(heapPercent(10), FIXED_HEAP_BYTES);
    this.pool = new MemoryPool(poolBytes, directBytes);
  }

  private long heapPercent(int percent) {
    return heapBytes / 100 * percent;
  }

  public MemoryPool pool() {
    return pool;
  }

  /// The key index, leases and the keys on them. Above it the member raises NOSPACE.
  public long indexBytes() {
    return heapPercent(40);
  }

  /// The reserve for proposals that wait for the raft loop.
  public long proposalBytes() {
    return heapPercent(3);
  }

  /// The most bytes in a full window of writes. It can fill twice, and its entries must then fit
  /// into the reserve for proposals.
  public long maxWindowBytes() {
    return proposalBytes() / 8;
  }

  /// The reserve for entries that are not applied yet.
  public long raftLogBytes() {
    return Math.min(heapPercent(5), 128L << 20);
  }

  /// The reserve for each of two memtables: one fills while the other is written. In a burst their
  /// values survive collections, so the heap grows by several times this size.
  public long memtableBytes() {
    return Math.min(heapPercent(3), 8L << 20);
  }

  /// The reserve for the top lists, the latest slow requests, and the audit log's queue.
  public long accountingBytes() {
    return Math.min(heapPercent(1), 16L << 20);
  }

  /// The reserve for the entries that a continuous backup has yet to upload.
  public long backupBytes() {
    return Math.min(heapPercent(4), 256L << 20);
  }

  /// The most that each use may take, by its label in `etcdj_server_memory_share_bytes`.
  public Map<String, Long> maxBytesByLabel() {
    Map<String, Long> bytes = new TreeMap<>();
    List.of("calls", "watchers", "parsed_requests").forEach(use -> bytes.put(use, poolBytes));
    List.of("requests", "responses", "large_reads", "stream_messages")
        .forEach(use -> bytes.put(use, Math.min(poolBytes, directBytes) / 2));
    bytes.put("watch_events", poolBytes / 4);
    bytes.put("index", indexBytes());
    bytes.put("proposals", proposalBytes());
    bytes.put("raft_log", raftLogBytes());
    bytes.put("memtable", memtableBytes());
    bytes.put("accounting", accountingBytes());
    bytes.put("backup", backupBytes());
    return bytes;
  }

  /// The number of calls that fit into the pool.
  public int openCalls() {
    return Math.clamp(poolBytes / CALL_BYTES, 1, Integer.MAX_VALUE);
  }

  /// The number of connections that clients may have, however many file descriptors there are.
  public int clientConnections() {
    return Math.clamp(heapBytes >> 15, 1 << 10, Integer.MAX_VALUE);
  }

  /// The number of proposals that may be pending, a power of two. Their calls hold their memory.
  public int pendingProposals() {
    return (int) Long.highestOneBit(Math.clamp(heapBytes >> 14, 1 << 12, 1 << 16));
  }

  /// The largest message that is sent whole, and not in pieces.
  public long maxResponseBytes() {
    return directBytes / 2;
  }

  /// The most key-values that one write may return. They are in the heap all at once.
  public long maxWriteResultBytes() {
    return heapBytes / 5;
  }

  /// The limits on single requests. What those need is short-lived, and comes from the heap that
  /// the pool is not using at the moment.
  public SizeLimits sizeLimits() {
    // Below these floors ordinary requests would be refused.
    long heap = Math.max(heapBytes, 32 << 20);
    long leaseKeys = Math.max(heap / 5, heap / 3 - FIXED_HEAP_BYTES);
    // A write is on the heap several times at once: as request, entry, stored value and event.
    // Four concurrent puts of a 17th of the heap have exhausted it. The floor is etcd's default.
    int request = Math.clamp(heap / 24, 3 << 19, SizeLimits.MAX_REQUEST_BYTES);
    return new SizeLimits(
        request, heap >> 10, heap / 32, heap / 5, leaseKeys, indexBytes(), heap / 20);
  }

  /// Watchers read a revision whose events take more from the store, and not from their caches.
  public long largeRevisionBytes() {
    return Math.clamp(heapBytes / 64, 4 << 20, 32 << 20);
  }

  /// A store up to this size is taken to be in the page cache. A memory limit leaves the cache
  /// between a fifth of the heap's size and all of it, and a reboot leaves it empty.
  public long cachedStoreBytes() {
    return Math.min(heapBytes / 2, 1L << 30);
  }

  /// A member does not start on a store whose index is larger. Between its limit and this size it
  /// starts with NOSPACE, so that an operator can delete keys.
  public long maxIndexBytes() {
    return heapBytes / 4 * 3;
  }
}
