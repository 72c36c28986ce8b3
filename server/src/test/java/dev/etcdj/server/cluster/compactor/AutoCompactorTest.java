package dev.etcdj.server.cluster.compactor;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.etcdj.core.consensus.propose.Timers;
import dev.etcdj.core.statemachine.state.ApplyResult;
import dev.etcdj.proto.status.RpcError;
import dev.etcdj.server.config.CompactionConfig.Auto;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

/// When history is compacted and where (MAINT-41, MAINT-42, MAINT-43, MAINT-44, MAINT-45,
/// MAINT-46). Revision 1 is current at the start, and each minute makes one more.
class AutoCompactorTest {
  private static final long MINUTE = TimeUnit.MINUTES.toNanos(1);

  private final List<String> compactions = new ArrayList<>();
  private long minutes;
  private boolean leads = true;
  private ApplyResult result = ApplyResult.DONE;
  private final Timers timers = new Timers(() -> minutes * MINUTE, () -> {});
  private final AutoCompactor compactor =
      new AutoCompactor(
          () -> minutes * MINUTE,
          () -> minutes + 1,
          () -> leads,
          (revision, callback) -> {
            compactions.add(minutes + ": " + revision);
            callback.onProposalResult(result);
          });

  private void pass(long howMany) {
    for (int i = 0; i < howMany; i++) {
      minutes++;
      timers.doWork();
    }
  }

  @Test
  void anAgeBelowAnHourIsThePause() {
    compactor.start(new Auto.Age(30 * MINUTE), timers);
    pass(95);
    assertEquals(List.of("30: 1", "60: 31", "90: 61"), compactions);
  }

  @Test
  void aLongAgeIsLookedAtEveryHour() {
    compactor.start(new Auto.Age(3 * 60 * MINUTE), timers);
    pass(5 * 60 + 1);
    assertEquals(List.of("180: 1", "240: 61", "300: 121"), compactions);
  }

  @Test
  void aNewLeaderKnowsThePast() {
    leads = false;
    compactor.start(new Auto.Age(30 * MINUTE), timers);
    pass(100);
    assertEquals(List.of(), compactions);
    leads = true;
    pass(3);
    assertEquals(List.of("102: 73"), compactions);
  }

  @Test
  void whatFailsIsTriedAtTheNextLook() {
    compactor.start(new Auto.Age(30 * MINUTE), timers);
    result = new ApplyResult.Refused(RpcError.REQUEST_TOO_MANY_REQUESTS.exception());
    pass(33);
    result = ApplyResult.DONE;
    pass(3);
    assertEquals(List.of("30: 1", "33: 4", "36: 7"), compactions);
  }

  @Test
  void revisionsAreCountedEveryFiveMinutes() {
    compactor.start(new Auto.Revisions(7), timers);
    pass(16);
    assertEquals(List.of("10: 4", "15: 9"), compactions);
  }

  @Test
  void offIsOff() {
    compactor.start(new Auto.Off(), timers);
    pass(200);
    assertEquals(List.of(), compactions);
  }
}
