package dev.etcdj.server.member;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import dev.etcdj.proto.etcdserverpb.InternalRaftRequest;
import dev.etcdj.server.observability.metrics.Metrics;
import dev.etcdj.server.statemachine.apply.EntryTimes;
import dev.etcdj.server.statemachine.apply.LocalProposals;
import dev.etcdj.server.statemachine.state.ApplyResult;
import dev.etcdj.server.statemachine.state.Command;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

/// Guarantees that a slow write is reported with the stage it waited for, and a slow apply counted
/// (LIM-13).
class StageClockTest {
  private static final int PUT = InternalRaftRequest.PUT_FIELD_NUMBER;
  private static final long MILLIS = 1_000_000;

  private final Metrics metrics =
      new Metrics(new Metrics.About(1, "3.7.1", "1", () -> "3.7", Map.of(), false), () -> 0);
  private final StageClock clock =
      new StageClock(metrics.server(), () -> 0, 100 * MILLIS, 300 * MILLIS);
  private final Logger logger = (Logger) LoggerFactory.getLogger(StageClock.class);
  private final ListAppender<ILoggingEvent> lines = new ListAppender<>();

  StageClockTest() {
    lines.start();
    logger.addAppender(lines);
    logger.setLevel(Level.WARN);
  }

  @AfterEach
  void close() {
    logger.detachAppender(lines);
    logger.setLevel(null);
    metrics.close();
  }

  private static EntryTimes at(long appended, long durable, long committed) {
    return new EntryTimes(appended * MILLIS, durable * MILLIS, committed * MILLIS);
  }

  @Test
  void aSlowWriteNamesTheStageItWaitedFor() {
    clock.answered(PUT, true, proposedAt(MILLIS), at(2, 3, 4), 5 * MILLIS);
    assertEquals(0, lines.list.size());
    clock.answered(PUT, true, proposedAt(MILLIS), at(2, 402, 410), 412 * MILLIS);
    clock.answered(PUT, true, proposedAt(MILLIS), at(2, 12, 410), 412 * MILLIS);
    clock.answered(PUT, true, proposedAt(MILLIS), at(2, 12, 20), 412 * MILLIS);
    clock.answered(PUT, true, proposedAt(MILLIS), at(400, 401, 402), 412 * MILLIS);
    assertEquals(
        "[fsync, quorum, apply, queue]",
        lines.list.stream()
            .map(
                line ->
                    line.getKeyValuePairs().stream()
                        .filter(pair -> pair.key.equals("slowest stage"))
                        .findFirst()
                        .orElseThrow()
                        .value)
            .toList()
            .toString());
    assertTrue(
        metrics
            .print()
            .contains("etcdj_server_write_stage_duration_seconds_count{stage=\"fsync\"} 5"));
  }

  @Test
  void aSlowApplyIsCounted() {
    clock.applied(PUT, true, 100 * MILLIS);
    clock.applied(PUT, true, 101 * MILLIS);
    assertEquals(1, metrics.server().slowApply.value());
    assertEquals(1, lines.list.size());
  }

  private static LocalProposals.Taken proposedAt(long nanos) {
    return new LocalProposals.Taken() {
      @Override
      public @Nullable Command commandOf(byte[] entryData) {
        return null;
      }

      @Override
      public long proposedNanos() {
        return nanos;
      }

      @Override
      public Object caller() {
        return this;
      }

      @Override
      public void done(ApplyResult result) {}
    };
  }
}
