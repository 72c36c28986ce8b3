package dev.etcdj.server.transport.peer;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.netty.channel.embedded.EmbeddedChannel;
import java.net.URI;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/// Checks how the queues share idle connections, and when they dial more.
class CallQueuesTest {
  private static final URI PEER = URI.create("http://127.0.0.1:2380");

  private final EmbeddedChannel channel = new EmbeddedChannel();
  private final CallQueues queues =
      new CallQueues(channel.eventLoop(), channel.eventLoop().ticker()::nanoTime);
  private final Map<String, Integer> sent = new TreeMap<>();
  private final List<String> dials = new ArrayList<>();
  private final List<CompletableFuture<?>> handshakes = new ArrayList<>();
  private final List<Call> inFlight = new ArrayList<>();
  private int idleConnections;

  @AfterEach
  void close() {
    channel.finishAndReleaseAll();
  }

  private void add(String path, int calls) {
    add(path, false, calls);
  }

  private void add(String path, boolean secondQueue, int calls) {
    for (int i = 0; i < calls; i++) {
      queues.add(new Call(new CallQueues.Kind(PEER, path, secondQueue)));
    }
  }

  private void dispatchWith(int connections) {
    idleConnections = connections;
    channel.freezeTime();
    channel.runPendingTasks();
  }

  @Test
  void backlogsGetEqualSharesAndNoneDials() {
    add("/a", 100);
    add("/b", 100);
    dispatchWith(20);
    assertEquals(Map.of("/a", 10, "/b", 10), sent);
    assertEquals(List.of(), dials);
  }

  @Test
  void backlogsGetWhatShortQueuesLeave() {
    add("/a", 2);
    add("/b", 100);
    add("/c", 1);
    dispatchWith(20);
    assertEquals(Map.of("/a", 2, "/b", 17, "/c", 1), sent);
    assertEquals(List.of(), dials);
  }

  @Test
  void aSecondQueueGetsNoneOfAFewConnections() {
    add("/second", true, 100);
    add("/first", 100);
    dispatchWith(10);
    assertEquals(Map.of("/first", 10), sent);
    assertEquals(List.of("/second"), dials);
  }

  @Test
  void aSecondQueueSharesTheConnectionsBeyondTheHeadStart() {
    add("/second", true, 100);
    add("/first", 100);
    dispatchWith(CallQueues.HEAD_START + 20);
    assertEquals(Map.of("/first", CallQueues.HEAD_START + 10, "/second", 10), sent);
  }

  @Test
  void aSecondQueueGetsWhatShortQueuesLeave() {
    add("/second", true, 100);
    add("/first", 2);
    dispatchWith(10);
    assertEquals(Map.of("/first", 2, "/second", 8), sent);
  }

  @Test
  void eachQueueBeginsWithOneDial() {
    add("/a", 100);
    add("/b", 100);
    dispatchWith(0);
    assertEquals(List.of("/a", "/b"), dials.stream().sorted().toList());
  }

  @Test
  void aBacklogAddsConnectionsOnlyWhileTheLoopKeepsUp() {
    add("/a", 100);
    dispatchWith(CallQueues.FEW);
    pass(2 * CallQueues.GROWTH_NANOS);
    assertEquals(0, dials.size());
    pass(CallQueues.GROWTH_NANOS);
    assertEquals(CallQueues.FEW, dials.size());
  }

  @Test
  void aDialThatHangsIsFollowedByOneMoreEachSecond() {
    add("/a", 100);
    dispatchWith(0);
    for (int expected = 1; expected <= 2 * CallQueues.FEW; expected++) {
      passSteps(3);
      assertEquals(expected, dials.size());
      passSteps(1);
      assertEquals(expected + 1, dials.size());
    }
  }

  @Test
  void aBacklogReplacesAllOfItsDialsThatHang() {
    add("/a", 100);
    dispatchWith(CallQueues.FEW);
    passSteps(4);
    assertEquals(CallQueues.FEW, dials.size());
    passSteps(1);
    assertEquals(2 * CallQueues.FEW, dials.size());
  }

  @Test
  void aCallDialsOnlyOnceHoweverSlowItsHandshakeIs() {
    add("/a", 2);
    dispatchWith(0);
    passSteps(40);
    assertEquals(2, dials.size());
  }

  @Test
  void theEndOfAReplacedDialStartsNoOther() {
    add("/a", 100);
    dispatchWith(0);
    passSteps(4);
    handshakes.getFirst().complete(null);
    channel.runPendingTasks();
    assertEquals(2, dials.size());
  }

  @Test
  void aLoopThatIsShortOfCpuTimeWaitsForItsDial() {
    add("/a", 100);
    dispatchWith(0);
    for (int i = 0; i < 10; i++) {
      pass(2 * CallQueues.GROWTH_NANOS);
    }
    assertEquals(1, dials.size());
  }

  @Test
  void anOverloadedLoopUsesFewerConnectionsUntilItKeepsUp() {
    add("/a", 5_000);
    dispatchWith(1_000);
    assertEquals(CallQueues.MAX_IN_FLIGHT, inFlight.size());
    for (int expected : List.of(128, 64, 32, 16, 16)) {
      pass(2 * CallQueues.GROWTH_NANOS);
      respondToAll();
      assertEquals(expected, inFlight.size());
    }
    for (int expected : List.of(24, 36, 54, 81, 121, 181, 256, 256)) {
      passSteps(1);
      assertEquals(expected, inFlight.size());
    }
    assertEquals(List.of(), dials);
  }

  @Test
  void aLoopThatIsALittleLateKeepsItsConnections() {
    add("/a", 5_000);
    dispatchWith(1_000);
    pass(CallQueues.GROWTH_NANOS + TimeUnit.MILLISECONDS.toNanos(99));
    respondToAll();
    assertEquals(CallQueues.MAX_IN_FLIGHT, inFlight.size());
  }

  @Test
  void theNextBacklogAfterAnOverloadMayUseAllConnections() {
    add("/a", CallQueues.MAX_IN_FLIGHT + 1);
    dispatchWith(1_000);
    pass(2 * CallQueues.GROWTH_NANOS);
    respondToAll();
    add("/a", 1_000);
    channel.runPendingTasks();
    assertEquals(CallQueues.MAX_IN_FLIGHT, inFlight.size());
  }

  private void respondToAll() {
    idleConnections += inFlight.size();
    inFlight.forEach(queues::remove);
    inFlight.clear();
    channel.runPendingTasks();
  }

  private void passSteps(int steps) {
    for (int i = 0; i < steps; i++) {
      pass(CallQueues.GROWTH_NANOS);
    }
  }

  private void pass(long nanos) {
    channel.advanceTimeBy(nanos, TimeUnit.NANOSECONDS);
    channel.runScheduledPendingTasks();
    channel.runPendingTasks();
  }

  private final class Call implements CallQueues.Queued {
    private final CallQueues.Kind kind;

    Call(CallQueues.Kind kind) {
      this.kind = kind;
    }

    @Override
    public CallQueues.Kind kind() {
      return kind;
    }

    @Override
    public boolean sendOnIdleConnection() {
      if (idleConnections == 0) {
        return false;
      }
      idleConnections--;
      sent.merge(kind.path(), 1, Integer::sum);
      inFlight.add(this);
      queues.sent(this);
      return true;
    }

    @Override
    public CompletableFuture<?> dial() {
      dials.add(kind.path());
      handshakes.add(new CompletableFuture<>());
      return handshakes.getLast();
    }
  }
}
