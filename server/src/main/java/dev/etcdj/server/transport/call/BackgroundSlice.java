package dev.etcdj.server.transport.call;

import dev.etcdj.proto.check.OwnedBy;
import io.netty.util.concurrent.FastThreadLocal;

/// The time that an event loop has given to its background work, such as watches that are behind.
/// The calls' side begins a slice, and the port lets connections write until it ends.
@OwnedBy("event-loop")
public final class BackgroundSlice {
  private static final FastThreadLocal<BackgroundSlice> CURRENT =
      new FastThreadLocal<>() {
        @Override
        protected BackgroundSlice initialValue() {
          return new BackgroundSlice();
        }
      };

  private long beganNanos;
  private long lengthNanos;

  private BackgroundSlice() {}

  /// The slice of the current thread.
  public static BackgroundSlice current() {
    return CURRENT.get();
  }

  /// @param nowNanos by the loop's ticker
  public void begin(long nowNanos, long forNanos) {
    beganNanos = nowNanos;
    lengthNanos = forNanos;
  }

  public boolean isRunning(long nowNanos) {
    long elapsed = nowNanos - beganNanos;
    return elapsed >= 0 && elapsed < lengthNanos;
  }
}
