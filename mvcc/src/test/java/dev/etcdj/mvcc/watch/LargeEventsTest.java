package dev.etcdj.mvcc.watch;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.Test;

/// Guarantee: events of Kubernetes' size are held and looked up once, within limits in bytes.
/// Method: a hub with a ring of 1 MiB over a store that counts its reads.
final class LargeEventsTest {
  private static final String POD = "x".repeat(10_000);

  private final Rig rig = new Rig();

  private Rig.Client watching(Rig.Spec spec) {
    Rig.Client client = rig.client();
    client.stream.create(spec.prevKv(true).spec());
    assertTrue(client.stream.poll() instanceof WatchMessage.Created);
    return client;
  }

  private static EncodedEvent nextEvent(Rig.Client client) {
    return ((WatchMessage.Events) client.stream.poll()).events().getFirst();
  }

  @Test
  void streamsShareOneEventThatHoldsEachValueOnce() {
    rig.write("pod=" + POD);
    Rig.Client first = watching(Rig.key("pod"));
    Rig.Client second = watching(Rig.key("pod"));
    long before = rig.hub.group.recent.bytes();
    rig.write("pod=" + POD);

    assertSame(nextEvent(first), nextEvent(second));
    assertEquals(1, rig.store.lookups);
    assertEquals(2 * POD.length(), rig.hub.group.recent.bytes() - before, 500);
  }

  @Test
  void aWatcherCatchesUpFromTheRingWithoutTheHistoryThread() {
    Rig.Client client = watching(Rig.key("lease"));
    for (int i = 0; i < 200; i++) {
      rig.write("lease=" + i);
    }

    assertTrue(client.read().getLast().endsWith("lease=199#201<198#200>"));
    assertFalse(client.stream.isBehind());
  }

  @Test
  void previousValuesOfDeletionsAreLookedUpInStepsOfBoundedSize() {
    Rig small = new Rig(Rig.options(4, 2 << 20, 1000), new ListHistory());
    for (int i = 0; i < 200; i++) {
      small.write("pod" + i + "=" + POD);
    }
    long from = small.store.revision() + 1;
    for (int i = 0; i < 200; i++) {
      small.write("-pod" + i);
    }
    Rig.Client client = small.client();
    client.stream.create(Rig.everything().from(from).prevKv(true).spec());
    client.read();

    assertTrue(small.hub.doWork());
    assertEquals(7, small.store.lookups, "a chunk of this hub has 64 KiB");
    client.readAll();
    assertEquals(200, small.hub.sentEvents());
    assertEquals(200, small.store.lookups);
  }

  @Test
  void threeChunksAreReadAheadOfAStreamThatSends() {
    Rig small = new Rig(Rig.options(4, 2 << 20, 1000), new ListHistory());
    for (int i = 0; i < 200; i++) {
      small.write("pod=" + POD);
    }
    Rig.Client client = small.client();
    client.stream.create(Rig.everything().from(2).prevKv(true).spec());
    client.read();
    assertTrue(small.hub.doWork());
    assertFalse(small.hub.doWork(), "the stream has not begun with its chunk");

    assertInstanceOf(WatchMessage.Events.class, client.stream.poll());
    for (int i = 0; i < HistoryLoader.CHUNKS_AHEAD; i++) {
      assertTrue(small.hub.doWork());
    }
    assertFalse(small.hub.doWork());
    assertEquals(4, small.store.scans);

    client.read();
    assertTrue(small.hub.sentEvents() > 21, "the fourth chunk was sent without a wait");
    client.readAll();
    assertEquals(200, small.hub.sentEvents());
  }

  @Test
  void syncedWatchersGetAsManyBytesAsOneThatCatchesUp() {
    for (int i = 0; i < 60; i++) {
      rig.write("pod=" + POD);
    }
    Rig.Client client = watching(Rig.key("lease").id(1));
    client.stream.create(Rig.key("pod").id(2).from(2).spec());
    for (int i = 0; i < 50; i++) {
      rig.write("lease=" + i);
    }

    var messages = client.read();
    assertEquals(50, messages.stream().limit(52).filter(m -> m.startsWith("events 1 ")).count());
  }
}
