package dev.etcdj.robustness;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.etcdj.proto.etcdserverpb.LeaseGrantRequest;
import dev.etcdj.proto.etcdserverpb.LeaseGrpc;
import dev.etcdj.proto.etcdserverpb.LeaseKeepAliveRequest;
import dev.etcdj.proto.etcdserverpb.LeaseKeepAliveResponse;
import dev.etcdj.proto.etcdserverpb.MaintenanceGrpc;
import dev.etcdj.proto.etcdserverpb.MoveLeaderRequest;
import dev.etcdj.proto.etcdserverpb.StatusRequest;
import io.grpc.stub.StreamObserver;
import java.nio.file.Path;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Guarantee: a stream of keepalives goes on through transfers of leadership, although the leader
/// does not renew by itself then (LEASE-52).
///
/// Method: one bare stream, which nothing would open again, always has requests under way while
/// leadership goes round three processes.
class KeepAliveTransferTest {
  private static final long TTL_SECONDS = 60;
  private static final int TRANSFERS = 12;
  private static final int RENEWALS_PER_TRANSFER = 300;

  @TempDir private Path folder;

  private record Outcomes(BlockingQueue<Object> queue)
      implements StreamObserver<LeaseKeepAliveResponse> {
    @Override
    public void onNext(LeaseKeepAliveResponse response) {
      queue.add(response.getTTL());
    }

    @Override
    public void onError(Throwable failure) {
      queue.add(failure);
    }

    @Override
    public void onCompleted() {
      queue.add("completed");
    }
  }

  @Test
  void everyKeepAliveIsAnswered() throws Exception {
    try (ProcessCluster cluster = new ProcessCluster(folder, 3)) {
      cluster.start();
      long lease =
          LeaseGrpc.newBlockingStub(cluster.channel(0))
              .leaseGrant(LeaseGrantRequest.newBuilder().setTTL(TTL_SECONDS).build())
              .getID();
      Outcomes outcomes = new Outcomes(new LinkedBlockingQueue<>());
      var stream = LeaseGrpc.newStub(cluster.channel(0)).leaseKeepAlive(outcomes);
      for (int transfer = 0; transfer < TRANSFERS; transfer++) {
        int leader = cluster.leader();
        long successor = id(cluster, (leader + 1) % 3);
        for (int i = 0; i < RENEWALS_PER_TRANSFER; i++) {
          stream.onNext(LeaseKeepAliveRequest.newBuilder().setID(lease).build());
        }
        var _ =
            maintenance(cluster, leader)
                .moveLeader(MoveLeaderRequest.newBuilder().setTargetID(successor).build());
        for (int i = 0; i < RENEWALS_PER_TRANSFER; i++) {
          assertEquals(TTL_SECONDS, outcomes.queue().poll(30, TimeUnit.SECONDS));
        }
      }
    }
  }

  private static long id(ProcessCluster cluster, int member) {
    return maintenance(cluster, member)
        .status(StatusRequest.getDefaultInstance())
        .getHeader()
        .getMemberId();
  }

  private static MaintenanceGrpc.MaintenanceBlockingStub maintenance(
      ProcessCluster cluster, int member) {
    return MaintenanceGrpc.newBlockingStub(cluster.channel(member))
        .withDeadlineAfter(30, TimeUnit.SECONDS);
  }
}
