package dev.etcdj.mvcc.watch;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import org.junit.jupiter.api.Test;

/// Guarantee: events stay in memory for some seconds, then only a reserve of them does, and a
/// watcher that comes later misses none. Method: a hub with its own clock and a ring of 1 MiB.
class EventExpiryTest {
  private static final long RESERVE_BYTES = (1 << 20) / 4;

  private final Rig rig = new Rig();

  /// Writes 500 kB, and returns the first revision.
  private long writeFifty() {
    long first = rig.store.revision() + 1;
    for (int i = 0; i < 50; i++) {
      rig.write("k=" + "x".repeat(10_000));
    }
    return first;
  }

  private void pass(long nanos) {
    rig.nowNanos += nanos;
    rig.hub.doWork();
  }

  @Test
  void recentEventsGoAfterAnIntervalAndNoEarlier() {
    long old = writeFifty();
    assertTrue(rig.agentWakes > 0);
    pass(0);
    assertEquals(EventExpiry.TRIM_NANOS, rig.hub.nanosUntilDue());
    pass(EventExpiry.INTERVAL_NANOS - 1);
    long young = writeFifty();
    assertNotNull(rig.hub.group.recent.get(old));
    pass(1);
    assertNull(rig.hub.group.recent.get(young - 1));
    assertNotNull(rig.hub.group.recent.get(young));
    pass(EventExpiry.INTERVAL_NANOS);
    assertEquals(RESERVE_BYTES, rig.hub.group.recent.bytes(), 11_000);
    assertEquals(Long.MAX_VALUE, rig.hub.nanosUntilDue());
  }

  @Test
  void aLateWatcherReadsHistoryWhichGoesInTurn() {
    long first = writeFifty();
    writeFifty();
    pass(0);
    pass(EventExpiry.INTERVAL_NANOS);
    Rig.Client client = rig.client();
    client.stream.create(Rig.key("k").from(first).spec());
    List<String> read = client.readAll();
    assertEquals(100, String.join(" ", read).chars().filter(c -> c == '#').count());
    pass(EventExpiry.INTERVAL_NANOS);
    assertTrue(rig.hub.cache.bytes() > RESERVE_BYTES);
    pass(EventExpiry.INTERVAL_NANOS);
    assertTrue(rig.hub.cache.bytes() <= RESERVE_BYTES);
    assertEquals(Long.MAX_VALUE, rig.hub.nanosUntilDue());
  }
}
