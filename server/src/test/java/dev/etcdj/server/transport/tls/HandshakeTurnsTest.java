package dev.etcdj.server.transport.tls;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.util.concurrent.FastThreadLocal;
import io.netty.util.concurrent.MockTicker;
import io.netty.util.concurrent.Ticker;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/// The channels share this thread's queue of handshakes, as those of one event loop do.
class HandshakeTurnsTest {
  private static final int STEP_MILLIS = 2;

  private final MockTicker ticker = Ticker.newMockTicker();
  private final List<Object> steps = new ArrayList<>();

  @BeforeEach
  @AfterEach
  void emptyTheQueue() {
    FastThreadLocal.removeAll();
  }

  @Test
  void onAnIdleLoopOneStepRunsInEachTurn() {
    EmbeddedChannel first = connectFive();

    nextTurnAfter(first, 1);

    assertEquals(List.of("hello 0", "hello 1"), steps);
  }

  @Test
  void onABusyLoopHandshakesGetAsMuchTimeAsTheOtherSockets() {
    EmbeddedChannel first = connectFive();

    nextTurnAfter(first, 3 * STEP_MILLIS);

    assertEquals(List.of("hello 0", "hello 1", "hello 2", "hello 3"), steps);
  }

  @Test
  void aHandshakeThatHasBegunGoesFirst() {
    EmbeddedChannel first = connectFive();
    first.pipeline().fireChannelRead("finished 0");

    nextTurnAfter(first, 1);

    assertEquals(List.of("hello 0", "finished 0"), steps.subList(0, 2));
  }

  /// Returns the first channel. Its step uses up the turn, and its loop schedules the next one.
  private EmbeddedChannel connectFive() {
    List<EmbeddedChannel> channels = new ArrayList<>();
    for (int i = 0; i < 5; i++) {
      channels.add(
          EmbeddedChannel.builder()
              .ticker(ticker)
              .handlers(new HandshakeTurns(), new SlowStep())
              .build());
      channels.getLast().pipeline().fireChannelRead("hello " + i);
    }
    assertEquals(List.of("hello 0"), steps);
    return channels.getFirst();
  }

  private void nextTurnAfter(EmbeddedChannel channel, int millis) {
    ticker.advance(millis, MILLISECONDS);
    channel.runScheduledPendingTasks();
  }

  private final class SlowStep extends ChannelInboundHandlerAdapter {
    @Override
    public void channelRead(ChannelHandlerContext ctx, Object message) {
      steps.add(message);
      ticker.advance(STEP_MILLIS, MILLISECONDS);
    }
  }
}
