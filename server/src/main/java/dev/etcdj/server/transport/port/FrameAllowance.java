package dev.etcdj.server.transport.port;

import io.netty.handler.codec.http2.Http2Flags;
import io.netty.handler.codec.http2.Http2FrameTypes;
import java.util.concurrent.TimeUnit;

/// What one connection may spend on frames that bring no request: resets, pings, settings, empty
/// data and the like. Each is charged about what it costs the event loop. Over time that may be a
/// twentieth of the loop, with a quarter of a second in advance, so that a client that gives up
/// thousands of calls at once is let alone.
///
/// One per connection, on its event loop.
final class FrameAllowance {
  static final long ADVANCE_NANOS = TimeUnit.MILLISECONDS.toNanos(250);
  private static final int SHARE = 20;

  /// Spent since the last look at the clock, this much asks for another.
  private static final long LOOK_NANOS = ADVANCE_NANOS / 100;

  private static final int HEADERS_NANOS = 10_000;
  private static final int RESET_NANOS = 5_000;
  // Each is answered.
  private static final int SETTINGS_NANOS = 2_000;
  private static final int OTHER_NANOS = 1_000;
  // Clients that read fast send one for every few kilobytes.
  private static final int WINDOW_NANOS = 500;

  /// A message begins with so many bytes.
  private static final int PREFIX_BYTES = 5;

  private long lastNanos;
  private long spentNanos;
  private long sinceLookNanos;
  private int callsWithoutRequest;

  FrameAllowance(long nowNanos) {
    lastNanos = nowNanos;
  }

  /// Takes a frame into account, by its head.
  void charge(int type, int flags, int length) {
    switch (type) {
      case Http2FrameTypes.HEADERS -> {
        callsWithoutRequest++;
        sinceLookNanos += HEADERS_NANOS;
      }
      case Http2FrameTypes.DATA -> {
        if (length < PREFIX_BYTES) {
          sinceLookNanos += (flags & Http2Flags.END_STREAM) == 0 ? OTHER_NANOS : 0;
        } else {
          requestArrived();
        }
      }
      case Http2FrameTypes.RST_STREAM -> sinceLookNanos += RESET_NANOS;
      case Http2FrameTypes.SETTINGS -> sinceLookNanos += SETTINGS_NANOS;
      case Http2FrameTypes.WINDOW_UPDATE -> sinceLookNanos += WINDOW_NANOS;
      default -> sinceLookNanos += OTHER_NANOS;
    }
  }

  /// Refunds the headers of one stream, because it has brought a request.
  void requestArrived() {
    if (callsWithoutRequest > 0) {
      callsWithoutRequest--;
      sinceLookNanos -= HEADERS_NANOS;
    }
  }

  /// Whether so much was charged that [#isExceeded] may have a new answer.
  boolean asksForClock() {
    return sinceLookNanos >= LOOK_NANOS;
  }

  /// Whether the connection has spent more than it may.
  boolean isExceeded(long nowNanos) {
    long earned = (nowNanos - lastNanos) / SHARE;
    lastNanos = nowNanos;
    spentNanos = Math.max(0, spentNanos + sinceLookNanos - earned);
    sinceLookNanos = 0;
    return spentNanos > ADVANCE_NANOS;
  }
}
