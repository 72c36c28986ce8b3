package dev.etcdj.mvcc.watch;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import dev.etcdj.mvcc.CachedValues;
import dev.etcdj.mvcc.KvStore;
import dev.etcdj.mvcc.LeaseAttachments;
import dev.etcdj.mvcc.WriteTxn;
import dev.etcdj.mvcc.backend.BackendOptions;
import dev.etcdj.mvcc.backend.MemoryBackend;
import dev.etcdj.mvcc.backend.WriteBatch;
import dev.etcdj.mvcc.schema.WireKeyValue;
import dev.etcdj.mvcc.txn.TxnOp;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// The same over the real store: history, previous values and compaction as it keeps them.
class WatchOverStoreTest {
  private static final LeaseAttachments NO_LEASES =
      new LeaseAttachments() {
        @Override
        public boolean exists(long lease) {
          return false;
        }

        @Override
        public void attach(ByteString key, long lease) {}

        @Override
        public long leaseOf(ByteString key) {
          return 0;
        }
      };

  private long nanos;
  private final MemoryBackend backend = new MemoryBackend(BackendOptions.of(() -> nanos, () -> {}));
  private final WatchHub hub =
      new WatchHub(
          new WatchHub.Options(() -> 1 << 20, 3, 2 << 20, Rig.SECOND, 1000, 10_000, 1 << 20),
          () -> nanos,
          bound -> 0,
          () -> {});
  private final KvStore store =
      KvStore.open(backend, NO_LEASES, hub, new KvStore.Options(1000, 0, () -> nanos, () -> {}));
  private final WatchStream stream;
  private boolean takesBytes;
  private boolean prevKv;

  private final class Link implements StreamMemory {
    @Override
    public boolean reserve(long bytes) {
      return true;
    }

    @Override
    public void runIfReading(Runnable task) {
      if (takesBytes) {
        task.run();
      }
    }
  }

  WatchOverStoreTest() {
    hub.attach(store);
    stream = hub.openStream(() -> {}, new Link());
  }

  @AfterEach
  void close() {
    store.close();
    backend.close();
  }

  private void put(String key, String value) {
    WriteTxn write = store.beginWrite();
    write.put(
        new TxnOp.Put(
            ByteString.copyFromUtf8(key), ByteString.copyFromUtf8(value), 0, false, false, false));
    write.commit();
  }

  private void delete(String key, String end) {
    WriteTxn write = store.beginWrite();
    write.deleteRange(
        new TxnOp.DeleteRange(ByteString.copyFromUtf8(key), ByteString.copyFromUtf8(end), false));
    write.commit();
  }

  private CompletableFuture<Void> compact(long revision) {
    WriteBatch unit = backend.begin();
    CompletableFuture<Void> done = store.compact(revision, unit);
    unit.publish();
    runCompactorForASecond();
    return done;
  }

  private void runCompactorForASecond() {
    for (int i = 0; i < 100; i++) {
      nanos += 10_000_000;
      store.doWork();
      backend.doWork();
    }
  }

  private List<String> read() {
    List<String> texts = new ArrayList<>();
    do {
      for (var m = stream.poll(); m != null; m = stream.poll()) {
        texts.add(Rig.text(m));
      }
    } while (hub.doWork());
    return texts;
  }

  @Test
  void replaysHistoryThenFollows() { // WATCH-32, 40, 45, 46, 57
    put("a", "1");
    put("a", "2");
    put("b", "1");
    delete("a", "c");
    put("a", "3");
    put("z", "1");
    stream.create(Rig.range("a", "c").from(1).prevKv(true).spec());
    stream.create(Rig.key("a").from(3).spec());
    List<String> got = read();
    assertEquals(
        List.of(
            "created 0 @7",
            "created 1 @7",
            "events 0 @7 a=1#2 a=2#3<1#2> b=1#4 -a#5<2#3> -b#5<1#4> a=3#6",
            "events 1 @7 a=2#3 -a#5 a=3#6"),
        got);
    put("a", "4");
    assertEquals(List.of("events 0 @8 a=4#8<3#6>", "events 1 @8 a=4#8"), sorted(read()));
  }

