package dev.etcdj.core.pipeline;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.protobuf.ByteString;
import dev.etcdj.core.node.NodeFixture;
import dev.etcdj.core.pipeline.UnaryOperation.Route;
import dev.etcdj.core.service.kv.KvOperations;
import dev.etcdj.core.statemachine.apply.EntryTimes;
import dev.etcdj.core.statemachine.state.ApplyResult;
import dev.etcdj.proto.etcdserverpb.PutRequest;
import dev.etcdj.proto.etcdserverpb.RangeRequest;
import dev.etcdj.proto.status.RpcError;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;

/// Guarantee: each request is reported once with its stages. Method: the records of real calls,
/// with a clock that the test moves.
class RequestRecordTest implements RequestObserver {
  private static final PutRequest PUT =
      PutRequest.newBuilder().setKey(ByteString.copyFromUtf8("k")).build();
  private static final RangeRequest GET = RangeRequest.newBuilder().setKey(PUT.getKey()).build();

  private final NodeFixture member = new NodeFixture();
  private final Pipeline pipeline = member.observedPipeline(this);
  private final KvOperations.Put put = new KvOperations.Put(member.headers);
  private long now = 1_000_000;
  private Consumer<RequestRecord> onEnd = _ -> {};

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

  private RequestRecord received(Route route) {
    RequestRecord record =
        new UnaryLifecycle<>(pipeline, put, new TestClient(pipeline), new TestClient.Exchange())
            .record();
    record.received(route == Route.PROPOSE ? PUT : GET, 3, route);
    return record;
  }

  @Test
  void theStagesOfAWriteAddUp() {
    RequestRecord write = received(Route.PROPOSE);
    write.proposed(now + 1);
    write.entryApplied(ApplyResult.DONE, new EntryTimes(now + 3, now + 6, now + 10), now + 15);
    now += 21;
    write.end(null);
    assertEquals(
        "{admission=1, queue=2, fsync=3, quorum=4, apply=5, respond=6}",
        write.stageDurations().toString());
  }

  @Test
  void aRequestThatTimesOutNamesWhatItWaitedFor() {
    RequestRecord waiting = received(Route.PROPOSE);
    RequestRecord proposed = received(Route.PROPOSE);
    RequestRecord read = received(Route.READ_LINEARIZABLE);
    proposed.proposed(now + 1);
    now += 9;
    List<String> stages = new ArrayList<>();
    onEnd = record -> stages.add(record.stageDurations().toString());
    for (RequestRecord record : List.of(waiting, proposed, read)) {
      record.end(RpcError.TIMEOUT.exception());
      record.closed();
    }
    assertEquals(List.of("{admission=9}", "{admission=1, raft=8}", "{read-index=9}"), stages);
  }
}
