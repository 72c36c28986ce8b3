package dev.etcdj.server.admission.memory;

import dev.etcdj.proto.check.Check;

/// The size of each [MemoryShare] in one process. The constructor checks that all shares fit
/// together when all are full. Immutable.
public final class MemoryBudget {
  /// The heap that one open call holds, measured with idle watch streams.
  static final int CALL_BYTES = 3 << 10;

  /// The shares leave this much of the heap to the collector and to the member's fixed parts.
  static final int SPARE_HEAP_PERCENT = 4;

  /// Direct memory outside the shares: the WAL's buffer, connections to peers, and the unused parts
  /// of the 4 MiB chunks in which Netty allocates (bench case `squeeze`).
  private static final long SPARE_DIRECT_BYTES = 18L << 20;

  private final long heapBytes;
  private final long directBytes;

  /// @throws dev.etcdj.proto.check.InvariantViolation if the shares do not fit
  public MemoryBudget(ProcessMemory process) {
    this.heapBytes = process.heapBytes();
    this.directBytes =
        process.directBytes() - Math.min(process.directBytes() / 2, SPARE_DIRECT_BYTES);
    Check.that(
        sharedHeapBytes() <= heapBytes / 100 * (100 - SPARE_HEAP_PERCENT),
        "the memory shares exceed the heap");
    Check.that(sharedDirectBytes() <= directBytes, "the memory shares exceed direct memory");
  }

  public long bytes(MemoryShare share) {
    return share.bytes(heapBytes, directBytes);
  }

  /// The heap that all shares take when they are full.
  long sharedHeapBytes() {
    long sum = 0;
    for (MemoryShare share : MemoryShare.values()) {
      sum += share.timesInHeap * bytes(share);
    }
    return sum;
  }

  /// The direct memory that all shares take when they are full.
  long sharedDirectBytes() {
    long sum = 0;
    for (MemoryShare share : MemoryShare.values()) {
      sum += (long) (share.timesInDirect * bytes(share));
    }
    return sum;
  }

  /// The number of calls that may be open.
  public int openCalls() {
    return Math.clamp(bytes(MemoryShare.CALLS) / CALL_BYTES, 1, Integer.MAX_VALUE);
  }

  /// The number of connections that clients may have, however many file descriptors there are.
  public int clientConnections() {
    return Math.clamp(heapBytes >> 15, 1 << 10, Integer.MAX_VALUE);
  }

  /// The number of proposals that may be pending, a power of two. Their calls hold their memory.
  public int pendingProposals() {
    return (int) Long.highestOneBit(Math.clamp(heapBytes >> 14, 1 << 12, 1 << 16));
  }

  /// The largest response of a read on a transport that cannot send it in pieces. One that exceeds
  /// its share is sent alone.
  public long maxResponseBytes() {
    return MemoryShare.LARGE_READS.uncappedBytes(heapBytes, directBytes);
  }

  /// The most key-values that one write may return. They are in the heap all at once.
  public long maxWriteResultBytes() {
    return heapBytes / 5;
  }

  /// The limits on single requests. What those need is short-lived, and comes from the heap that
  /// the shares are not using at the moment.
  public SizeLimits sizeLimits() {
    // Below these floors ordinary requests would be refused.
    long heap = Math.max(heapBytes, 32 << 20);
    return new SizeLimits(heap >> 10, heap / 32, heap / 5, bytes(MemoryShare.INDEX), heap / 20);
  }

  /// A revision whose events take more is sent to watchers in fragments. gRPC's clients accept
  /// 4 MiB by default, so a smaller revision is always sent whole.
  public long largeRevisionBytes() {
    return Math.max(4 << 20, bytes(MemoryShare.WATCH_EVENTS) / 2);
  }

  /// A store up to this size is taken to be in the page cache. A memory limit leaves the cache
  /// between a fifth of the heap's size and all of it, and a reboot leaves it empty.
  public long cachedStoreBytes() {
    return Math.min(heapBytes / 2, 1L << 30);
  }

  /// A member does not start on a store whose index is larger. Between its share and this size it
  /// starts with NOSPACE, so that an operator can delete keys.
  public long maxIndexBytes() {
    return heapBytes / 4 * 3;
  }
}
