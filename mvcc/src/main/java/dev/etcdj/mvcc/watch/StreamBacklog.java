package dev.etcdj.mvcc.watch;

import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/// Measures how long the server has kept the following watchers of one stream waiting.
///
/// The measurement starts with the first event that the stream has not sent, and it ends when the
/// stream has sent all of them. Time in which the client has room counts up, and time in which it
/// has none counts down. So the value grows only while the server is the slower side, and a client
/// that did not read for a minute gives the server a minute to catch up.
///
/// The apply loop calls [#start], any thread calls [#nanos], and the stream's event loop calls the
/// rest. A race between them can start a measurement late; it cannot leave one running.
final class StreamBacklog {
  /// The value is cut to this when the client stops reading, so that it soon falls to 0.
  static final long MAX_NANOS_WHEN_FULL = 200_000_000;

  private static final long NONE = Long.MIN_VALUE;

  /// The time at which the value was or will be 0; `NONE` while no event waits.
  private final AtomicLong zeroAtNanos = new AtomicLong(NONE);

  /// A report that the client has no room.
  private record Full(long sinceNanos, long forNanos) {
    long nanos(long nowNanos) {
      return Math.min(nowNanos - sinceNanos, forNanos);
    }
  }

  /// Null while the client has room. Read by [#nanos].
  private volatile @Nullable Full full;

  /// An event waits. Has no effect while an older one waits.
  void start(long nowNanos) {
    if (zeroAtNanos.get() == NONE) {
      zeroAtNanos.compareAndSet(NONE, nowNanos);
    }
  }

  /// No event waits any more.
  void stop() {
    if (zeroAtNanos.get() != NONE) {
      zeroAtNanos.setRelease(NONE);
    }
  }

  boolean isClientFull() {
    return full != null;
  }

  void clientFull(long nowNanos, long forNanos) {
    full = new Full(nowNanos, forNanos);
    long zeroAt = zeroAtNanos.get();
    if (zeroAt != NONE && nowNanos - zeroAt > MAX_NANOS_WHEN_FULL) {
      zeroAtNanos.set(nowNanos - MAX_NANOS_WHEN_FULL);
    }
  }

  void clientReady(long nowNanos) {
    long zeroAt = zeroAtNanos.get();
    Full ended = full;
    if (zeroAt != NONE && ended != null) {
      zeroAtNanos.set(zeroAt + 2 * ended.nanos(nowNanos));
    }
    full = null;
  }

  long nanos(long nowNanos) {
    // Read first: clientReady writes it last.
    Full report = full;
    long zeroAt = zeroAtNanos.get();
    if (zeroAt == NONE) {
      return 0;
    }
    long fullNanos = report == null ? 0 : report.nanos(nowNanos);
    return Math.max(0, nowNanos - zeroAt - 2 * fullNanos);
  }
}
