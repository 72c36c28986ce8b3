package dev.etcdj.server.integration;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import dev.etcdj.proto.etcdserverpb.KVGrpc;
import dev.etcdj.proto.etcdserverpb.LeaseGrantRequest;
import dev.etcdj.proto.etcdserverpb.LeaseGrpc;
import dev.etcdj.proto.etcdserverpb.LeaseTimeToLiveRequest;
import dev.etcdj.proto.etcdserverpb.MaintenanceGrpc;
import dev.etcdj.proto.etcdserverpb.RangeRequest;
import dev.etcdj.proto.etcdserverpb.StatusRequest;
import dev.etcdj.server.embed.EtcdCluster;
import dev.etcdj.server.embed.EtcdServer;
import dev.etcdj.server.embed.MovableClock;
import io.grpc.ManagedChannel;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.NettyChannelBuilder;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/// Guarantee: whole members do by themselves what is due with time. Method: their clock is moved.
class PassingTimeTest {
  private final MovableClock clock = new MovableClock();
  private final List<ManagedChannel> channels = new ArrayList<>();

  @AfterEach
  void stop() {
    channels.forEach(ManagedChannel::shutdownNow);
  }

  private ManagedChannel connect(EtcdServer server) {
    channels.add(
        NettyChannelBuilder.forAddress(server.clientAddresses().getFirst()).usePlaintext().build());
    return channels.getLast();
  }

  private static RangeRequest at(long revision) {
    return RangeRequest.newBuilder()
        .setKey(ByteString.copyFromUtf8("k"))
        .setRevision(revision)
        .build();
  }

  @Test
  void oldRevisionsAreCompacted() throws Exception {
    try (EtcdServer server =
        EtcdServer.builder()
            .clock(clock)
            .settings(all -> all.compaction(auto -> auto.autoMode("revision").autoRetention("5")))
            .start()) {
      ManagedChannel channel = connect(server);
      long revision = 0;
      for (int i = 0; i < 20; i++) {
        revision = DiskCluster.put(channel, "k");
      }
      long compacted = revision - 5;
      KVGrpc.KVBlockingStub kv = KVGrpc.newBlockingStub(channel);
      TestMember.await(
          () -> {
            clock.advance(Duration.ofMinutes(1));
            try {
              return kv.range(at(2).toBuilder().setSerializable(true).build()).getCount() == 0;
            } catch (StatusRuntimeException gone) {
              return true;
            }
          });
      assertEquals(
          "OUT_OF_RANGE: etcdserver: mvcc: required revision has been compacted",
          assertThrows(StatusRuntimeException.class, () -> kv.range(at(compacted - 1)))
              .getMessage());
      assertEquals(1, kv.range(at(compacted)).getCount());
    }
  }

  /// LEASE-81.
  @Test
  void aNewLeaderDoesNotGiveALeaseItsWholeTimeAgain() throws Exception {
    try (EtcdCluster cluster = EtcdServer.builder().clock(clock).startCluster(3)) {
      int leader = cluster.leader();
      ManagedChannel follower = connect(cluster.member((leader + 1) % 3));
      var leases = LeaseGrpc.newBlockingStub(follower);
      long id = leases.leaseGrant(LeaseGrantRequest.newBuilder().setTTL(240).build()).getID();
      long granted = appliedIndex(follower);
      // The first checkpoint is due after 128 s, when 112 s are left.
      // A read on the leader needs a round of heartbeats, so no member takes a step for silence.
      var reads = KVGrpc.newBlockingStub(connect(cluster.member(leader)));
      for (int step = 0; step < 700; step++) {
        clock.advance(Duration.ofMillis(200));
        var _ = reads.range(at(0));
      }
      TestMember.await(() -> appliedIndex(follower) > granted);

      cluster.stop(cluster.leader());
      var survivor = LeaseGrpc.newBlockingStub(connect(cluster.member(cluster.leader())));
      long left =
          survivor.leaseTimeToLive(LeaseTimeToLiveRequest.newBuilder().setID(id).build()).getTTL();
      assertTrue(left > 20 && left <= 113, left + " s");
    }
  }

  private static long appliedIndex(ManagedChannel member) {
    return MaintenanceGrpc.newBlockingStub(member)
        .status(StatusRequest.getDefaultInstance())
        .getRaftAppliedIndex();
  }
}
