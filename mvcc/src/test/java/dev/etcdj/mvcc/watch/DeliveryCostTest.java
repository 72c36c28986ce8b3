package dev.etcdj.mvcc.watch;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/// Guarantee: a delivery costs work in proportion to its events plus its deliveries, not watchers
/// times keys. Method: counts the rows read from the store and the turns of a stream, each of which
/// looks at a bounded number of events.
final class DeliveryCostTest {
  private static final int KEYS = 10_000;
  private static final int WATCHERS = 200;
  private static final int SMALL_BYTES = 200_000;
  private static final int AMPLE_BYTES = 64 << 20;

  private static Rig rig(long ringBytes) {
    return new Rig(
        new WatchHub.Options(
            () -> ringBytes,
            16_384,
            2 << 20,
            600 * Rig.SECOND,
            1_000,
            ringBytes / 2,
            Integer.MAX_VALUE),
        new ListHistory());
  }

  private static String key(int number) {
    return "k" + (KEYS + number);
  }

  private static String watched(int watcher) {
    return key(watcher * (KEYS / WATCHERS));
  }

  private static String[] all(String before, String after) {
    return IntStream.range(0, KEYS).mapToObj(i -> before + key(i) + after).toArray(String[]::new);
  }

  private static void watch(List<Rig.Client> clients, long from) {
    for (int i = 0; i < WATCHERS; i++) {
      clients.get(i % clients.size()).stream.create(Rig.key(watched(i)).from(from).spec());
    }
  }

  @Test
  void aPrefixDeletionCostsAWatcherOneBlock() {
    for (int ringBytes : List.of(SMALL_BYTES, AMPLE_BYTES)) {
      for (int streams : List.of(1, WATCHERS)) {
        Rig rig = rig(ringBytes);
        List<Rig.Client> clients = Stream.generate(rig::client).limit(streams).toList();
        rig.write(all("", "=v"));
        watch(clients, 0);
        long revision = rig.write(all("-", ""));
        clients.forEach(Rig.Client::read);
        assertEquals(WATCHERS, rig.hub.sentEvents(), "synced watchers need no history");

        rig.hub.attach(rig.store);
        watch(clients, revision);
        clients.forEach(Rig.Client::readAll);

        assertEquals(2 * WATCHERS, rig.hub.sentEvents());
        assertAtMost(KEYS + 2 * WATCHERS * KeyBlocks.BLOCK_EVENTS, rig.store.rowsRead);
        assertAtMost(5, clients.getFirst().wakes);
      }
    }
  }

  @Test
  void watchersOfNeighbouringKeysShareTheirBlock() {
    Rig rig = rig(SMALL_BYTES);
    Rig.Client client = rig.client();
    rig.write(all("", "=v"));
    IntStream.range(0, WATCHERS).forEach(i -> client.stream.create(Rig.key(key(i)).spec()));
    rig.write(all("-", ""));

    client.read();

    assertEquals(WATCHERS, rig.hub.sentEvents());
    assertAtMost(WATCHERS + KeyBlocks.BLOCK_EVENTS, rig.store.rowsRead);
  }

  @Test
  void watchersAtDifferentRevisionsShareTheirPassOverHistory() {
    for (int ringBytes : List.of(SMALL_BYTES, AMPLE_BYTES)) {
      Rig rig = rig(ringBytes);
      rig.client().stream.create(Rig.key("keeps the ring filled").spec());
      Stream.of(all("", "=v")).forEach(rig::write);
      Rig.Client client = rig.client();
      Random random = new Random(1);
      for (int i = 0; i < 10 * WATCHERS; i++) {
        int number = random.nextInt(KEYS);
        client.stream.create(Rig.key(key(number)).from(2 + random.nextInt(number + 1)).spec());
      }

      client.readAll();

      assertEquals(10 * WATCHERS, rig.hub.sentEvents());
      assertAtMost(3 * KEYS, rig.store.rowsRead);
      assertAtMost(200, client.wakes);
    }
  }

  @Test
  void aWatcherWhoseEventHasLeftTheRingSkipsTheUnmarkedRevisions() {
    Rig rig = rig(SMALL_BYTES);
    Rig.Client client = rig.client();
    client.stream.create(Rig.key(key(0)).spec());
    Stream.of(all("", "=v")).forEach(rig::write);

    client.readAll();

    assertEquals(1, rig.hub.sentEvents());
    assertAtMost(1 + HistoryLoader.CHUNKS_AHEAD, rig.store.scans);
  }

  @Test
  void aLongSearchThroughHistoryDoesNotHoldUpSyncedWatchers() {
    Rig rig = rig(AMPLE_BYTES);
    Rig.Client client = rig.client();
    client.stream.create(Rig.key("live").spec());
    Stream.of(all("", "=v")).forEach(rig::write);
    for (int i = 0; i < WATCHERS; i++) {
      client.stream.create(Rig.range("k", "l").from(2).noPut(true).spec());
      client.stream.poll();
    }
    rig.write("live=1");

    for (int i = 0; i < 3; i++) {
      client.stream.poll();
    }

    assertEquals(1, rig.hub.sentEvents());
    assertTrue(client.stream.isBehind());
  }

  @Test
  void theIndexesFindEveryEventOfMixedRevisions() {
    for (int seed = 0; seed < 6; seed++) {
      Random random = new Random(seed);
      String prefix = seed % 3 == 0 ? "p".repeat(1_020) : "";
      Rig rig = rig(seed % 2 == 0 ? SMALL_BYTES : AMPLE_BYTES);
      for (int i = 0; i < 5; i++) {
        rig.write(mixedChanges(random, prefix));
      }
      var checker = new StreamChecker(() -> rig.store, 1_000);
      WatchStream stream = rig.client().stream;
      for (int i = 0; i < 30; i++) {
        int from = random.nextInt(1_000);
        String end = i % 3 == 0 ? "" : prefix + key(from + 1 + random.nextInt(400));
        WatchSpec spec = Rig.range(prefix + key(from), end).from(1).noPut(i % 5 == 0).spec();
        checker.asked(spec);
        stream.create(spec);
      }
      while (stream.isBehind()) {
        WatchMessage message = stream.poll();
        if (message != null) {
          checker.check(message);
        }
        rig.hub.doWork();
      }
      checker.checkComplete();
    }
  }

  /// Overlapping runs of puts or deletions in key order, long and short.
  private static String[] mixedChanges(Random random, String prefix) {
    List<String> changes = new ArrayList<>();
    for (int run = 0; run < 20; run++) {
      int from = random.nextInt(1_000);
      boolean deletes = random.nextBoolean();
      IntStream.range(from, from + random.nextInt(run % 2 == 0 ? 4 : 200))
          .mapToObj(i -> prefix + key(i))
          .forEach(key -> changes.add(deletes ? "-" + key : key + "=v"));
    }
    return changes.toArray(String[]::new);
  }

  private static void assertAtMost(long limit, long actual) {
    assertTrue(actual <= limit, () -> actual + " exceeds " + limit);
  }
}
