package dev.etcdj.mvcc.watch;

import java.util.concurrent.atomic.AtomicLong;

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

  /// Since when the client has no room, or `NONE`. Read by [#nanos].
  private volatile long fullSinceNanos = NONE;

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
    return fullSinceNanos != NONE;
  }

  void clientFull(long nowNanos) {
    fullSinceNanos = nowNanos;
    long zeroAt = zeroAtNanos.get();
    if (zeroAt != NONE && nowNanos - zeroAt > MAX_NANOS_WHEN_FULL) {
      zeroAtNanos.set(nowNanos - MAX_NANOS_WHEN_FULL);
    }
  }

  void clientReady(long nowNanos) {
    long zeroAt = zeroAtNanos.get();
    if (zeroAt != NONE) {
      zeroAtNanos.set(zeroAt + 2 * (nowNanos - fullSinceNanos));
    }
    fullSinceNanos = NONE;
  }

  long nanos(long nowNanos) {
    // Read first: clientReady writes it last.
    long fullSince = fullSinceNanos;
    long zeroAt = zeroAtNanos.get();
    if (zeroAt == NONE) {
      return 0;
    }
    long fullNanos = fullSince == NONE ? 0 : nowNanos - fullSince;
    return Math.max(0, nowNanos - zeroAt - 2 * fullNanos);
  }
}
