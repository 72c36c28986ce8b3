package dev.etcdj.server.cluster.join;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.etcdj.core.consensus.propose.Timers;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.Test;

/// Guarantee: the store is copied only while a member is disconnected, and a member whose crash is
/// noticed late still gets its copy. Method: timers on a clock that the test advances.
class DisconnectWaitTest {
  private long now;
  private boolean disconnected;
  private final Timers timers = new Timers(() -> now, () -> {});
  private final DisconnectWait wait = new DisconnectWait(timers);
  private final List<Boolean> admitted = new ArrayList<>();

  @Test
  void aRequestIsAdmittedWhenTheOldStreamsTimeOut() {
    request();
    advance(5_000_000_000L);
    assertEquals(List.of(), admitted);
    disconnected = true;
    advance(100_000_000L);
    request();
    assertEquals(List.of(true, true), admitted);
  }

  @Test
  void requestsAreRefusedWhileAllMembersStayConnected() {
    for (int round = 0; round < 2; round++) {
      admitted.clear();
      for (int i = 0; i <= DisconnectWait.MAX_WAITING; i++) {
        request();
      }
      assertEquals(List.of(false), admitted);
      advance(DisconnectWait.LIMIT_NANOS);
      assertEquals(Collections.nCopies(DisconnectWait.MAX_WAITING + 1, false), admitted);
    }
  }

  private void request() {
    wait.await(() -> disconnected, () -> admitted.add(true), () -> admitted.add(false));
  }

  private void advance(long nanos) {
    now += nanos;
    var _ = timers.doWork();
  }
}