  @Test
  void compactionIsHonoured() { // WATCH-32, 33, 58; KV-103
    for (int i = 2; i <= 8; i++) {
      put("a", "" + i);
    }
    delete("a", "");
    put("a", "10");
    var _ = compact(9);
    stream.create(Rig.key("a").from(8).spec());
    stream.create(Rig.key("a").from(9).prevKv(true).spec());
    assertEquals(
        List.of("created 0 @10", "created 1 @10", "compacted 0 at 9", "events 1 @10 -a#9 a=10#10"),
        read());
  }

  @Test
  void aPreviousValueThatWasLookedUpIsNotShownOnceCompacted() { // WATCH-58
    put("a", "1");
    put("a", "2");
    put("a", "3");
    stream.create(Rig.key("a").from(3).prevKv(true).spec());
    assertEquals(List.of("created 0 @4", "events 0 @4 a=2#3<1#2> a=3#4<2#3>"), read());
    var _ = compact(3);
    stream.create(Rig.key("a").from(3).prevKv(true).spec());
    assertEquals(List.of("created 1 @4", "events 1 @4 a=2#3 a=3#4<2#3>"), read());
  }

  @Test
  void thePreviousValueComesFromTheCacheUntilItIsCompacted() {
    put("a", "1");
    put("b", "1");
    put("a", "2");
    ByteString key = ByteString.copyFromUtf8("a");
    byte[] cached = {42};
    CachedValues cache = (_, main, sub) -> main == 2 && sub == 0 ? cached : null;

    assertSame(cached, store.valueAt(key, 3, cache));
    assertEquals("2", WireKeyValue.parse(store.valueAt(key, 4, cache)).value().toStringUtf8());
    var _ = compact(4);
    assertNull(store.valueAt(key, 3, cache));
  }

  /// Deletes 500 watched keys at revision 502, and writes `puts` times.
  private void deleteWatched(int puts) {
    for (int i = 0; i < 500; i++) {
      put("k" + i, "v");
    }
    stream.create(Rig.range("k", "l").prevKv(prevKv).spec());
    read();
    delete("k", "l");
    for (int i = 0; i < puts; i++) {
      put("k", "v");
    }
  }

  private CompletableFuture<Void> deleteAndCompact(int puts) {
    deleteWatched(puts);
    return compact(store.revision());
  }

  /// With five puts, the deletion has left the recent events.
  @ParameterizedTest
  @ValueSource(ints = {1, 5})
  void aSyncedWatcherGetsALargeRevisionThatIsCompactedAtOnce(int puts) {
    CompletableFuture<Void> compaction = deleteAndCompact(puts);
    stream.create(Rig.range("k", "l").from(502).spec());
    List<String> got = new ArrayList<>();
    for (int turn = 0; turn < 10; turn++) {
      got.addAll(read());
    }
    assertEquals(500 + puts, String.join("", got).chars().filter(each -> each == '#').count());
    assertEquals(
        List.of("compacted 1 at " + store.revision()),
        got.stream().filter(text -> text.startsWith("compacted")).toList());

    stream.cancel(1);
    nanos += HistoryHolds.CHECK_NANOS;
    read();
    runCompactorForASecond();
    assertTrue(compaction.isDone());
  }

  @Test
  void aWatcherThatDoesNotReadDelaysACompactionOnlyBriefly() {
    CompletableFuture<Void> compaction = deleteAndCompact(1);
    hub.doWork();
    runCompactorForASecond();
    assertFalse(compaction.isDone());

    nanos = HistoryHolds.IDLE_NANOS;
    put("k", "a later large revision does not extend the delay".repeat(1_000));
    assertEquals(0, hub.nanosUntilDue());
    hub.doWork();
    runCompactorForASecond();
    assertTrue(compaction.isDone());
    assertEquals(List.of("compacted 0 at 503"), read());
  }

