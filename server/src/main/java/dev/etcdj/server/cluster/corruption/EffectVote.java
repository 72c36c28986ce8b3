package dev.etcdj.server.cluster.corruption;

import static java.util.stream.Collectors.groupingBy;

import dev.etcdj.server.membership.Member;
import java.util.List;
import java.util.Map;

/// Decides who is wrong when entries have not done the same on all members: those outside the
/// majority. A voter counts whether it has told or not. A learner counts only when it has told,
/// because it may never have been started.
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

  /// The ids of those who agree and are a majority; empty when there is none.
  List<Long> majority() {
    long counted =
        members.stream().filter(one -> !one.learner() || effects.containsKey(one.id())).count();
    return effects.keySet().stream().collect(groupingBy(effects::get)).values().stream()
        .filter(ids -> ids.size() > counted / 2)
        .findFirst()
        .orElse(List.of());
  }

  /// The ids of the others who have told. Without a majority anybody may be wrong.
  List<Long> suspects() {
    List<Long> right = majority();
    return effects.keySet().stream().filter(id -> !right.contains(id)).sorted().toList();
  }
}
