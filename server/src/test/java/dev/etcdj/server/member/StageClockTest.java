package dev.etcdj.server.member;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import com.google.protobuf.ByteString;
import dev.etcdj.core.statemachine.apply.AppliedEntry;
import dev.etcdj.core.statemachine.apply.EntryTimes;
import dev.etcdj.core.statemachine.apply.LocalProposals;
import dev.etcdj.core.statemachine.state.ApplyResult;
import dev.etcdj.core.statemachine.state.Command;
import dev.etcdj.proto.etcdserverpb.InternalRaftRequest;
import dev.etcdj.proto.etcdserverpb.PutRequest;
import dev.etcdj.raft.log.Bytes;
import dev.etcdj.server.observability.metrics.Metrics;
import dev.etcdj.server.observability.slowlog.SlowLines;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

/// Guarantees that the stages of a write are measured, and that a slow apply is counted and logged
/// (LIM-13).
class StageClockTest {
  private static final int PUT = InternalRaftRequest.PUT_FIELD_NUMBER;
  private static final long MILLIS = 1_000_000;

  private final Metrics metrics =
      new Metrics(new Metrics.About(1, "3.7.1", "1", () -> "3.7", Map.of(), false), () -> 0);
  private final StageClock clock = new StageClock(metrics.server(), () -> 0, 100 * MILLIS, _ -> {});
  private final Logger logger = (Logger) LoggerFactory.getLogger(SlowLines.class);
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

  private static AppliedEntry put() {
    PutRequest put =
        PutRequest.newBuilder()
            .setKey(ByteString.copyFromUtf8("/a"))
            .setValue(ByteString.copyFromUtf8("secret"))
            .build();
    byte[] data = InternalRaftRequest.newBuilder().setPut(put).build().toByteArray();
    return new AppliedEntry(PUT, Bytes.wrap(data), ApplyResult.DONE, true);
  }

  @Test
  void eachStageOfAWriteIsMeasured() {
    clock.localProposalApplied(put(), proposedAt(MILLIS), at(2, 402, 410), 412 * MILLIS);
    String page = metrics.print();
    Map.of("queue", "0.001", "fsync", "0.4", "quorum", "0.008", "apply", "0.002")
        .forEach(
            (stage, seconds) ->
                assertTrue(
                    page.contains(
                        "write_stage_duration_seconds_sum{stage=\"%s\"} %s\n"
                            .formatted(stage, seconds)),
                    stage));
  }

  @Test
  void aSlowApplyIsCountedAndLoggedWithItsKey() {
    clock.applied(put(), 100 * MILLIS);
    clock.applied(put(), 101 * MILLIS);
    assertEquals(1, metrics.server().slowApply.value());
    assertEquals(1, lines.list.size());
    assertEquals(
        "Put key:\"/a\" value_size:6", lines.list.getFirst().getKeyValuePairs().get(3).value);
  }

  private static LocalProposals.PendingProposal proposedAt(long nanos) {
    return new LocalProposals.PendingProposal() {
      @Override
      public @Nullable Command commandOf(byte[] entryData) {
        return null;
      }

      @Override
      public long proposedNanos() {
        return nanos;
      }

      @Override
      public Object callback() {
        return this;
      }

      @Override
      public void done(ApplyResult result) {}
    };
  }
}
