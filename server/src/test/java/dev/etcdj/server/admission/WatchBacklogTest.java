package dev.etcdj.server.admission;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import dev.etcdj.mvcc.watch.UnsentEvents;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Queue;
import org.junit.jupiter.api.Test;

/// Guarantee: watchers are reported while they wait for the member, and never for the time that
/// they wait for their client. Method: one stream whose watchers lack revision 5 of 9, and a manual
/// clock.
final class WatchBacklogTest implements UnsentEvents {
  private static final long MILLI = 1_000_000;

  private final Queue<Runnable> samples = new ArrayDeque<>();
  private final List<String> behind = new ArrayList<>(List.of("a"));
  private boolean following = true;
  private long revision = 9;
  private long firstUnsent = 5;
  private long nanos;
  private List<Backlog> reported = List.of();
  private final WatchBacklog backlog =
      new WatchBacklog(
          () -> revision,
          new Admission.Clock(() -> nanos, (_, sample) -> samples.add(sample)),
          backlogs -> reported = backlogs);
  private final WatchBacklog.Stream stream = backlog.open(this);

  @Override
  public boolean hasUnsent() {
    return !behind.isEmpty();
  }

  @Override
  public void forEachBehind(Visitor visitor) {
    behind.forEach(
        key -> visitor.behind(copyFromUtf8(key), ByteString.EMPTY, firstUnsent, following));
  }

  /// @return whether a watcher is reported to be behind after this time
  private boolean isLateAfter(long millis) {
    for (long left = millis; left > 0; left -= 10) {
      nanos += 10 * MILLI;
      if (samples.isEmpty()) {
        backlog.sweep();
      } else {
        samples.remove().run();
      }
    }
    return reported.stream().anyMatch(each -> each.revision() == 5);
  }

  @Test
  void reportsOfAFewWatchersEndSoonAfterTheyHaveCaughtUp() {
    behind.addAll(Collections.nCopies(7, "a"));
    assertTrue(isLateAfter(60));
    behind.clear();
    assertFalse(isLateAfter(50));
    assertEquals(List.of(new Backlog(copyFromUtf8("a"), 10, 8)), reported);
    assertFalse(isLateAfter(10));
    assertEquals(List.of(), reported);
  }

  @Test
  void aPrefixIsReportedUntilASecondAfterItsManyWatchersHaveCaughtUp() {
    behind.addAll(Collections.nCopies(8, "a"));
    assertFalse(isLateAfter(30));
    assertTrue(isLateAfter(30));
    assertEquals(List.of(new Backlog(copyFromUtf8("a"), 5, 9)), reported);
    behind.clear();
    assertFalse(isLateAfter(900));
    assertEquals(List.of(new Backlog(copyFromUtf8("a"), 10, 9)), reported);
    assertFalse(isLateAfter(200));
    assertEquals(List.of(), reported);
    assertTrue(samples.isEmpty(), "an idle member takes no samples");
  }

  @Test
  void aStreamThatAlwaysHasANewEventIsNotLate() {
    for (int sample = 0; sample < 20; sample++) {
      firstUnsent = ++revision;
      assertFalse(isLateAfter(10));
      assertEquals(List.of(), reported);
    }
    var _ = isLateAfter(10);
    assertEquals(List.of(new Backlog(copyFromUtf8("a"), firstUnsent, 1)), reported);
  }

  @Test
  void aClientThatDoesNotReadCountsNeitherThenNorWhileItCatchesUp() {
    stream.clientFull(Long.MAX_VALUE);
    assertFalse(isLateAfter(60_000));
    assertTrue(samples.isEmpty(), "a stalled stream needs no samples");
    stream.clientReady();
    assertFalse(isLateAfter(10_000));
  }

  @Test
  void aSlowClientNeverAddsUpToABacklog() {
    for (int i = 0; i < 20; i++) {
      stream.clientFull(Long.MAX_VALUE);
      assertFalse(isLateAfter(100));
      stream.clientReady();
      assertFalse(isLateAfter(50));
    }
  }

  @Test
  void shortWaitsForTheClientDoNotHideASlowMember() {
    stream.clientFull(10 * MILLI);
    assertTrue(isLateAfter(100));
  }

  @Test
  void aLongBacklogEndsSoonAfterTheClientStopsReading() {
    assertTrue(isLateAfter(9_000));
    stream.clientFull(Long.MAX_VALUE);
    assertFalse(isLateAfter(WatchBacklog.MAX_LAG_NANOS / MILLI));
  }

  @Test
  void watchersOfHistoryAndClosedStreamsDoNotCount() {
    following = false;
    assertFalse(isLateAfter(500));
    following = true;
    stream.close();
    assertFalse(isLateAfter(500));
  }

  @Test
  void manyKeysAreReportedUnderFewPrefixes() {
    for (int i = 0; i < 1_000; i++) {
      behind.add("/other/key-" + i);
    }
    assertTrue(isLateAfter(60));
    assertEquals(
        List.of("/other/k", "a"),
        reported.stream().map(each -> each.prefix().toStringUtf8()).sorted().toList());
  }

  @Test
  void everyKeyOfARangeHasItsPrefix() {
    String[][] cases = {
      {"/pods/", "/pods0", "/pods/"}, {"/pods/a", "/pods/k", "/pods/"}, {"a", "\0", ""},
      {"ab", "b", "a"}, {"a", "b0", ""}, {"a", "a0", "a"}
    };
    for (String[] each : cases) {
      ByteString prefix = WatchBacklog.prefixOf(copyFromUtf8(each[0]), copyFromUtf8(each[1]));
      assertEquals(each[2], prefix.toStringUtf8());
    }
  }
}
