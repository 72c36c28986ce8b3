package dev.etcdj.simulation.mutant;

import static dev.etcdj.simulation.mutant.Mutants.CORE;
import static dev.etcdj.simulation.mutant.Mutants.SERVER;

import java.util.List;

/// Faults in what members do on their own when disks or connections have trouble.
final class ReactionMutants {
  private static final String HAND_OVER = SERVER + "cluster/leadership/DiskHandOver.java";
  private static final String LESSOR = CORE + "lease/Lessor.java";

  static final List<Mutant> ALL =
      List.of(
          Mutant.ofPeerContract(
              "at most once",
              "reaction: send a Raft message again after its connection broke",
              SERVER + "transport/peer/PeerClient.java",
              "return repeatsPosts ||",
              "return path.equals(\"/raft\") || repeatsPosts ||"),
          Mutant.ofSharedCondition(
              "reaction: hand over to a member that is no better",
              HAND_OVER,
              "if (isBetter(voter, fault)) {",
              "if (voter.id() != 0) {"),
          Mutant.ofSharedCondition(
              "reaction: keep leading as the only slow member",
              SERVER + "cluster/health/SlowSyncs.java",
              "return slowWindows >= SECONDS;",
              "return slowWindows > SECONDS;"),
          Mutant.ofSharedCondition(
              "reaction: elect early at every false alarm",
              CORE + "consensus/raftnode/LeaderLoss.java",
              "if (falseAlarms < MAX_FALSE_ALARMS) {",
              "if (falseAlarms <= MAX_FALSE_ALARMS) {"),
          Mutant.ofSharedCondition(
              "reaction: restart all leases at a transfer",
              LESSOR,
              "if (left < deadline.expiryNanos - now) {",
              "if (left < 0) {"),
          Mutant.of(
              "reaction: pass on too little of a lease's time",
              LESSOR,
              "Math.max(0, deadline.expiryNanos - now)",
              "0"));

  private ReactionMutants() {}
}
