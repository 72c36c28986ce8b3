package dev.etcdj.server.observability.slowlog;

import dev.etcdj.core.statemachine.apply.AppliedEntry;
import dev.etcdj.core.statemachine.wire.RequestNames;
import dev.etcdj.proto.etcdjpb.RequestStage;
import dev.etcdj.proto.etcdjpb.SlowRequest;
import dev.etcdj.server.observability.requests.ProposedRequest;
import dev.etcdj.server.observability.requests.RequestText;
import java.math.BigDecimal;
import java.time.Instant;
import java.util.Collections;
import java.util.Comparator;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.spi.LoggingEventBuilder;

/// The lines of the slow log. The messages and the first fields of each are etcd's, because
/// operators search and parse them.
public final class SlowLines {
  private static final Logger LOG = LoggerFactory.getLogger(SlowLines.class);
  private static final String TOO_LONG = "apply request took too long";
  private static final int MAX_CONTENT_CHARS = 768;

  private SlowLines() {}

  static void request(SlowRequest slow) {
    LoggingEventBuilder line =
        LOG.atWarn()
            .addKeyValue("start time", Instant.ofEpochMilli(slow.getTimeMillis()))
            .addKeyValue("time spent", millis(slow.getDurationMicros() * 1000))
            .addKeyValue("remote", slow.getAddress())
            .addKeyValue("response type", slow.getMethod())
            .addKeyValue("request count", slow.getRequestCount())
            .addKeyValue("request size", slow.getRequestBytes())
            .addKeyValue("response count", slow.getResponseCount())
            .addKeyValue("response size", slow.getResponseBytes())
            .addKeyValue("request content", slow.getContent());
    withOwnFields(line, slow).log("request stats");
  }

  static void read(SlowRequest slow, long expectedNanos) {
    String kind = slow.getMethod().endsWith("/Txn") ? "txn" : "range";
    LoggingEventBuilder line =
        LOG.atWarn()
            .addKeyValue("took", millis(slow.getDurationMicros() * 1000))
            .addKeyValue("expected-duration", millis(expectedNanos))
            .addKeyValue("prefix", "read-only " + kind + " ")
            .addKeyValue("request", slow.getContent())
            .addKeyValue(
                "response",
                "range_response_count:"
                    + slow.getResponseCount()
                    + " size:"
                    + slow.getResponseBytes())
            .addKeyValue("remote", slow.getAddress());
    withOwnFields(line, slow).log(TOO_LONG);
  }

  /// Logs an entry whose execution was slow, whichever member proposed it.
  public static void apply(AppliedEntry entry, long nanos, long expectedNanos) {
    ProposedRequest proposed = ProposedRequest.of(entry);
    String content = RequestText.of(proposed.request(), MAX_CONTENT_CHARS);
    LOG.atWarn()
        .addKeyValue("took", millis(nanos))
        .addKeyValue("expected-duration", millis(expectedNanos))
        .addKeyValue("prefix", "")
        .addKeyValue("request", (RequestNames.of(entry.requestField()) + " " + content).strip())
        .addKeyValue("user", proposed.user())
        .log(TOO_LONG);
  }

  static void omitted(long count, long longestNanos) {
    LOG.atWarn()
        .addKeyValue("count", count)
        .addKeyValue("longest", millis(longestNanos))
        .log("slow requests were not logged");
  }

  private static LoggingEventBuilder withOwnFields(LoggingEventBuilder etcds, SlowRequest slow) {
    RequestStage slowest =
        Collections.max(slow.getStagesList(), Comparator.comparingLong(RequestStage::getMicros));
    LoggingEventBuilder line =
        etcds.addKeyValue("user", slow.getUser()).addKeyValue("slowest stage", slowest.getName());
    for (RequestStage stage : slow.getStagesList()) {
      line = line.addKeyValue(stage.getName(), millis(stage.getMicros() * 1000));
    }
    return slow.getError().isEmpty() ? line : line.addKeyValue("error", slow.getError());
  }

  /// Returns a duration that Go can parse, such as `412.5ms`.
  private static String millis(long nanos) {
    return BigDecimal.valueOf(nanos, 6).stripTrailingZeros().toPlainString() + "ms";
  }
}