  private void passSeconds(int seconds) {
    for (int i = 0; i < seconds; i++) {
      hub.doWork();
      runCompactorForASecond();
    }
  }

  private long readAndCount(char mark) {
    long count = 0;
    for (int turn = 0; turn < 10; turn++) {
      count += String.join("", read()).chars().filter(each -> each == mark).count();
    }
    return count;
  }

  /// WATCH-84. After a poll, the watcher has left the synced group.
  @ParameterizedTest
  @ValueSource(ints = {0, 1, 2})
  void aClientThatTakesBytesOutlastsACompaction(int polls) {
    takesBytes = true;
    deleteWatched(5);
    for (int i = 0; i < polls; i++) {
      assertNull(stream.poll());
    }
    passSeconds(100);
    CompletableFuture<Void> compaction = compact(store.revision());
    passSeconds(50);
    assertEquals(505, readAndCount('#'));
    passSeconds(2);
    assertTrue(compaction.isDone());
  }

  @Test
  void aSlowClientDelaysOnlyTheCompactionThatPassesItAndForAMinuteAtMost() {
    takesBytes = true;
    deleteWatched(1);
    CompletableFuture<Void> earlier = compact(400);
    passSeconds(5);
    assertTrue(earlier.isDone());

    CompletableFuture<Void> passing = compact(503);
    passSeconds(55);
    assertFalse(passing.isDone());
    passSeconds(6);
    assertTrue(passing.isDone());
    assertEquals(List.of("compacted 0 at 503"), read());
  }

  @Test
  void aLargeRevisionThatIsKeptHasItsPreviousValues() { // WATCH-57
    prevKv = true;
    var _ = deleteAndCompact(1);
    assertEquals(500, readAndCount('<'));
  }

  @Test
  void aCompactionAtTheLargeRevisionLeavesItsPreviousValues() {
    prevKv = true;
    takesBytes = true;
    var _ = deleteAndCompact(0);
    passSeconds(10);
    assertEquals(500, readAndCount('<'));
  }

  private static List<String> sorted(List<String> texts) {
    return texts.stream().sorted().toList();
  }

  @Test
  void manyRevisionsComeThroughSmallBatches() { // WATCH-46, 110
    for (int i = 0; i < 3000; i++) {
      put("k" + i % 7, "" + i);
    }
    stream.create(Rig.range("k", "l").from(1).spec());
    String all = String.join(" ", read()).replaceAll("(created|events) 0 @\\d+ ?", "").strip();
    String[] events = all.split(" +");
    assertEquals(3000, events.length);
    for (int i = 0; i < 3000; i++) {
      assertEquals("k" + i % 7 + "=" + i + "#" + (i + 2), events[i]);
    }
    assertTrue(hub.unsyncedCount() == 0);
  }

  @Test
  void whatNobodyWatchedIsNotKeptButStillThere() { // WATCH-32
    stream.create(Rig.key("k").spec());
    put("k", "0");
    assertEquals(List.of("created 0 @1", "events 0 @2 k=0#2"), read());
    assertTrue(hub.group.recent.bytes() > 0);
    stream.cancel(0);
    assertEquals(List.of("cancelled 0 @2"), read());
    long missed = SyncedGroup.MAX_UNWATCHED + 10;
    for (long i = 1; i <= missed; i++) {
      put("k", "" + i);
    }
    assertEquals(0, hub.group.recent.bytes());
    stream.create(Rig.key("k").from(missed).spec());
    put("k", "last");
    String got = String.join(" ", read()).replaceAll("(created|events) \\d+ @\\d+ ?", "").strip();
    assertEquals(
        "k=%d#%d k=%d#%d k=%d#%d k=last#%d"
            .formatted(missed - 2, missed, missed - 1, missed + 1, missed, missed + 2, missed + 3),
        got.replaceAll(" +", " "));
  }
}
