package dev.etcdj.server.transport.call;

import dev.etcdj.proto.check.OwnedBy;
import io.netty.util.concurrent.EventExecutor;
import io.netty.util.concurrent.FastThreadLocal;
import io.netty.util.internal.ThreadExecutorMap;
import java.util.function.LongSupplier;

/// The time between two polls that an event loop gives to background work, such as a watch that
/// catches up. The calls use it to make messages, and the port uses it to write them.
///
/// A slice lasts as long as the loop spent on other work before it, within bounds.
@OwnedBy("event-loop")
public final class BackgroundSlice {
  private static final long MIN_NANOS = 200_000;
  private static final long MAX_NANOS = 50_000_000;

  private static final FastThreadLocal<BackgroundSlice> CURRENT =
      new FastThreadLocal<>() {
        @Override
        protected BackgroundSlice initialValue() {
          EventExecutor loop = ThreadExecutorMap.currentExecutor();
          return new BackgroundSlice(LoopClock.of(loop));
        }
      };

  private final LongSupplier clock;
  private long requestedNanos;
  private long endNanos;

  private BackgroundSlice(LongSupplier clock) {
    this.clock = clock;
    this.endNanos = clock.getAsLong();
  }

  /// The slice of the current thread's event loop.
  public static BackgroundSlice current() {
    return CURRENT.get();
  }

  /// Background work starts to wait for the next slice.
  public void request() {
    requestedNanos = clock.getAsLong();
  }

  /// Starts the slice that was requested.
  public void begin() {
    long now = clock.getAsLong();
    endNanos = now + Math.clamp(now - requestedNanos, MIN_NANOS, MAX_NANOS);
  }

  /// Whether a slice has begun and has time left.
  public boolean isRunning() {
    return clock.getAsLong() - endNanos < 0;
  }
}
