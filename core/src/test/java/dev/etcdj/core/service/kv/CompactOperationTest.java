package dev.etcdj.core.service.kv;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.etcdj.core.node.NodeFixture;
import dev.etcdj.core.pipeline.RecordingCall;
import dev.etcdj.core.statemachine.state.ApplyResult;
import dev.etcdj.mvcc.backend.WriteBatch;
import dev.etcdj.proto.etcdserverpb.CompactionRequest;
import dev.etcdj.proto.status.RpcError;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/// Guarantee: who waits for a compaction's physical work gets an answer that fits, also when a
/// leader's snapshot replaces the store meanwhile.
class CompactOperationTest {
  private final NodeFixture fixture = new NodeFixture();

  @Test
  void aStoreThatIsReplacedRefusesWhoWaitsForIt() {
    WriteBatch batch = fixture.machine.state.backend().begin();
    CompletableFuture<Void> done = fixture.machine.kv.compact(1, batch);
    var _ = batch.publish();
    RecordingCall<CompactionRequest> call =
        new RecordingCall<>(
            this, CompactionRequest.newBuilder().setPhysical(true).build(), new ArrayList<>());
    new KvOperations.Compact(fixture.machine.state, fixture.headers)
        .respond(call, new ApplyResult.Compacted(1, null, done));
    assertEquals(List.of(), call.errors);
    fixture.machine.kv.close();
    assertEquals(List.of(RpcError.LEADER_CHANGED.text()), call.errors);
  }
}
