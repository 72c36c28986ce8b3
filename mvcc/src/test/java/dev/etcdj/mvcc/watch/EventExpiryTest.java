package dev.etcdj.mvcc.watch;

import static dev.etcdj.mvcc.watch.EventExpiry.INTERVAL_NANOS;
import static dev.etcdj.mvcc.watch.EventExpiry.MAX_LAG_NANOS;
import static dev.etcdj.mvcc.watch.EventExpiry.RESERVE_BYTES;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import org.junit.jupiter.api.Test;

/// Guarantee: an event leaves the heap when the watchers that keep up have it, and no earlier. Any
/// other watcher reads the store, and misses none. Method: a hub with its own clock and a ring of
/// 1 MiB.
class EventExpiryTest {
  private final Rig rig = new Rig();
  private final RecentEvents recent = rig.hub.group.recent;

  private Rig.Client watch(Rig.Spec spec) {
    Rig.Client client = rig.client();
    client.stream.create(spec.spec());
    assertNotNull(client.stream.poll());
    return client;
  }

  /// Writes 500 kB, and returns the first revision.
  private long writeFifty() {
    long first = rig.store.revision() + 1;
    for (int i = 0; i < 50; i++) {
      rig.write("k=" + "x".repeat(10_000));
    }
    rig.hub.doWork();
    return first;
  }

  private void pass(long nanos) {
    for (long left = nanos; left > 0; left -= INTERVAL_NANOS) {
      rig.nowNanos += INTERVAL_NANOS;
      rig.hub.doWork();
    }
  }

  private static long events(List<String> responses) {
    return String.join(" ", responses).chars().filter(c -> c == '#').count();
  }

  @Test
  void sentEventsLeaveAfterOneInterval() {
    Rig.Client client = watch(Rig.key("k"));
    watch(Rig.key("quiet"));
    writeFifty();
    assertTrue(rig.agentWakes > 0);
    client.read();
    pass(INTERVAL_NANOS);
    assertEquals(RESERVE_BYTES, recent.bytes(), 11_000);
    assertEquals(Long.MAX_VALUE, rig.hub.nanosUntilDue());
  }

  @Test
  void theTimerRestsWhenOnlyOneLargeRevisionIsLeft() {
    Rig.Client client = watch(Rig.key("k"));
    writeFifty();
    rig.write("k=" + "x".repeat(300_000));
    client.readAll();
    pass(2 * INTERVAL_NANOS);
    assertEquals(Long.MAX_VALUE, rig.hub.nanosUntilDue());
  }

  @Test
  void eventsStayFromTheSlowestWatcherThatKeepsUp() { // WATCH-45
    Rig.Client fast = watch(Rig.key("k"));
    Rig.Client slow = watch(Rig.key("k"));
    long first = writeFifty();
    fast.read();
    for (int i = 0; i < 5; i++) {
      assertNotNull(slow.stream.poll());
    }
    pass(MAX_LAG_NANOS);
    assertNull(recent.get(first + 4));
    assertEquals(45, slow.read().size());
  }

  @Test
  void aStalledWatcherHoldsEventsOnlyOnceAndThenReadsTheStore() {
    Rig.Client stalled = watch(Rig.key("k"));
    writeFifty();
    pass(2 * MAX_LAG_NANOS);
    assertTrue(recent.bytes() <= RESERVE_BYTES);
    writeFifty();
    pass(INTERVAL_NANOS);
    assertTrue(recent.bytes() <= RESERVE_BYTES);
    assertEquals(100, events(stalled.readAll()));
  }

  @Test
  void aShortCatchUpIsOneResponseAlsoAfterAnother() { // WATCH-46
    long first = rig.store.revision() + 1;
    rig.write("k=1");
    assertEquals(1, watch(Rig.key("k").from(first)).readAll().size());
    rig.write("k=2");
    assertEquals(1, watch(Rig.key("k").from(first)).readAll().size());
  }

  @Test
  void aLateWatcherReadsHistoryWhichGoesInTurn() {
    long first = writeFifty();
    pass(INTERVAL_NANOS);
    assertEquals(50, events(watch(Rig.key("k").from(first)).readAll()));
    pass(HistoryCache.UNUSED_NANOS - INTERVAL_NANOS);
    assertTrue(rig.hub.cache.bytes() > RESERVE_BYTES);
    pass(INTERVAL_NANOS);
    assertEquals(0, rig.hub.cache.bytes());
    assertEquals(Long.MAX_VALUE, rig.hub.nanosUntilDue());
  }
}
