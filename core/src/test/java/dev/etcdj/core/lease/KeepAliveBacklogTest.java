package dev.etcdj.core.lease;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.etcdj.core.consensus.peer.PeerCalls;
import dev.etcdj.core.statemachine.apply.Machine;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
import org.junit.jupiter.api.Test;

/// Checks a follower whose few connections to the leader are slower than its keepalives.
class KeepAliveBacklogTest {
  private static final int LEASES = 750;
  private static final int SPARE = RemoteLeader.Route.ETCD.spareRequests;

  private record Request(
      byte[] response, long deadline, Runnable onSent, PeerCalls.ResponseCallback callback) {}

  private final Queue<Request> waiting = new ArrayDeque<>();
  private final Queue<Request> sent = new ArrayDeque<>();
  private final RemoteLeader leader =
      new RemoteLeader(
          new Connections(() -> {}),
          List.of("http://leader:2380"),
          1,
          new LeaseRenewals.Limits(7 * Machine.SECOND, Machine.SECOND),
          () -> this.now);
  private boolean takesBatches;
  private long roundTripNanos = Machine.SECOND / 10;
  private long now;
  private int requests;
  private int renewed;
  private int failed;

  private final class Connections implements PeerCalls {
    private final Runnable onSent;

    Connections(Runnable onSent) {
      this.onSent = onSent;
    }

    @Override
    public PeerCalls whenSent(Runnable onSent) {
      return new Connections(onSent);
    }

    @Override
    public void post(
        List<String> urls, String path, byte[] body, long timeoutNanos, ResponseCallback callback) {
      if (path.equals(LeaseRoutes.KEEP_ALIVE)) {
        byte[] response = LeaseMessages.keepAliveResponse(1, 30);
        waiting.add(new Request(response, now + timeoutNanos, onSent, callback));
      } else if (takesBatches) {
        byte[] response =
            LeaseMessages.encodeBatch(
                LeaseMessages.decodeBatch(body).stream().map(_ -> 30L).toList());
        waiting.add(new Request(response, now + timeoutNanos, onSent, callback));
      } else {
        callback.done(404, new byte[0]);
      }
    }
  }

  private void renewAll() {
    for (long id = 1; id <= LEASES; id++) {
      leader.renew(
          id,
          outcome -> {
            if (outcome instanceof LeaseOutcome.Found) {
              renewed++;
            } else {
              failed++;
            }
          });
    }
  }

  /// Each connection completes one request in a tick.
  private void tick(int connections) {
    now += roundTripNanos;
    while (!sent.isEmpty()) {
      Request request = sent.remove();
      request.callback().done(200, request.response());
    }
    while (!waiting.isEmpty() && waiting.element().deadline() <= now) {
      waiting.remove().callback().done(0, new byte[0]);
    }
    while (!waiting.isEmpty() && sent.size() < connections) {
      Request request = waiting.remove();
      sent.add(request);
      requests++;
      request.onSent().run();
    }
  }

  private void drain(int connections) {
    while (!waiting.isEmpty() || !sent.isEmpty()) {
      tick(connections);
    }
  }

  @Test
  void noKeepAliveTimesOutWhileTheLeaderResponds() {
    renewAll();
    drain(4);
    assertEquals(0, failed);
    assertEquals(LEASES, renewed);
  }

  @Test
  void theBacklogIsTheThirdBatchOnOneSlowConnection() {
    takesBatches = true;
    roundTripNanos = Machine.SECOND * 6 / 10;
    renewAll();
    assertEquals(2, waiting.size(), "the second dials if the dial of the first hangs");
    drain(1);
    assertEquals(0, failed);
    assertEquals(LEASES, renewed);
    assertEquals(3, requests);
  }

  @Test
  void repeatedKeepAlivesShareTheRequestsOfTheBacklog() {
    renewAll();
    renewAll();
    renewAll();
    drain(4);
    assertEquals(3 * LEASES, renewed);
    assertEquals(LEASES + SPARE, requests);
  }

  @Test
  void idleConnectionsAreAllUsedAtOnceAndStayBusy() {
    renewAll();
    tick(100);
    assertEquals(100, sent.size());
    assertTrue(waiting.size() > 100, waiting.size() + " requests wait");
  }

  @Test
  void requestsThatNeverGotAConnectionLeaveRoomForLaterOnes() {
    renewAll();
    drain(0);
    assertEquals(LEASES, failed);

    renewAll();
    assertEquals(SPARE, waiting.size());
    drain(4);
    assertEquals(LEASES, renewed);
  }

  @Test
  void anAbandonedRequestThatIsSentLaterFreesItsPlaceOnlyOnce() {
    renewAll();
    leader.abandonCalls();
    assertEquals(LEASES, failed);
    drain(4);

    renewAll();
    assertEquals(SPARE, waiting.size());
  }
}
