package dev.etcdj.server.admission;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import dev.etcdj.core.refusal.OverloadedException;
import dev.etcdj.proto.status.EtcdException;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/// Guarantee: the window admits, delays and refuses by flow, and every wait has an end. Method: a
/// window for eight empty writes and a queue for six. `OverloadSimulationTest` runs the closed
/// loop.
final class WindowTest {
  private final List<String> outcomes = new ArrayList<>();
  private String connection = "first";
  private long nanos;
  private long applyNanos;
  private final Window window =
      new Window(
          new Window.Limits(8 * Window.WRITE_COST, () -> 6_000), () -> applyNanos, () -> nanos);

  private record Write(
      String user, Object connection, ByteString key, long waitingBytes, List<String> outcomes)
      implements Window.Write {
    @Override
    public Flow flow() {
      return Flow.of(user, key);
    }

    @Override
    public String kind() {
      return "";
    }

    @Override
    public void granted() {
      outcomes.add(key.toStringUtf8());
    }

    @Override
    public void failed(EtcdException why) {
      String reason = ((OverloadedException) why).reason().label();
      outcomes.add("%s %s, %s".formatted(key.toStringUtf8(), reason, why.text()));
    }
  }

  private Window.Ticket write(String user, String key, int bytes) {
    return window.enter(
        bytes, new Write(user, connection, copyFromUtf8(key), Math.max(bytes, 1_000), outcomes));
  }

  private Window.Ticket write(String key) {
    return write("", key, 0);
  }

  /// Writes until one has to wait, and takes that one back.
  private List<Window.Ticket> fill(String key) {
    List<Window.Ticket> admitted = new ArrayList<>();
    do {
      admitted.add(write(key));
    } while (!admitted.getLast().isDelayed());
    admitted.removeLast().leave(0);
    return admitted;
  }

  /// Makes every write count for its flow, as in an overload that has lasted.
  private void contend() {
    window.report(9, List.of(new Backlog(copyFromUtf8("elsewhere"), 1, 1)));
  }

  @Test
  void aFlowBelowItsSharePassesAFullWindow() {
    contend();
    assertEquals(8, fill("/r/flood/ns/k").size());
    assertEquals(4, fill("/r/quiet/k").size());
    assertFalse(write("other", "/r/flood/ns/k", 0).isDelayed(), "another user");
  }

  @Test
  void connectionsDivideTheirFlowAndDoNotEnlargeIt() {
    contend();
    List<Window.Ticket> held = fill("hot");
    write("hot");
    write("hot");
    connection = "second";
    assertTrue(write("other").isDelayed());
    held.getFirst().leave(0);
    assertEquals(List.of("other"), outcomes);
  }

  @Test
  void newFlowsCannotFillTheWindowMoreThanTwice() {
    contend();
    for (int i = 0; i < 100; i++) {
      var _ = fill("/" + i + "/k");
    }
    assertEquals(16 * Window.WRITE_COST, window.outstanding());
  }

  @Test
  void theSiblingThatHoldsLeastGoesFirst() {
    contend();
    List<Window.Ticket> held = fill("/a/k");
    write("/a/1");
    write("/a/2");
    write("", "/b/1", 0);
    held.addAll(fill("/b/k"));
    write("/b/2");
    // Now /a/ holds eight and /b/ four.
    held.reversed().subList(0, 3).forEach(ticket -> ticket.leave(0));
    held.subList(0, 3).forEach(ticket -> ticket.leave(0));
    assertEquals(List.of("/b/2", "/a/1"), outcomes);
  }

  @Test
  void theLongestQueueIsRefusedEvenIfItIsSpreadOverNamespaces() {
    contend();
    var _ = fill("/flood/k");
    var _ = fill("/quiet/k");
    write("/quiet/1");
    for (int i = 0; i < 5; i++) {
      write("", "/flood/" + i + "/k", 1_100);
    }
    write("/quiet/2");
    assertEquals(
        List.of(
            "/flood/4/k proposal_backlog, etcdserver: too many requests",
            "/flood/3/k proposal_backlog, etcdserver: too many requests"),
        outcomes);
  }

  @Test
  void aWaitEndsAfterAMinute() {
    var _ = fill("k");
    write("late");
    nanos += Admission.MAX_WAIT_NANOS;
    window.sweep();
    assertEquals(List.of(), outcomes);
    nanos++;
    window.sweep();
    assertEquals(List.of("late proposal_backlog, etcdserver: request timed out"), outcomes);
  }

