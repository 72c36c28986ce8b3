package dev.etcdj.server.transport.peer;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.netty.buffer.Unpooled;
import io.netty.channel.embedded.EmbeddedChannel;
import java.net.URI;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

/// Guarantee: a call gets no connection that only probes have kept open, until it has answered
/// again. So connections that a firewall has dropped between two waves of calls cost no timeout.
///
/// Method: embedded channels, each with a clock of its own.
class IdleConnectionsTest {
  private static final URI URL = URI.create("http://peer:2380");

  private int announced;
  private final IdleConnections idle =
      new IdleConnections(IdleConnections.PROBE_AFTER_NANOS, () -> announced++);

  /// A connection whose call has just ended.
  private final class Kept {
    final EmbeddedChannel channel = new EmbeddedChannel();
    final ClientConnection connection = new ClientConnection(closed -> idle.remove(URL, closed));

    Kept() {
      channel.freezeTime();
      connection.setUp(channel);
      idle.add(URL, connection);
    }

    boolean wasProbed() {
      channel.runPendingTasks();
      return channel.releaseOutbound();
    }

    void answerProbe() {
      assertTrue(wasProbed());
      channel.writeInbound(
          Unpooled.copiedBuffer("HTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n", US_ASCII));
    }

    void pass(long nanos) {
      channel.advanceTimeBy(nanos, TimeUnit.NANOSECONDS);
      channel.runScheduledPendingTasks();
    }

    Kept becomeStale() {
      pass(IdleConnections.PROBE_AFTER_NANOS);
      answerProbe();
      return this;
    }
  }

  @Test
  void ofTheStaleConnectionsOnlyThoseThatAnswerAgainAreTaken() {
    Kept dropped = new Kept().becomeStale();
    Kept alive = new Kept().becomeStale();
    assertNull(idle.take(URL));
    assertTrue(dropped.wasProbed());

    announced = 0;
    alive.answerProbe();
    assertEquals(1, announced, "the waiting call learns of the connection");
    assertSame(alive.connection, idle.take(URL));
    assertNull(idle.take(URL));
  }

  @Test
  void dialsWaitForTheProbesButNotForOneThatHangs() {
    Kept dropped = new Kept().becomeStale();
    Kept alive = new Kept().becomeStale();
    assertNull(idle.take(URL));
    alive.answerProbe();
    var probed = idle.staleProbed(List.of(URL));
    assertFalse(probed.isDone());

    dropped.pass(CallQueues.GROWTH_NANOS);
    alive.pass(CallQueues.GROWTH_NANOS);
    assertTrue(probed.isDone());
  }

  @Test
  void onlyRegularProbesCountTowardsTheEndOfAConnection() {
    Kept kept = new Kept();
    for (int i = 0; i < IdleConnections.MAX_PROBES; i++) {
      kept.becomeStale();
      assertNull(idle.take(URL));
      kept.answerProbe();
    }
    assertTrue(kept.connection.isOpen());
    kept.pass(IdleConnections.PROBE_AFTER_NANOS);
    assertFalse(kept.connection.isOpen());
  }

  @Test
  void theConnectionOfARecentCallIsTakenAtOnceAndCostsNoProbe() {
    Kept recent = new Kept();
    Kept stale = new Kept().becomeStale();
    assertSame(recent.connection, idle.take(URL));
    assertFalse(recent.wasProbed() || stale.wasProbed());
  }

  @Test
  void aRegularProbeThatEndsLateWithholdsNoConnectionThatHasAnswered() {
    Kept first = new Kept().becomeStale();
    Kept late = new Kept();
    late.pass(IdleConnections.PROBE_AFTER_NANOS);
    assertNull(idle.take(URL));

    late.answerProbe();
    first.answerProbe();
    assertSame(first.connection, idle.take(URL));
  }
}
