package dev.etcdj.server.observability.traffic;

/// Counts requests and bytes over a sliding window, in a ring of slots. Slots are numbered from the
/// start of the member, and the numbers that are passed in never decrease. Not thread-safe.
final class WindowCounts {
  static final long SLOT_MILLIS = 5_000;

  /// The window: the current slot and those before it.
  static final int SLOTS = 12;

  /// The recent part of the window.
  static final int RECENT_SLOTS = 2;

  private static final int READS = 0;
  private static final int WRITES = 1;
  private static final int REQUEST_BYTES = 2;
  private static final int RESPONSE_BYTES = 3;
  private static final int FIELDS = 4;

  /// What one request adds, already multiplied by its weight.
  record Amounts(long reads, long writes, long requestBytes, long responseBytes) {
    long requests() {
      return reads + writes;
    }

    long bytes() {
      return requestBytes + responseBytes;
    }
  }

  private final long[] counts = new long[SLOTS * FIELDS];

  /// The slot of the last addition. The ring holds the window that ends there.
  private long newest;

  WindowCounts(long slot) {
    this.newest = slot;
  }

  /// Whether `slot` lies in the window that ends with `current`.
  static boolean isInWindow(long slot, long current) {
    return slot > current - SLOTS;
  }

  /// Whether anything was added in the window that ends with `current`.
  boolean isLive(long current) {
    return isInWindow(newest, current);
  }

  void add(long slot, Amounts amounts) {
    for (long stale = Math.max(newest, slot - SLOTS) + 1; stale <= slot; stale++) {
      for (int field = 0; field < FIELDS; field++) {
        counts[offset(stale) + field] = 0;
      }
    }
    newest = slot;
    int at = offset(slot);
    counts[at + READS] += amounts.reads;
    counts[at + WRITES] += amounts.writes;
    counts[at + REQUEST_BYTES] += amounts.requestBytes;
    counts[at + RESPONSE_BYTES] += amounts.responseBytes;
  }

  long requests(long current, int slots) {
    return sum(READS, current, slots) + sum(WRITES, current, slots);
  }

  long bytes(long current, int slots) {
    return sum(REQUEST_BYTES, current, slots) + sum(RESPONSE_BYTES, current, slots);
  }

  TopRow toRow(long current, boolean estimated, String example) {
    return new TopRow(
        sum(READS, current, SLOTS),
        sum(WRITES, current, SLOTS),
        sum(REQUEST_BYTES, current, SLOTS),
        sum(RESPONSE_BYTES, current, SLOTS),
        requests(current, RECENT_SLOTS),
        bytes(current, RECENT_SLOTS),
        estimated,
        example);
  }

  private long sum(int field, long current, int slots) {
    long sum = 0;
    for (long slot = Math.max(0, current - slots + 1); slot <= newest; slot++) {
      sum += counts[offset(slot) + field];
    }
    return sum;
  }

  private static int offset(long slot) {
    return (int) (slot % SLOTS) * FIELDS;
  }
}
