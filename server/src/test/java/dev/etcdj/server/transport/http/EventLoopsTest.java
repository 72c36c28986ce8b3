package dev.etcdj.server.transport.http;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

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
  void closingIsNoLoss() {
    CompletableFuture<IllegalStateException> lost = new CompletableFuture<>();
    EventLoops loops = new EventLoops("test-loops", 2);
    loops.whenLost(lost::complete);
    loops.close();
    assertFalse(lost.isDone());
  }
}
