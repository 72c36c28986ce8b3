package dev.etcdj.server.transport.dial;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.netty.channel.Channel;
import io.netty.channel.embedded.EmbeddedChannel;
import java.io.IOException;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/// Guarantee: every target is dialed within the caller's timeout, and only the winner stays open.
///
/// Method: an event loop with a frozen clock. The test completes the attempts.
class ConnectRaceTest {
  private final EmbeddedChannel clock = new EmbeddedChannel();
  private final List<CompletableFuture<Channel>> attempts = new ArrayList<>();
  private final CompletableFuture<Channel> winner = new CompletableFuture<>();

  private void raceThree(long timeoutMillis) {
    clock.freezeTime();
    ConnectRace.run(
        clock.eventLoop(),
        List.of("a", "b", "c"),
        TimeUnit.MILLISECONDS.toNanos(timeoutMillis),
        _ -> {
          attempts.add(new CompletableFuture<>());
          return attempts.getLast();
        },
        winner);
    clock.runPendingTasks();
  }

  private int attemptsAfter(long millis) {
    clock.advanceTimeBy(millis, TimeUnit.MILLISECONDS);
    clock.runPendingTasks();
    return attempts.size();
  }

  @Test
  void aSlowTargetCanWinAfterItsHeadStart() {
    raceThree(10_000);
    assertEquals(1, attemptsAfter(299));
    assertEquals(2, attemptsAfter(1));
    Channel slow = new EmbeddedChannel();
    attempts.getFirst().complete(slow);
    assertSame(slow, winner.resultNow());
    assertTrue(attempts.getLast().isCancelled());
    assertEquals(2, attemptsAfter(1_000));
    assertTrue(slow.isOpen());
  }

  @Test
  void aShortTimeoutShortensTheHeadStarts() {
    raceThree(300);
    assertEquals(2, attemptsAfter(50));
    assertEquals(3, attemptsAfter(50));
    winner.cancel(false);
    assertTrue(attempts.stream().allMatch(CompletableFuture::isCancelled));
  }

  @Test
  void aFailureStartsTheNextTargetAndTheFirstErrorIsReported() {
    raceThree(10_000);
    for (int i = 0; i < 3; i++) {
      assertFalse(winner.isDone());
      attempts.get(i).completeExceptionally(new IOException("error " + i));
      clock.runPendingTasks();
    }
    assertEquals("error 0", winner.exceptionNow().getMessage());
  }

  @Test
  void addressFamiliesAlternate() {
    assertEquals(
        addresses("127.0.0.1", "::1", "127.0.0.2", "::2", "::3"),
        ConnectRace.alternateFamilies(addresses("127.0.0.1", "127.0.0.2", "::1", "::2", "::3")));
  }

  private static List<InetAddress> addresses(String... literals) {
    return Stream.of(literals).map(InetAddress::ofLiteral).toList();
  }
}
