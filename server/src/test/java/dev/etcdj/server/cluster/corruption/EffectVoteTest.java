package dev.etcdj.server.cluster.corruption;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.etcdj.core.membership.Member;
import java.util.List;
import java.util.Map;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

/// Guarantee: a member is blamed only by a majority, and a silent learner does not prevent one.
class EffectVoteTest {
  private static final long A = 100;
  private static final long B = 200;

  /// Ids count from 1, the voters' first.
  private static EffectVote vote(int voters, int learners, Map<Long, Long> effects) {
    return new EffectVote(
        LongStream.rangeClosed(1, voters + learners)
            .mapToObj(id -> new Member(id, "m" + id, List.of(), List.of(), id > voters))
            .toList(),
        effects);
  }

  @Test
  void aLearnerThatWasNeverStartedDoesNotSpoilTheMajority() {
    EffectVote vote = vote(3, 1, Map.of(1L, A, 2L, B, 3L, A));
    assertFalse(vote.isUnanimous());
    assertFalse(vote.isComplete());
    assertEquals(List.of(2L), vote.suspects());
  }

  @Test
  void aLearnerBreaksATieBetweenVoters() {
    assertEquals(List.of(1L), vote(2, 1, Map.of(1L, B, 2L, A, 3L, A)).suspects());
  }

  @Test
  void learnersNeverOutvoteVotersThatAgree() {
    for (int voters : new int[] {1, 3}) {
      EffectVote vote = vote(voters, 5, Map.of(1L, A, 4L, B, 5L, B, 6L, B));
      assertTrue(vote.isDecided());
      assertFalse(vote.isConfirmed());
      assertEquals(List.of(4L, 5L, 6L), vote.suspects());
    }
  }

  @Test
  void norAMajorityOfTheVoters() {
    EffectVote vote = vote(3, 2, Map.of(1L, A, 2L, A, 3L, B, 4L, B, 5L, B));
    assertEquals(List.of(3L, 4L, 5L), vote.suspects());
    assertTrue(vote.isConfirmed());
  }

  @Test
  void silentVotersCountAgainstAMajority() {
    EffectVote vote = vote(5, 0, Map.of(1L, A, 2L, B, 3L, A));
    assertEquals(List.of(), vote.majority());
    assertEquals(List.of(1L, 2L, 3L), vote.suspects());
  }

  @Test
  void allMayAgree() {
    EffectVote vote = vote(2, 0, Map.of(1L, A, 2L, A));
    assertTrue(vote.isUnanimous());
    assertTrue(vote.isComplete());
  }
}
