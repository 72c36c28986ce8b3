package dev.etcdj.server.cluster.lease;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.etcdj.server.consensus.peer.PeerCalls;
import dev.etcdj.server.consensus.propose.Timers;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Guarantee: however many keepalives a follower has, few requests to the leader are under way, and
/// each keepalive gets one outcome, from a request that was sent after it came.
class RenewalBatchesTest {
  private record Request(byte[] body, PeerCalls.Answer answer) {}

  private final Queue<Request> underWay = new ArrayDeque<>();
  private final List<String> outcomes = new ArrayList<>();
  private final AtomicLong nanos = new AtomicLong();
  private final Timers timers = new Timers(nanos::get, () -> {});
  private final RenewalBatches batches =
      new RenewalBatches(
          (_, _, body, _, answer) -> underWay.add(new Request(body, answer)),
          List.of("leader"),
          LeaseRoutes.BATCH,
          new RenewalBatches.Timing(timers, 1, 10));

  private void renew(long... ids) {
    for (long id : ids) {
      batches.renew(id, ttl -> outcomes.add(id + ": " + ttl));
    }
  }

  /// As a leader whose leases live ten times their id.
  private void answer() {
    assertTrue(underWay.size() <= RenewalBatches.MAX_UNDER_WAY);
    Request request = underWay.remove();
    request.answer().done(200, RenewalBatches.answer(request.body(), id -> 10 * id));
  }

  private void passResendTime() {
    nanos.incrementAndGet();
    var _ = timers.doWork();
  }

  private void answerFirst() {
    answer();
    assertEquals(List.of("0: 0"), outcomes);
    outcomes.clear();
  }

  @Test
  void thoseWhoComeMeanwhileShareTheNextRequest() {
    renew(0);
    renew(2, 1, 3);
    answerFirst();
    answer();
    assertEquals(List.of("2: 20", "1: 10", "3: 30"), outcomes);
    assertNull(underWay.peek());
  }

  @Test
  void aRequestIsBounded() {
    renew(0);
    renew(LongStream.rangeClosed(0, RenewalBatches.MAX_LEASES).toArray());
    answerFirst();
    answer();
    assertEquals(RenewalBatches.MAX_LEASES, outcomes.size());
    answer();
    assertEquals(RenewalBatches.MAX_LEASES + 1, outcomes.size());
  }

  /// No answer, a refusal, an answer of the wrong length.
  @ParameterizedTest
  @ValueSource(ints = {0, 400, 200})
  void afterAFailureNobodyWaitsAndTheNextTriesAgain(int status) {
    renew(0);
    renew(2);
    underWay.remove().answer().done(status, new byte[0]);
    assertEquals(List.of("0: -1", "2: -1"), outcomes);
    renew(3);
    assertEquals(1, underWay.size());
  }

  @Test
  void aLeaderOfEtcdsIsAskedOnce() {
    renew(1);
    underWay.remove().answer().done(404, new byte[0]);
    renew(2);
    assertEquals(List.of("1: 0", "2: 0"), outcomes);
    assertNull(underWay.peek());
  }

  @Test
  void repeatedKeepAlivesShareOneRenewalThatIsSentAfterThem() {
    renew(1, 1, 2, 1);
    assertEquals(1, underWay.size());
    answer();
    assertEquals(List.of("1: 10"), outcomes);
    assertEquals(2 * Long.BYTES, underWay.element().body().length);
    answer();
    assertEquals(List.of("1: 10", "1: 10", "1: 10", "2: 20"), outcomes);
  }

  @Test
  void aRequestWithoutAResponseHoldsUpNoKeepAlive() {
    renew(1, 2);
    Request lost = underWay.remove();
    passResendTime();
    answer();
    renew(3);
    answer();
    lost.answer().done(0, new byte[0]);
    assertEquals(List.of("2: 20", "1: 10", "3: 30"), outcomes);
  }

  @Test
  void aSlowLeaderGetsFewRequestsAndItsFirstResponseCounts() {
    renew(1);
    for (int i = 0; i < 9; i++) {
      passResendTime();
    }
    assertEquals(RenewalBatches.MAX_UNDER_WAY, underWay.size());
    while (!underWay.isEmpty()) {
      answer();
      assertEquals(List.of("1: 10"), outcomes);
    }
  }
}
