package dev.etcdj.mvcc.watch;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.Test;

/// Guarantee: the backlog, for which the server slows writers down, is the time that following
/// watchers wait for the server and never the time that they wait for their client. Method: a hub
/// with a manual clock.
final class WatchBacklogTest {
  private static final long MILLI = 1_000_000;

  private final Rig rig = new Rig(Rig.options(16, 2 << 20, 10), new ListHistory());
  private final Rig.Client client = rig.client();

  private void follow(String key) {
    client.stream.create(Rig.key(key).spec());
    client.read();
  }

  private void write(String key, int times) {
    for (int i = 0; i < times; i++) {
      rig.write(key + "=" + i);
    }
  }

  private long backlogMillisAfter(long millis) {
    rig.nowNanos += millis * MILLI;
    return rig.hub.backlogNanos() / MILLI;
  }

  @Test
  void countsFromTheOldestUnsentEventUntilAllAreSent() {
    follow("a");
    write("other", 1);
    assertEquals(0, backlogMillisAfter(500));
    write("a", 1);
    assertEquals(30, backlogMillisAfter(30));
    write("a", 1);
    assertEquals(70, backlogMillisAfter(40));
    client.read();
    assertEquals(0, backlogMillisAfter(1));
  }

  @Test
  void countsWhileAFollowingWatcherWaitsForHistory() {
    follow("a");
    write("a", 300);
    client.read();
    assertTrue(client.stream.isBehind());
    assertEquals(400, backlogMillisAfter(400));
    client.readAll();
    assertEquals(0, backlogMillisAfter(1));
  }

  @Test
  void aWatcherThatAskedForOldRevisionsCountsOnlyAfterItHasCaughtUp() {
    write("a", 300);
    follow("b");
    client.stream.create(Rig.key("a").from(2).spec());
    write("a", 1);
    write("b", 1);
    client.read();
    assertEquals(0, backlogMillisAfter(5_000));
    client.readAll();
    write("a", 1);
    assertEquals(20, backlogMillisAfter(20));
  }

  @Test
  void aClientThatDoesNotReadCountsNeitherThenNorWhileItCatchesUp() {
    follow("a");
    write("a", 300);
    client.stream.clientFull(Long.MAX_VALUE);
    assertEquals(0, backlogMillisAfter(60_000));
    client.read();
    assertEquals(0, backlogMillisAfter(10_000));
  }

  @Test
  void aSlowClientNeverAddsUpToABacklog() {
    follow("a");
    write("a", 15);
    for (int i = 0; i < 14; i++) {
      assertNotNull(client.stream.poll());
      client.stream.clientFull(Long.MAX_VALUE);
      assertEquals(0, backlogMillisAfter(100));
      client.stream.clientReady();
      assertEquals(0, backlogMillisAfter(50));
    }
  }

  @Test
  void shortWaitsForTheClientDoNotHideASlowServer() {
    follow("a");
    write("a", 15);
    for (int i = 1; i <= 4; i++) {
      assertNotNull(client.stream.poll());
      client.stream.clientFull(Long.MAX_VALUE);
      rig.nowNanos += 10 * MILLI;
      client.stream.clientReady();
      assertEquals(40 * i, backlogMillisAfter(50));
    }
  }

  @Test
  void theTimeAfterAReportHasExpiredIsTheServers() {
    follow("a");
    write("a", 1);
    client.stream.clientFull(10 * MILLI);
    assertEquals(480, backlogMillisAfter(500));
    client.stream.clientReady();
    assertEquals(481, backlogMillisAfter(1));
  }

  @Test
  void aLongBacklogEndsSoonAfterTheClientStopsReading() {
    follow("a");
    write("a", 1);
    assertEquals(9_000, backlogMillisAfter(9_000));
    client.stream.clientFull(Long.MAX_VALUE);
    assertEquals(0, backlogMillisAfter(StreamBacklog.MAX_NANOS_WHEN_FULL / MILLI));
  }

  @Test
  void cancelledWatchersAndClosedStreamsDoNotCount() {
    follow("a");
    write("a", 300);
    client.read();
    client.stream.cancel(0);
    client.readAll();
    assertEquals(0, backlogMillisAfter(500));
    follow("a");
    write("a", 1);
    client.stream.close();
    assertEquals(0, backlogMillisAfter(500));
  }
}
