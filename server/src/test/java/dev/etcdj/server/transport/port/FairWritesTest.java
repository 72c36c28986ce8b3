package dev.etcdj.server.transport.port;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.etcdj.server.transport.call.BackgroundSlice;
import io.netty.channel.ManualIoEventLoop;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.channel.nio.NioIoHandler;
import io.netty.util.concurrent.FastThreadLocal;
import io.netty.util.concurrent.MockTicker;
import io.netty.util.concurrent.Ticker;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/// Guarantee: a connection can use a whole background slice, and no more. Method: an event loop
/// whose clock the test advances.
final class FairWritesTest {
  private final MockTicker clock = Ticker.newMockTicker();
  private final ManualIoEventLoop loop =
      new ManualIoEventLoop(null, Thread.currentThread(), NioIoHandler.newFactory(), clock);
  private final EmbeddedChannel channel = new EmbeddedChannel();

  /// Tests share a thread, and a slice keeps the clock of the first loop that ran on it.
  @BeforeEach
  void forgetOtherLoops() {
    FastThreadLocal.removeAll();
  }

  @AfterEach
  void stop() {
    FastThreadLocal.removeAll();
    channel.finishAndReleaseAll();
    loop.shutdownGracefully(0, 0, TimeUnit.SECONDS);
    for (int i = 0; i < 1_000 && !loop.isTerminated(); i++) {
      clock.advance(1, TimeUnit.SECONDS);
      loop.runNow();
    }
  }

  @Test
  void writingPausesOnlyWhenTheSliceHasEnded() {
    FairWrites writes = new FairWrites();
    List<Boolean> writable = new ArrayList<>();
    loop.execute(
        () -> {
          BackgroundSlice slice = BackgroundSlice.current();
          slice.request();
          clock.advance(10, TimeUnit.MILLISECONDS);
          slice.begin();
          for (int i = 0; i < 3; i++) {
            clock.advance(4, TimeUnit.MILLISECONDS);
            writes.wrote(channel, FairWrites.TURN_BYTES);
            writable.add(channel.isWritable());
          }
        });
    loop.runNow();

    assertEquals(List.of(true, true, false), writable);
  }
}
