package dev.etcdj.server.transport.http;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.local.LocalAddress;
import io.netty.channel.local.LocalChannel;
import io.netty.channel.local.LocalServerChannel;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/// Guarantee: a loop that ends by itself does not go unnoticed.
@Timeout(30)
class EventLoopsTest {
  @Test
  void theEndOfOneLoopIsTold() throws Exception {
    try (EventLoops loops = new EventLoops("test-loops", 2)) {
      CompletableFuture<IllegalStateException> lost = new CompletableFuture<>();
      loops.whenLost(lost::complete);
      loops.group().next().shutdownGracefully(0, 0, TimeUnit.SECONDS);
      assertTrue(String.valueOf(lost.get().getMessage()).contains("test-loops"));
    }
  }

  @Test
  void aLocalLoopOutlivesADialerThatEndsBeforeItIsAccepted() throws Exception {
    try (EventLoops loops = new EventLoops("test-listener", 1, true)) {
      Channel listener =
          new ServerBootstrap()
              .group(loops.acceptor(), loops.group())
              .channel(LocalServerChannel.class)
              .childHandler(new ChannelInboundHandlerAdapter())
              .bind(LocalAddress.ANY)
              .sync()
              .channel();
      loops.acceptor().submit(() -> {}).sync();
      CompletableFuture<Void> dialerEnded = new CompletableFuture<>();
      loops.group().execute(dialerEnded::join);
      try (EventLoops dialer = new EventLoops("test-dialer", 1, true)) {
        Channel connection = new LocalChannel();
        dialer.group().register(connection).sync();
        dialer.group().submit(() -> connection.connect(listener.localAddress())).sync();
        loops.acceptor().submit(() -> {}).sync();
      }
      dialerEnded.complete(null);
      assertFalse(loops.group().submit(() -> loops.group().isShuttingDown()).get());
    }
  }

  @Test
  void closingIsNoLoss() {
    CompletableFuture<IllegalStateException> lost = new CompletableFuture<>();
    EventLoops loops = new EventLoops("test-loops", 2);
    loops.whenLost(lost::complete);
    loops.close();
    assertFalse(lost.isDone());
  }
}
