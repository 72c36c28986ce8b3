package dev.etcdj.simulation.mutant;

import static dev.etcdj.simulation.mutant.Mutants.CORE;
import static dev.etcdj.simulation.mutant.Mutants.MVCC;
import static dev.etcdj.simulation.mutant.Mutants.RAFT;
import static dev.etcdj.simulation.mutant.Mutants.SERVER;

import java.util.List;

/// Faults in changes of members, transfers of leadership and snapshots.
final class ClusterMutants {
  private static final String ASKED = "IdSet voters = raft.members().voters();";
  private static final String COUNTED = "tally.result(raft.members().quorum())";
  private static final String PROMOTABLE = "return raft.members().isVoter(id) &&";

  private static final String JOINER = SERVER + "autojoin/Joiner.java";

  static final List<Mutant> ALL =
      List.of(
          Mutant.ofAutoJoin(
              "auto-join takes a silent peer for empty", JOINER, "!missing.isEmpty()", "false"),
          Mutant.ofAutoJoin(
              "auto-join gives an empty member its former ID",
              JOINER,
              "if (listed == id) {",
              "if (listed != 0) { id = listed;"),
          Mutant.ofRaft(
              "joint quorum counted as simple",
              RAFT + "confchange/Configuration.java",
              "new JointQuorum(incoming, outgoing)",
              "new JointQuorum(incoming, IdSet.EMPTY)"),
          Mutant.of(
              "a learner votes",
              RAFT + "Elections.java",
              ASKED,
              "IdSet voters = raft.members().members();",
              RAFT + "Elections.java",
              COUNTED,
              countedWith("raft.members().learners()")),
          Mutant.of(
              "a replica counts for a commit",
              RAFT + "Leadership.java",
              "long quorum = tracker.committed();",
              "long quorum = tracker.committed(); int needed = raft.members().voters().size() / 2 + 1;"
                  + "quorum = tracker.all().stream().map(Progress::match)"
                  + ".sorted(java.util.Comparator.reverseOrder()).toList().get(needed - 1);"),
          Mutant.of(
              "a replica remembers a silent leader",
              RAFT + "Raft.java",
              "config.candidacy().forgetsSilentLeader() &&",
              "false &&"),
          // In a whole member the transport refuses a removed one before raft could count it.
          Mutant.ofRaft(
              "a removed member elects",
              RAFT + "Elections.java",
              ASKED,
              "IdSet voters = raft.members().voters().union(raft.removed);",
              RAFT + "Elections.java",
              COUNTED,
              countedWith("raft.removed"),
              RAFT + "RawNode.java",
              "!raft.members().members().contains(",
              "!raft.members().members().union(raft.removed).contains(",
              RAFT + "Raft.java",
              "final long id;",
              "final long id; dev.etcdj.raft.quorum.IdSet removed = dev.etcdj.raft.quorum.IdSet.EMPTY;",
              RAFT + "Raft.java",
              "members = Changer.apply(members, change);",
              "removed = removed.union(members.voters());"
                  + "members = Changer.apply(members, change);"
                  + "for (long stays : members.members().toList()) removed = removed.without(stays);"),
          Mutant.of(
              "a member's own limit decides about a learner",
              CORE + "statemachine/state/ClusterMembership.java",
              "context.maxLearners().orElse(fallbackMaxLearners)",
              "fallbackMaxLearners"),
          Mutant.of(
              "a member's own minimum decides a lease's TTL",
              CORE + "statemachine/state/CommandExecutor.java",
              "state.leases().grantDecided(",
              "state.leases().grant("),
          Mutant.of(
              "a promoted learner forgets",
              CORE + "statemachine/state/ClusterMembership.java",
              "private void put(Member member, WriteBatch batch) {",
              "private void put(Member member, WriteBatch batch) {"
                  + "Member was = member(member.id());"
                  + "if (was == null || was.learner() == member.learner())"),
          Mutant.of(
              "a snapshot installed without its membership",
              CORE + "statemachine/state/ClusterMembership.java",
              "replace(read(view));",
              "if (before.members.isEmpty()) replace(read(view));"),
          Mutant.of(
              "a transfer without an up-to-date log",
              RAFT + "Leadership.java",
              "if (to.match() == log.lastIndex()) {",
              "if (to.match() >= 0) {",
              RAFT + "Elections.java",
              "if (grant) {",
              "grant |= mayVote && request.context().equals(CAMPAIGN_TRANSFER); if (grant) {"),
          Mutant.of(
              "a stale read after a transfer",
              RAFT + "LeaderReads.java",
              "if (raft.members().isOnlyVoter(id)) {",
              "if (raft.members().isOnlyVoter(id) || raft.leadership().transferee() != 0) {"),
          Mutant.of(
              "a restored revision reused",
              MVCC + "RestoredState.java",
              "Math.max(1, loader.lastMain)",
              "Math.max(1, loader.lastPut)",
              MVCC + "RestoredState.java",
              "private long lastMain;",
              "private long lastMain, lastPut;",
              MVCC + "RestoredState.java",
              "lastMain = RevisionKey.main(row);",
              "lastMain = RevisionKey.main(row); lastPut = tombstone ? lastPut : lastMain;"));

  /// Kinds of faults that etcd's raft is known to have had.
  static final List<Mutant> OF_ETCDS_HISTORY =
      List.of(
          Mutant.ofRaft(
              "lost commit index after a snapshot",
              RAFT + "log/RaftLog.java",
              "committed = incoming.index();",
              ""),
          Mutant.ofRaft(
              "a learner that campaigns",
              RAFT + "Elections.java",
              PROMOTABLE,
              "return raft.members().members().contains(id) &&"),
          Mutant.ofRaft(
              "a read index before the first commit of the term",
              RAFT + "LeaderReads.java",
              "if (log.matches(log.committed(), term)) {",
              "if (term > 0) {"),
          Mutant.ofRaft(
              "two changes of configuration in flight",
              RAFT + "Leadership.java",
              "return pending > log.applied() || leaves",
              "return leaves"),
          Mutant.of(
              "a leader alone in its partition",
              RAFT + "Leadership.java",
              "if (!tracker.checkQuorumActive(id)) {",
              "if (!tracker.checkQuorumActive(id) && term < 0) {"));

  private ClusterMutants() {}

  /// The result of an election in which the votes of `others` count, too.
  private static String countedWith(String others) {
    return "tally.result(new dev.etcdj.raft.quorum.JointQuorum("
        + "raft.members().incoming().union(%s), raft.members().outgoing()))".formatted(others);
  }
}
