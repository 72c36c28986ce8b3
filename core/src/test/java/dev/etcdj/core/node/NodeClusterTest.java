package dev.etcdj.core.node;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import dev.etcdj.proto.etcdserverpb.PutRequest;
import dev.etcdj.proto.etcdserverpb.PutResponse;
import dev.etcdj.proto.etcdserverpb.RangeRequest;
import dev.etcdj.proto.etcdserverpb.RangeResponse;
import dev.etcdj.proto.etcdserverpb.WatchCreateRequest;
import dev.etcdj.proto.etcdserverpb.WatchResponse;
import dev.etcdj.proto.mvccpb.KeyValue;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/// Guarantee: `core` alone, with a policy that admits everything, serves a put, a linearizable
/// range and a watch. Method: three [CoreNode]s on one thread, with a clock and a network that the
/// test controls. Member 1 leads.
class NodeClusterTest {
  private static final ByteString KEY = ByteString.copyFromUtf8("key");
  private static final ByteString VALUE = ByteString.copyFromUtf8("value");

  private final NodeCluster cluster = new NodeCluster();

  @BeforeEach
  void elect() {
    cluster.elect(1);
  }

  @AfterEach
  void close() {
    cluster.close();
  }

  private long put(NodeClient client) {
    var request = PutRequest.newBuilder().setKey(KEY).setValue(VALUE).build();
    var response = client.call("etcdserverpb.KV/Put", request, PutResponse.parser());
    cluster.runFor(1);
    return response.resultNow().getHeader().getRevision();
  }

  private CompletableFuture<RangeResponse> range(NodeClient client, boolean serializable) {
    var request = RangeRequest.newBuilder().setKey(KEY).setSerializable(serializable).build();
    var response = client.call("etcdserverpb.KV/Range", request, RangeResponse.parser());
    cluster.runFor(1);
    return response;
  }

  @Test
  void aPutOnAFollowerReachesEveryMember() {
    assertEquals(2, put(cluster.connect(2)));

    for (long id = 1; id <= 3; id++) {
      KeyValue stored = range(cluster.connect(id), true).resultNow().getKvs(0);
      assertEquals(VALUE, stored.getValue());
      assertEquals(2, stored.getModRevision());
    }
  }

  /// The bytes stand for any that two parsers read differently, such as a tag with more than 32
  /// bits.
  @Test
  void everyMemberAppliesWhatTheProposerHasParsed() {
    var parsed = PutRequest.newBuilder().setKey(KEY).setValue(VALUE).build();
    byte[] sent = parsed.toBuilder().setValue(KEY).build().toByteArray();
    var _ = cluster.connect(2).call("etcdserverpb.KV/Put", parsed, sent, PutResponse.parser());
    cluster.runFor(1);

    for (long id = 1; id <= 3; id++) {
      assertEquals(VALUE, range(cluster.connect(id), true).resultNow().getKvs(0).getValue());
    }
  }

  @Test
  void aLinearizableRangeWaitsUntilItsMemberHasCaughtUp() {
    NodeClient behind = cluster.connect(3);
    cluster.isolated = 3;
    put(cluster.connect(1));
    assertEquals(0, range(behind, true).resultNow().getCount());

    CompletableFuture<RangeResponse> linearizable = range(behind, false);
    assertFalse(linearizable.isDone());

    cluster.isolated = 0;
    cluster.runFor(10);
    assertEquals(VALUE, linearizable.resultNow().getKvs(0).getValue());
  }

  @Test
  void aLeaderKnowsWhetherLeadershipWasTransferredToIt() {
    CoreNode first = cluster.node(1);
    CoreNode second = cluster.node(2);
    assertFalse(first.leadsByTransfer(first.raft().view()));

    first.raft().transferLeader(2);
    cluster.runFor(2);

    assertTrue(second.leadsByTransfer(second.raft().view()));
    assertFalse(first.leadsByTransfer(first.raft().view()));
  }

  @Test
  void aWatchGetsThePutOfAnotherMember() {
    List<WatchResponse> responses =
        cluster.connect(3).watch(WatchCreateRequest.newBuilder().setKey(KEY).build());
    cluster.runFor(1);
    assertTrue(responses.removeFirst().getCreated());

    long revision = put(cluster.connect(2));

    assertEquals(1, responses.size());
    KeyValue event = responses.getFirst().getEvents(0).getKv();
    assertEquals(VALUE, event.getValue());
    assertEquals(revision, event.getModRevision());
  }
}
