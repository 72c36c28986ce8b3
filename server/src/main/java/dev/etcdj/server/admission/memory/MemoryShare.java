package dev.etcdj.server.admission.memory;

import java.util.Locale;

/// The named shares of a member's memory. The size of a share is a percentage of the heap or of
/// direct memory, whichever gives less, up to its maximum.
///
/// Every share admits one item of any size while it is empty, so the largest request or response
/// can always be served.
public enum MemoryShare {
  /// The key index, leases and the keys on them. Above it the member raises NOSPACE.
  INDEX(40, 1, 0, 0, Long.MAX_VALUE),
  /// Open calls, at [MemoryBudget#CALL_BYTES] each.
  CALLS(9, 1, 0, 0, Long.MAX_VALUE),

  /// Watchers and their keys.
  WATCHERS(2, 1, 0, 0, Long.MAX_VALUE),
  /// Requests, from their first byte to their response. The heap holds the share once for short
  /// requests and once for long ones. Direct memory holds it a third time, for short requests that
  /// are read only to be refused.
  REQUESTS(5, 2, 12, 3, Long.MAX_VALUE),
  /// JSON bodies, and parsed transactions of many operations.
  PARSED_REQUESTS(3, 1, 0, 0, Long.MAX_VALUE),
  /// Proposals that wait for the raft loop.
  PROPOSALS(3, 1, 0, 0, Long.MAX_VALUE),
  /// The raft log in memory. Appends to followers refer to its entries.
  RAFT_LOG(5, 1, 0, 0, 128L << 20),
  /// Changes that wait for a commit of the store: one memtable fills while another is written.
  MEMTABLE(3, 2, 0, 0, 64L << 20),

  /// The values that the store compressed last, kept uncompressed.
  RECENT_VALUES(1, 1, 0, 0, 4L << 20),

  /// The top lists, the latest slow requests, and the lines that wait for the audit log.
  ACCOUNTING(1, 1, 0, 0, 16L << 20),

  /// The entries that a continuous backup has yet to upload, and the copies that it makes of them.
  BACKUP(4, 1, 0, 0, 256L << 20),
  /// Encoded events for watchers: once for recent events, once for history. Streams with a
  /// backlog queue up to half of the share in direct memory.
  WATCH_EVENTS(3, 2, 12, 0.5, 64L << 20),
  /// Messages of streams that their clients have not read: once for those that found room at once,
  /// and once for those that had to wait.
  STREAM_MESSAGES(0, 0, 4, 2, Long.MAX_VALUE),

  /// Responses: once for large ones that are reserved or being sent, and once more in the heap for
  /// results of writes that were larger than expected and wait for room. Half as much again holds
  /// the responses that are too small to wait in line.
  RESPONSES(3, 2, 10, 1.5, Long.MAX_VALUE),
  /// Responses of large reads, which go from the store straight into direct memory.
  LARGE_READS(0, 0, 34, 1, 400L << 20);

  private final int heapPercent;
  private final int directPercent;
  private final long maxBytes;

  /// How many times the share can be in the heap at once.
  final int timesInHeap;

  /// How many times the share can be in direct memory at once.
  final double timesInDirect;

  MemoryShare(
      int heapPercent, int timesInHeap, int directPercent, double timesInDirect, long maxBytes) {
    this.heapPercent = heapPercent;
    this.timesInHeap = timesInHeap;
    this.directPercent = directPercent;
    this.timesInDirect = timesInDirect;
    this.maxBytes = maxBytes;
  }

  /// The value of a metric's label.
  public String label() {
    return name().toLowerCase(Locale.ROOT);
  }

  /// The size without the maximum.
  long uncappedBytes(long heapBytes, long directBytes) {
    return Math.min(
        timesInHeap == 0 ? Long.MAX_VALUE : heapBytes / 100 * heapPercent,
        timesInDirect == 0 ? Long.MAX_VALUE : directBytes / 100 * directPercent);
  }

  long bytes(long heapBytes, long directBytes) {
    return Math.min(uncappedBytes(heapBytes, directBytes), maxBytes);
  }
}
