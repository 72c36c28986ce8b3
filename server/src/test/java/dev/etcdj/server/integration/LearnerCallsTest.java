package dev.etcdj.server.integration;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import dev.etcdj.proto.etcdserverpb.ClusterGrpc;
import dev.etcdj.proto.etcdserverpb.KVGrpc;
import dev.etcdj.proto.etcdserverpb.LeaseGrantRequest;
import dev.etcdj.proto.etcdserverpb.LeaseGrpc;
import dev.etcdj.proto.etcdserverpb.MaintenanceGrpc;
import dev.etcdj.proto.etcdserverpb.MemberAddRequest;
import dev.etcdj.proto.etcdserverpb.MemberListRequest;
import dev.etcdj.proto.etcdserverpb.PutRequest;
import dev.etcdj.proto.etcdserverpb.RangeRequest;
import dev.etcdj.proto.etcdserverpb.SnapshotRequest;
import dev.etcdj.proto.etcdserverpb.StatusRequest;
import dev.etcdj.proto.etcdserverpb.TxnRequest;
import dev.etcdj.testkit.FreePorts;
import io.grpc.Channel;
import io.grpc.StatusRuntimeException;
import java.util.List;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;

/// Guarantee: a learner serves serializable ranges, its status and snapshots, and refuses the rest.
/// Method: a real member joins another as a learner. Source: CLUS-80.
class LearnerCallsTest {
  private static final ByteString KEY = ByteString.copyFromUtf8("k");

  @Test
  void aLearnerServesOnlyWhatNeedsNoQuorum() throws Exception {
    try (TestMember voter = TestMember.alone()) {
      var _ = DiskCluster.put(voter.channel(), "k");
      try (TestMember learner = joinAsLearner(voter)) {
        servesSome(learner.channel());
        refusesTheRest(learner.channel());
      }
    }
  }

  private static TestMember joinAsLearner(TestMember voter) throws Exception {
    MemberAddRequest add =
        MemberAddRequest.newBuilder()
            .setIsLearner(true)
            .addPeerURLs("http://127.0.0.1:" + FreePorts.next())
            .build();
    var members = ClusterGrpc.newBlockingStub(voter.channel()).memberAdd(add).getMembersList();
    try (var starter = Executors.newVirtualThreadPerTaskExecutor()) {
      Future<TestMember> joined = starter.submit(() -> voter.join("learner", members));
      TestMember.await(
          () -> {
            voter.advance(20_000_000);
            return joined.isDone();
          });
      return joined.get();
    }
  }

  private static void servesSome(Channel learner) {
    RangeRequest local = RangeRequest.newBuilder().setKey(KEY).setSerializable(true).build();
    assertEquals(1, KVGrpc.newBlockingStub(learner).range(local).getCount());
    var maintenance = MaintenanceGrpc.newBlockingStub(learner);
    assertTrue(maintenance.status(StatusRequest.getDefaultInstance()).getIsLearner());
    maintenance.snapshot(SnapshotRequest.getDefaultInstance()).forEachRemaining(_ -> {});
  }

  private static void refusesTheRest(Channel learner) {
    var kv = KVGrpc.newBlockingStub(learner);
    List<Executable> calls =
        List.of(
            () -> kv.range(RangeRequest.newBuilder().setKey(KEY).build()),
            () -> kv.put(PutRequest.newBuilder().setKey(KEY).build()),
            () -> kv.txn(TxnRequest.getDefaultInstance()),
            () ->
                LeaseGrpc.newBlockingStub(learner)
                    .leaseGrant(LeaseGrantRequest.getDefaultInstance()),
            () ->
                ClusterGrpc.newBlockingStub(learner)
                    .memberList(MemberListRequest.getDefaultInstance()));
    for (Executable call : calls) {
      assertEquals(
          "etcdserver: rpc not supported for learner",
          assertThrows(StatusRuntimeException.class, call).getStatus().getDescription());
    }
  }
}
