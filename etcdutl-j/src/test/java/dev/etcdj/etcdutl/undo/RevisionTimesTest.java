package dev.etcdj.etcdutl.undo;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.etcdj.core.consensus.raftnode.RaftView;
import dev.etcdj.raft.Role;
import dev.etcdj.server.observability.usage.RevisionSampler;
import java.time.Duration;
import java.time.Instant;
import java.util.NavigableMap;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Guarantees: a time gives a revision that was the newest then or in the second before, never a
/// later one, and none where the member may have been behind. The member's sampler runs on a fake
/// clock.
class RevisionTimesTest {
  private long millis = 5_000;
  private long revision = 1;
  private long committed;
  private long leader = 1;
  private CompletableFuture<Void> read = CompletableFuture.completedFuture(null);
  private final RevisionSampler sampler =
      new RevisionSampler(
          () -> new RaftView(2, leader, Role.FOLLOWER, 1, committed, 1),
          () -> 0,
          () -> revision,
          () -> read,
          () -> millis * 1_000_000);

  @Test
  void aTimeGivesAStateOfTheSecondBeforeIt() {
    Random random = new Random(1);
    NavigableMap<Long, Long> truth = new TreeMap<>();
    for (int i = 0; i < 500; i++) {
      revision++;
      truth.put(millis + 50, revision);
      run(random.nextInt(5) == 0 ? 3_000 : 100);
    }
    RevisionTimes times = times();
    assertNull(times.at(Instant.ofEpochMilli(5_099)));
    for (long time = 5_100; time < millis; time += 37) {
      RevisionTimes.Moment found = times.at(Instant.ofEpochMilli(time));
      long seen = found.time().toEpochMilli();
      assertTrue(time - 1_000 <= seen && seen <= time, time + ": " + found);
      assertEquals(truth.floorEntry(seen).getValue(), found.revision());
    }
    truth
        .tailMap(5_100L)
        .forEach(
            (time, written) -> assertEquals(time - 500, times.timeOf(written).toEpochMilli(), 500));
  }

  @ParameterizedTest
  @ValueSource(strings = {"no leader", "paused", "catching up", "slow apply"})
  void aMemberThatMayBeBehindKnowsNoTime(String trouble) {
    run(1_000);
    switch (trouble) {
      case "no leader" -> leader = 0;
      case "paused" -> millis += 5_000;
      case "slow apply" -> committed = 1;
      default -> {
        read = new CompletableFuture<>();
        millis += 1_500;
      }
    }
    revision++;
    run(5_000);
    assertNull(times().at(Instant.ofEpochMilli(10_000)));
    assertEquals(1, times().at(Instant.ofEpochMilli(5_500)).revision());
  }

  @Test
  void constantWritesLeaveFourHoursOfTimes() {
    while (millis < Duration.ofHours(6).toMillis()) {
      revision++;
      run(100);
    }
    assertNull(times().at(Instant.EPOCH.plus(Duration.ofHours(1))));
    assertNotNull(times().at(Instant.EPOCH.plus(Duration.ofHours(2))));
  }

  private void run(long forMillis) {
    for (long end = millis + forMillis; millis < end; ) {
      millis += 100;
      sampler.sample();
    }
  }

  private RevisionTimes times() {
    return new RevisionTimes(sampler.report().getSpansList(), Instant.ofEpochMilli(millis));
  }
}
