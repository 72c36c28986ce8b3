package dev.etcdj.server.transport.call;

import io.netty.util.concurrent.EventExecutor;
import java.util.Arrays;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/// The monotonic clock of an event loop, in nanoseconds. Only differences between its values have a
/// meaning.
///
/// With Netty 4.2 this is the loop's ticker, which a test can replace. A program that embeds a
/// member may have Netty 4.1, which has no tickers, so no other class may use them.
public final class LoopClock {
  private static final boolean HAS_TICKER =
      Arrays.stream(EventExecutor.class.getMethods())
          .anyMatch(method -> method.getName().equals("ticker"));

  private LoopClock() {}

  /// @param loop null on a thread that is not an event loop
  public static LongSupplier of(@Nullable EventExecutor loop) {
    return HAS_TICKER && loop != null ? loop.ticker()::nanoTime : System::nanoTime;
  }
}
