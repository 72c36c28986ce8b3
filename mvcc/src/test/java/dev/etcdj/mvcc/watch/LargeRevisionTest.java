package dev.etcdj.mvcc.watch;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Guarantee: a revision of any size reaches its watchers in one response, or in one series of
/// fragments if they asked for that or it could never fit (WATCH-44, WATCH-92, WATCH-94). Its
/// events take no more memory than the hub was given.
class LargeRevisionTest {
  private static final String VALUE = "v".repeat(60_000);

  /// A fragment holds two events with a [#VALUE], and a whole response five.
  private final Rig rig =
      new Rig(
          new WatchHub.Options(
              () -> 1_000_000, 1_000, 150_000, 600 * Rig.SECOND, 1_000, 200_000, 330_000),
          new ListHistory());

  private final Rig.Client client = rig.client();

  private List<String> read() {
    return client.readAll().stream()
        .map(text -> text.replace(VALUE, "V"))
        .filter(text -> !text.startsWith("created"))
        .toList();
  }

  private void putFive() {
    rig.write(
        Stream.of("a", "b", "c", "d", "e").map(key -> key + "=" + VALUE).toArray(String[]::new));
  }

  @Test
  void aLargeRevisionComesWholeLiveAndFromHistory() {
    client.stream.create(Rig.range("a", "z").spec());
    putFive();
    assertEquals(List.of("events 0 @2 a=V#2 b=V#2 c=V#2 d=V#2 e=V#2"), read());

    rig.write("-a", "-b", "-c", "-d", "-e");
    read();
    rig.hub.attach(rig.store);
    client.stream.create(Rig.range("a", "z").from(2).prevKv(true).spec());
    assertEquals(
        List.of(
            "events 1 @2 a=V#2 b=V#2 c=V#2 d=V#2 e=V#2",
            "events 1 @3 -a#3<V#2> -b#3<V#2> -c#3<V#2> -d#3<V#2> -e#3<V#2>"),
        read());
  }

  /// The writes come at each step of the large response in turn.
  @ParameterizedTest
  @ValueSource(ints = {2, 3, 4, 5, 6, 7})
  void eventsStayForAWatcherThatWaitsBehindALargeResponse(int polls) { // WATCH-34
    putFive();
    client.stream.create(Rig.key("live").spec());
    client.stream.create(Rig.range("a", "f").from(2).spec());
    for (int i = 0; i < polls; i++) {
      client.stream.poll();
      rig.hub.doWork();
    }
    for (int i = 0; i < 10; i++) {
      rig.write("live=" + VALUE);
    }
    client.stream.poll();
    rig.hub.doWork();
    rig.nowNanos += EventExpiry.INTERVAL_NANOS;
    rig.hub.doWork();
    assertNotNull(rig.hub.group.recent.get(5));
  }

  @Test
  void aRevisionThatCouldNeverFitComesInFragments() {
    putFive();
    client.stream.create(Rig.range("a", "z").prevKv(true).spec());
    putFive();
    assertEquals(
        List.of(
            "events 0 @3 a=V#3<V#2> …",
            "events 0 @3 b=V#3<V#2> …",
            "events 0 @3 c=V#3<V#2> …",
            "events 0 @3 d=V#3<V#2> …",
            "events 0 @3 e=V#3<V#2>"),
        read());
  }

  @Test
  void aLargeResponseIsReadOnlyAfterItsMemoryIsReserved() {
    long[] freeBytes = {5L * VALUE.length()};
    WatchStream stream = rig.hub.openStream(() -> {}, bytes -> bytes <= freeBytes[0]);
    stream.create(Rig.range("a", "z").spec());
    assertEquals("created 0 @1", Rig.text(stream.poll()));
    putFive();
    assertNull(stream.poll());
    assertNull(stream.poll());
    assertFalse(rig.hub.doWork());

    freeBytes[0] += 1_000;
    assertNull(stream.poll());
    assertTrue(rig.hub.doWork());
  }

