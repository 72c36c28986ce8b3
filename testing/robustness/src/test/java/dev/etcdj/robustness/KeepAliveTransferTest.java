package dev.etcdj.robustness;

import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.etcdj.proto.etcdserverpb.LeaseGrantRequest;
import dev.etcdj.proto.etcdserverpb.LeaseGrpc;
import dev.etcdj.proto.etcdserverpb.LeaseKeepAliveRequest;
import dev.etcdj.proto.etcdserverpb.LeaseKeepAliveResponse;
import dev.etcdj.proto.etcdserverpb.MaintenanceGrpc;
import dev.etcdj.proto.etcdserverpb.MoveLeaderRequest;
import dev.etcdj.proto.etcdserverpb.StatusRequest;
import io.grpc.Channel;
import io.grpc.stub.StreamObserver;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Guarantee: a stream of keepalives goes on through transfers of leadership, although the leader
/// does not renew by itself then (LEASE-52).
///
/// Method: a bare stream to each of three processes, which nothing would open again, always has a
/// request under way while leadership goes round.
@Slow
class KeepAliveTransferTest {
  private static final long TTL_SECONDS = 60;
  private static final int TRANSFERS = 6;
  private static final int RENEWALS = 10;

  @TempDir private Path folder;

  /// Sends a keepalive whenever one is answered.
  private static final class Renewer implements StreamObserver<LeaseKeepAliveResponse> {
    private final Semaphore renewals = new Semaphore(0);
    private final LeaseKeepAliveRequest request;
    private final StreamObserver<LeaseKeepAliveRequest> stream;
    private volatile String end = "it hangs";

    Renewer(Channel channel, long lease) {
      request = LeaseKeepAliveRequest.newBuilder().setID(lease).build();
      stream = LeaseGrpc.newStub(channel).leaseKeepAlive(this);
      stream.onNext(request);
    }

    void requireRenewals() throws InterruptedException {
      var _ = renewals.drainPermits();
      assertTrue(renewals.tryAcquire(RENEWALS, 30, TimeUnit.SECONDS), () -> end);
    }

    @Override
    public void onNext(LeaseKeepAliveResponse response) {
      if (response.getTTL() == TTL_SECONDS) {
        renewals.release();
        stream.onNext(request);
      }
    }

    @Override
    public void onError(Throwable failure) {
      end = failure.toString();
    }

    @Override
    public void onCompleted() {
      end = "completed";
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
      List<Renewer> renewers =
          IntStream.range(0, 3).mapToObj(i -> new Renewer(cluster.channel(i), lease)).toList();
      for (int transfer = 0; transfer < TRANSFERS; transfer++) {
        int leader = cluster.leader();
        long successor = id(cluster, (leader + 1) % 3);
        var _ =
            maintenance(cluster, leader)
                .moveLeader(MoveLeaderRequest.newBuilder().setTargetID(successor).build());
        for (Renewer renewer : renewers) {
          renewer.requireRenewals();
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
