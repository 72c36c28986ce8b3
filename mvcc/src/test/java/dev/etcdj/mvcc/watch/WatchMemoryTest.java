package dev.etcdj.mvcc.watch;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/// Guarantee: watchers and caches hold only the memory that the member grants, and give it back.
final class WatchMemoryTest implements StreamMemory {
  private static final int WATCHER_BYTES = 2_000;

  private long cacheBytes = 1 << 20;
  private long freeBytes = 3 * WATCHER_BYTES;
  private final Rig rig =
      new Rig(
          new WatchHub.Options(
              () -> cacheBytes, 1_000, 2 << 20, Rig.SECOND, 1_000, 1 << 20, 1 << 20),
          new ListHistory());
  private final WatchStream stream = rig.hub.openStream(() -> {}, this);

  @Override
  public boolean reserve(long bytes) {
    return true;
  }

  @Override
  public boolean hold(long bytes) {
    boolean fits = bytes <= freeBytes;
    freeBytes -= fits ? bytes : 0;
    return fits;
  }

  @Override
  public void unhold(long bytes) {
    freeBytes += bytes;
  }

  private String create(int id) {
    stream.create(Rig.range("a", "z".repeat(WATCHER_BYTES * 2 / 3)).id(id).spec());
    return Rig.text(stream.poll());
  }

  @Test
  void watchersBeyondTheirMemoryAreRefusedUntilSomeHaveGone() {
    List.of(1, 2, 3).forEach(this::create);
    assertTrue(create(4).startsWith("failed -1 @1 " + WatchStream.TOO_MANY_WATCHERS));

    stream.cancel(2);
    assertEquals("cancelled 2 @1", Rig.text(stream.poll()));
    assertEquals("created 4 @1", create(4));
  }

  @Test
  void sheddingCancelsTheNewestWatchersAndTheOthersLoseNothing() {
    freeBytes = 1 << 20;
    create(999);
    long withOne = freeBytes;
    IntStream.rangeClosed(1, 200).forEach(this::create);
    rig.write("a=1");

    stream.shed(withOne - freeBytes);

    assertEquals(withOne, freeBytes);
    for (int id = 200; id > 0; id--) {
      String expected = "cancelled " + id + " @2 " + WatchStream.TOO_MANY_WATCHERS;
      assertTrue(Rig.text(stream.poll()).startsWith(expected));
    }
    assertEquals("events 999 @2 a=1#2", Rig.text(stream.poll()));
    assertNull(stream.poll());
  }

  @Test
  void bothCachesShrinkWithoutAWriteWhenTheirLimitFalls() {
    create(1);
    for (int i = 0; i < 200; i++) {
      rig.write("a=" + "v".repeat(10_000));
    }
    Rig.Client client = rig.client();
    client.stream.create(Rig.key("a").from(1).spec());
    client.readAll();
    assertTrue(Math.min(rig.hub.group.recent.bytes(), rig.hub.cache.bytes()) > cacheBytes / 2);

    cacheBytes = 100_000;
    rig.nowNanos += EventExpiry.INTERVAL_NANOS;
    rig.hub.doWork();

    assertTrue(Math.max(rig.hub.group.recent.bytes(), rig.hub.cache.bytes()) <= cacheBytes);
  }
}