  @Test
  void aLargeRevisionComesInFragmentsLiveAndFromHistory() {
    client.stream.create(Rig.range("a", "z").fragment().spec());
    putFive();
    assertTrue(rig.hub.group.recent.bytes() < 1_000);
    List<String> fragments =
        List.of("events 0 @2 a=V#2 b=V#2 …", "events 0 @2 c=V#2 d=V#2 …", "events 0 @2 e=V#2");
    assertEquals(fragments, read());
    assertEquals(0, rig.hub.unsyncedCount());

    rig.hub.attach(rig.store);
    Rig.Client late = rig.client();
    late.stream.create(Rig.range("a", "z").from(2).fragment().spec());
    assertEquals(
        fragments, late.readAll().stream().skip(1).map(text -> text.replace(VALUE, "V")).toList());
  }

  @Test
  void aWatcherOfFewOfItsKeysGetsOneResponse() {
    client.stream.create(Rig.key("c").spec());
    client.stream.create(Rig.key("x").spec());
    putFive();
    assertEquals(List.of("events 0 @2 c=V#2"), read());
  }

  @Test
  void previousValuesMakeASmallRevisionLarge() {
    Stream.of("a", "b", "c", "d", "e").forEach(key -> rig.write(key + "=" + VALUE));
    client.stream.create(Rig.range("a", "z").fragment().prevKv(true).spec());
    rig.write("-a", "-b", "-c", "-d", "-e");
    List<String> fragments =
        List.of(
            "events 0 @7 -a#7<V#2> -b#7<V#3> …",
            "events 0 @7 -c#7<V#4> -d#7<V#5> …",
            "events 0 @7 -e#7<V#6>");
    assertEquals(fragments, read());

    rig.hub.attach(rig.store);
    client.stream.cancel(0);
    client.stream.create(Rig.range("a", "z").from(7).fragment().prevKv(true).spec());
    assertEquals(
        fragments,
        read().stream().skip(1).map(text -> text.replace("events 1", "events 0")).toList());
  }

  private void readFirstFragment() {
    client.stream.create(Rig.range("a", "f").fragment().spec());
    client.stream.create(Rig.key("x").spec());
    putFive();
    client.read();
    assertTrue(rig.hub.doWork());
    assertTrue(client.read().getLast().endsWith("…"));
  }

  @Test
  void nothingComesBetweenTheFragments() {
    readFirstFragment();
    rig.write("x=1");
    client.stream.cancel(1);
    assertEquals(
        List.of("events 0 @2 c=V#2 d=V#2 …", "events 0 @2 e=V#2", "cancelled 1 @3"), read());
  }

  @Test
  void writesAreNotDelayedForTheFragments() {
    readFirstFragment();
    client.stream.forEachBehind((_, _, _, following) -> assertFalse(following));
  }

  @Test
  void aCompactionEndsTheFragments() {
    readFirstFragment();
    rig.store.compact(rig.write("a=1"));
    assertEquals(List.of("compacted 0 at 3"), read());
  }

  @Test
  void aCancellationEndsTheFragments() {
    readFirstFragment();
    client.stream.cancel(0);
    rig.write("x=1");
    assertEquals(List.of("cancelled 0 @2", "events 1 @3 x=1#3"), read());
  }

  @Test
  void previousValuesDoNotPileUpAmongTheRecentEvents() {
    for (int i = 0; i < 40; i++) {
      rig.write("k" + i + "=" + VALUE + VALUE);
    }
    client.stream.create(Rig.range("k", "l").prevKv(true).spec());
    for (int i = 0; i < 40; i++) {
      rig.write("-k" + i);
    }
    assertEquals(40, String.join("", read()).chars().filter(each -> each == '<').count());
    assertTrue(rig.hub.group.recent.bytes() < 1_700_000, () -> "" + rig.hub.group.recent.bytes());
  }

  @Test
  void aStreamWithoutMemoryLosesNothingAndTellsNoProgress() {
    boolean[] room = {false};
    WatchStream stream = rig.hub.openStream(() -> {}, _ -> room[0]);
    rig.write("a=1");
    stream.create(Rig.key("a").spec());
    assertEquals("created 0 @2", Rig.text(stream.poll()));
    rig.write("a=2");
    stream.requestProgress();
    assertNull(stream.poll());
    stream.create(Rig.key("a").from(2).spec());
    assertEquals("created 1 @3", Rig.text(stream.poll()));
    assertNull(stream.poll());
    room[0] = true;
    assertEquals("events 1 @3 a=1#2 a=2#3", Rig.text(stream.poll()));
    assertEquals("events 0 @3 a=2#3", Rig.text(stream.poll()));
  }
}
