package dev.etcdj.server.cluster.corruption;

import dev.etcdj.core.membership.Member;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/// Decides who is wrong when entries have not done the same on all members. The voters decide, and
/// count whether they have told or not. Learners only break a tie between them, so they never cause
/// an alarm for a voter or for the whole cluster.
///
/// @param effects what the entries did, by the id of each member that has told
record EffectVote(List<Member> members, Map<Long, Long> effects) {
  /// Whether all who have told agree.
  boolean isUnanimous() {
    return effects.values().stream().distinct().count() <= 1;
  }

  /// Whether all members have told.
  boolean isComplete() {
    return members.stream().allMatch(member -> effects.containsKey(member.id()));
  }

  /// The ids of those who agree with the majority; empty when there is none.
  List<Long> majority() {
    List<Long> voters = voters();
    List<Long> ofVoters = majorityOf(voters);
    return ofVoters.isEmpty() && !votersAgree()
        ? majorityOf(Stream.concat(voters.stream(), effects.keySet().stream()).distinct().toList())
        : ofVoters;
  }

  /// Whether [#suspects] are known to be wrong.
  boolean isDecided() {
    return votersAgree() || !majority().isEmpty();
  }

  /// The ids of the others who have told. Unless the vote [#isDecided], anybody may be wrong.
  List<Long> suspects() {
    List<Long> right = votersAgree() ? agreeingWith(effectsOf(voters())) : majority();
    return effects.keySet().stream().filter(id -> !right.contains(id)).sorted().toList();
  }

  /// Whether at least two voters are on the side that is taken to be right.
  boolean isConfirmed() {
    List<Long> wrong = suspects();
    return voters().stream().filter(id -> effects.containsKey(id) && !wrong.contains(id)).count()
        > 1;
  }

  private boolean votersAgree() {
    return effectsOf(voters()).stream().distinct().count() == 1;
  }

  private List<Long> voters() {
    return members.stream().filter(one -> !one.learner()).map(Member::id).toList();
  }

  private List<Long> effectsOf(List<Long> ids) {
    return ids.stream().filter(effects::containsKey).map(effects::get).toList();
  }

  private List<Long> majorityOf(List<Long> counted) {
    List<Long> told = effectsOf(counted);
    return agreeingWith(
        told.stream()
            .filter(one -> Collections.frequency(told, one) > counted.size() / 2)
            .toList());
  }

  private List<Long> agreeingWith(List<Long> right) {
    return effects.keySet().stream().filter(id -> right.contains(effects.get(id))).toList();
  }
}