  @Test
  void writesThatAreSlowToApplyCostMore() {
    contend();
    applyNanos = 125_000_000;
    assertEquals(2, fill("k").size());
  }

  private void report(long member, String prefix, long revision) {
    window.report(member, List.of(new Backlog(copyFromUtf8(prefix), revision, 64)));
  }

  @Test
  void aWriteStaysUntilEveryMemberHasSentItsEvents() {
    report(0, "/a/", 5);
    report(2, "/", 5);
    write("/a/k").leave(7);
    write("elsewhere/k").leave(8);
    assertEquals(4_096, window.outstanding());
    report(0, "/a/", 8);
    report(2, "/", 7);
    assertEquals(4_096, window.outstanding());
    report(2, "/", 8);
    assertEquals(0, window.outstanding());
  }

  @Test
  void anAppliedWriteKeepsItsWholeCostWhileEventsAreVeryLate() {
    window.report(0, List.of(new Backlog(copyFromUtf8("/a/"), 5, 1)));
    write("/a/k").leave(7);
    assertEquals(256, window.outstanding());
    nanos += 300_000_000;
    write("/a/k").leave(8);
    assertEquals(256 + Window.WRITE_COST, window.outstanding());
  }

  /// A flood has written more than the pods, whose watchers are late.
  private void lateBesideFlood(int watchers, long lateNanos) {
    List<Backlog> late = List.of(new Backlog(copyFromUtf8("/pods/"), 5, watchers));
    window.report(0, late);
    write("/pods/k").leave(5);
    nanos += lateNanos;
    window.report(0, late);
    for (int i = 0; i < 32; i++) {
      write("/flood/k").leave(6);
    }
    while (window.outstanding() < 8 * Window.WRITE_COST) {
      write("/pods/k").leave(7);
    }
  }

  @Test
  void lateEventsSlowTheBusiestFlow() {
    lateBesideFlood(3, 300_000_000);
    assertTrue(write("/flood/k").isDelayed());
    assertFalse(write("/pods/k").isDelayed());
    window.report(0, List.of());
    assertEquals(List.of("/flood/k"), outcomes);
  }

  @Test
  void aFanOutSlowsItsOwnFlow() {
    lateBesideFlood(64, 300_000_000);
    assertFalse(write("/flood/k").isDelayed());
    assertTrue(write("/pods/k").isDelayed());
  }

  @Test
  void aBacklogThatStallsSlowsItsOwnFlow() {
    lateBesideFlood(3, Window.OWN_BACKLOG_NANOS + 1);
    assertFalse(write("/flood/k").isDelayed());
    assertTrue(write("/pods/k").isDelayed());
  }

  @Test
  void unsentEventsLeaveRoomForAQuietFlow() {
    lateBesideFlood(3, 300_000_000);
    for (var ticket = write("/pods/k"); !ticket.isDelayed(); ticket = write("/pods/k")) {
      ticket.leave(8);
    }
    assertFalse(write("/leases/k").isDelayed());
  }

  @Test
  void aWaitingWriteIsAdmittedOnceItsFlowIsWithinItsShare() {
    contend();
    var _ = fill("/flood/k");
    List<Window.Ticket> held = fill("/quiet/k");
    write("/quiet/next");
    held.getFirst().leave(0);
    assertEquals(List.of("/quiet/next"), outcomes);
  }

  @Test
  void neitherAStalledNorASilentMemberStopsTheWrites() {
    report(2, "/a/", 5);
    write("/a/k").leave(7);
    nanos += Window.MAX_UNSENT_NANOS + 1;
    report(2, "/a/", 5);
    assertEquals(0, window.outstanding());
    nanos += Window.BACKLOG_NANOS + 1;
    window.sweep();
    write("/a/k").leave(8);
    assertEquals(0, window.outstanding());
  }

  @Test
  void distanceLetsMoreBytesBeInFlightAsFarAsTheMemoryAllows() {
    long bound = 8 * Window.WRITE_COST;
    List<Long> costs = new ArrayList<>();
    for (long millis : List.of(0L, 2L, 16L, 400L)) {
      window.setRoundTrip(millis * 1_000_000, 10 * bound);
      Window.Ticket ticket = write("", "k", 2_000);
      costs.add(window.outstanding());
      ticket.leave(0);
    }
    assertEquals(List.of(3_024L, 3_024L, 1_012L, 712L), costs);
    contend();
    assertEquals(16, fill("k").size());
  }
}
