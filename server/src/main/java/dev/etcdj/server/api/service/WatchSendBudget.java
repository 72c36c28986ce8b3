package dev.etcdj.server.api.service;

import java.util.concurrent.atomic.AtomicLong;

/// Limits the bytes that all watch streams together queue in their transports beyond the small
/// queue that each stream has. A stream with a backlog uses the budget to send many events with one
/// flush.
///
/// A stream whose client stops reading keeps the bytes of its last turn. Each turn gets only a
/// fraction of what is free, so the budget lasts for many such streams. When it is used up, streams
/// flush after each message: that costs more CPU, but no stream waits. Thread-safe.
final class WatchSendBudget {
  /// Fifty events of 20 KB. A turn begins only when the last one is sent, so on a busy machine the
  /// size of a turn limits how fast a stream catches up.
  static final int MAX_TURN_BYTES = 1 << 20;

  private static final int SHARES = 32;

  private final AtomicLong freeBytes;

  WatchSendBudget(long bytes) {
    this.freeBytes = new AtomicLong(bytes);
  }

  /// A stream may add messages to a full queue until it has added this many bytes.
  long turnBytes() {
    return Math.clamp(freeBytes.get() / SHARES, 0, MAX_TURN_BYTES);
  }

  void acquire(long bytes) {
    freeBytes.addAndGet(-bytes);
  }

  void release(long bytes) {
    freeBytes.addAndGet(bytes);
  }
}
