package dev.etcdj.server.observability;

import static dev.etcdj.server.api.service.ServiceFixture.connect;
import static dev.etcdj.server.integration.TestMember.await;
import static org.junit.jupiter.api.Assertions.assertEquals;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import com.google.protobuf.ByteString;
import dev.etcdj.core.pipeline.CallLifecycle;
import dev.etcdj.core.pipeline.Pipeline;
import dev.etcdj.core.pipeline.RequestObserver;
import dev.etcdj.core.pipeline.RequestRecord;
import dev.etcdj.core.pipeline.TestClient;
import dev.etcdj.core.pipeline.TestRecord;
import dev.etcdj.core.pipeline.UnaryLifecycle;
import dev.etcdj.core.pipeline.UnaryOperation.Route;
import dev.etcdj.core.service.kv.KvOperations;
import dev.etcdj.proto.etcdjpb.SlowRequestsRequest;
import dev.etcdj.proto.etcdjpb.SlowRequestsResponse;
import dev.etcdj.proto.etcdserverpb.PutRequest;
import dev.etcdj.proto.etcdserverpb.RangeRequest;
import dev.etcdj.proto.status.RpcError;
import dev.etcdj.server.api.service.ServiceFixture;
import dev.etcdj.server.config.LogConfig;
import dev.etcdj.server.observability.audit.AuditLog;
import dev.etcdj.server.observability.slowlog.SlowLines;
import dev.etcdj.server.observability.slowlog.SlowLog;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

/// Guarantee: the slow log limits its lines and counts the rest (LIM-13), and the audit log says
/// when it does not know an outcome.
///
/// Method: the real pipeline and store, with a clock that the test moves.
class RequestLogsTest implements RequestObserver {
  private static final long MILLIS = 1_000_000;
  private static final InstantSource WALL = InstantSource.fixed(Instant.EPOCH);
  private static final PutRequest PUT =
      PutRequest.newBuilder().setKey(ByteString.copyFromUtf8("k")).build();
  private static final RangeRequest GET = RangeRequest.newBuilder().setKey(PUT.getKey()).build();

  private final ServiceFixture member = new ServiceFixture();
  private final Pipeline pipeline = member.observedPipeline(this);
  private final KvOperations.Put put = new KvOperations.Put(member.headers);
  private final Logger logger = (Logger) LoggerFactory.getLogger(SlowLines.class);
  private final ListAppender<ILoggingEvent> lines = new ListAppender<>();
  private long now = MILLIS;
  private Consumer<RequestRecord> onEnd = _ -> {};
  private final SlowLog slowLog =
      new SlowLog(
          new SlowLog.Thresholds(300 * MILLIS, 100 * MILLIS), 1 << 20, Runnable::run, WALL, now);

  @Override
  public long nanos() {
    return now;
  }

  @Override
  public void ended(RequestRecord request) {
    onEnd.accept(request);
  }

  @Override
  public void eventsSent(CallLifecycle<?> stream, long bytes) {}

  @BeforeEach
  void captureTheLogger() {
    lines.start();
    logger.addAppender(lines);
    logger.setLevel(Level.WARN);
    logger.setAdditive(false);
  }

  @AfterEach
  void restoreTheLogger() {
    logger.detachAppender(lines);
    logger.setAdditive(true);
  }

  private TestRecord received(Route route) {
    var call = new UnaryLifecycle<>(pipeline, put, connect(pipeline), new TestClient.Exchange());
    return new TestRecord(call, route == Route.PROPOSE ? PUT : GET, route);
  }

  private void takes(Route route, long millis) {
    TestRecord record = received(route);
    now += millis * MILLIS;
    record.end(null);
  }

  private List<String> messages() {
    return lines.list.stream().map(ILoggingEvent::getMessage).toList();
  }

  @Test
  void readsAreSlowSoonerThanWrites() {
    onEnd = slowLog::ended;
    takes(Route.READ_SERIALIZABLE, 100);
    takes(Route.PROPOSE, 300);
    assertEquals(List.of(), messages());
    takes(Route.READ_SERIALIZABLE, 101);
    takes(Route.PROPOSE, 301);
    assertEquals(List.of("apply request took too long", "request stats"), messages());
  }

  @Test
  void anOverloadIsLoggedInPartAndCountedInFull() {
    onEnd = slowLog::ended;
    List<TestRecord> writes = new ArrayList<>();
    for (int i = 0; i < 1_000; i++) {
      writes.add(received(Route.PROPOSE));
    }
    now += 400 * MILLIS;
    writes.forEach(write -> write.end(null));
    assertEquals(100, lines.list.size());

    slowLog.reportOmitted();
    slowLog.reportOmitted();
    assertEquals(List.of("slow requests were not logged"), messages().subList(100, 101));
    assertEquals(900L, lines.list.getLast().getKeyValuePairs().getFirst().value);
    takes(Route.PROPOSE, 500);
    assertEquals(102, lines.list.size());
    SlowRequestsResponse kept = slowLog.latest(SlowRequestsRequest.getDefaultInstance());
    assertEquals(List.of(1_001L, 256), List.of(kept.getTotal(), kept.getRequestsCount()));
    assertEquals(500_000, kept.getRequests(0).getDurationMicros());
  }

  @Test
  void theAuditLogHasTheWritesWhoseClientsGotNoAnswer(@TempDir Path folder) throws Exception {
    Path file = folder.resolve("audit.log");
    LogConfig.Rotation rotation = new LogConfig.Rotation(1, 0, 0, false, false);
    try (AuditLog audit = new AuditLog(new LogConfig.Audit(file, rotation), "m", 1 << 20, WALL)) {
      audit.start();
      onEnd = audit::ended;
      TestClient.Exchange gone = connect(pipeline).call(put, PUT);
      gone.close();
      member.machine.run();
      received(Route.PROPOSE).closed();
      for (RpcError error : List.of(RpcError.TIMEOUT, RpcError.PROPOSAL_DROPPED)) {
        TestRecord write = received(Route.PROPOSE);
        write.proposed(now);
        write.end(error.exception());
      }
      await(() -> audit.written() == 3);
    }
    List<String> results = new ArrayList<>();
    for (String line : Files.readAllLines(file)) {
      JsonObject json = JsonParser.parseString(line).getAsJsonObject();
      results.add(json.get("result").getAsString() + " " + json.get("revision"));
    }
    assertEquals(List.of("ok 2", "unknown null", "failed null"), results);
  }
}
