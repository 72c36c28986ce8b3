package dev.etcdj.server.cluster.lease;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.etcdj.server.consensus.peer.PeerCalls;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Guarantee: however many keepalives a follower has, few requests to the leader are under way, and
/// each keepalive gets one outcome, from a request that was sent after it came.
class RenewalBatchesTest {
  private record Request(byte[] body, PeerCalls.Answer answer) {}

  private final Queue<Request> underWay = new ArrayDeque<>();
  private final List<String> outcomes = new ArrayList<>();
  private final RenewalBatches batches =
      new RenewalBatches(
          (_, _, body, _, answer) -> underWay.add(new Request(body, answer)),
          List.of("leader"),
          1,
          1,
          1);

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

  private void fillAllPlaces() {
    renew(new long[RenewalBatches.MAX_UNDER_WAY]);
    assertEquals(RenewalBatches.MAX_UNDER_WAY, underWay.size());
  }

  private void answerThose() {
    for (int i = 0; i < RenewalBatches.MAX_UNDER_WAY; i++) {
      answer();
    }
    assertEquals(RenewalBatches.MAX_UNDER_WAY, outcomes.size());
    outcomes.clear();
  }

  @Test
  void thoseWhoComeMeanwhileShareTheNextRequest() {
    fillAllPlaces();
    renew(2, 1, 3);
    answerThose();
    answer();
    assertEquals(List.of("2: 20", "1: 10", "3: 30"), outcomes);
    assertNull(underWay.peek());
  }

  @Test
  void aRequestIsBounded() {
    fillAllPlaces();
    renew(new long[RenewalBatches.MAX_LEASES + 1]);
    answerThose();
    answer();
    assertEquals(RenewalBatches.MAX_LEASES, outcomes.size());
    answer();
    assertEquals(RenewalBatches.MAX_LEASES + 1, outcomes.size());
  }

  /// No answer, a refusal, an answer of the wrong length.
  @ParameterizedTest
  @ValueSource(ints = {0, 400, 200})
  void afterAFailureNobodyWaitsAndTheNextTriesAgain(int status) {
    fillAllPlaces();
    renew(2);
    underWay.remove().answer().done(status, new byte[0]);
    assertEquals(List.of("0: -1", "2: -1"), outcomes);
    renew(3);
    assertEquals(RenewalBatches.MAX_UNDER_WAY, underWay.size());
  }

  @Test
  void aLeaderOfEtcdsIsAskedOnce() {
    renew(1);
    underWay.remove().answer().done(404, new byte[0]);
    renew(2);
    assertEquals(List.of("1: 0", "2: 0"), outcomes);
    assertNull(underWay.peek());
  }
}
