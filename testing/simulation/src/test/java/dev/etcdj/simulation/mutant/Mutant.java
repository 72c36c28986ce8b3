package dev.etcdj.simulation.mutant;

import java.util.List;

/// A fault that could be in the product: small edits of its sources.
///
/// @param kind what the fault breaks
/// @param check the check that must find it; null for any
public record Mutant(String kind, Catcher catcher, String check, List<Edit> edits) {
  /// Whose seeds have to find a fault.
  public enum Catcher {
    /// Whole members.
    SIMULATION("dev.etcdj.simulation.Seeds"),

    /// Whole members that all have the same condition.
    SHARED_CONDITION("dev.etcdj.simulation.SharedConditionTest"),

    /// Whole members with auto-join.
    AUTO_JOIN("dev.etcdj.simulation.disaster.JoinSimulationTest"),

    /// Whole members with auto-join and a backup, in disasters.
    DISASTER("dev.etcdj.simulation.disaster.DisasterSimulationTest"),

    /// Admission in a closed loop with models of writers and watchers.
    OVERLOAD("dev.etcdj.simulation.overload.OverloadSimulationTest"),
    /// Real peer transports whose connections break.
    PEER_CONTRACT("dev.etcdj.simulation.network.PeerNetworkContractTest"),
    /// Clusters of raft alone. They also enter joint configurations, which no member proposes.
    RAFT("dev.etcdj.raft.cluster.ClusterPropertyTest");

    /// Has a static method `firstFailure(from, count)`.
    final String className;

    Catcher(String className) {
      this.className = className;
    }
  }

  /// @param file under a module's `src/main/java`, from the root of the checkout
  /// @param original occurs exactly once in it
  public record Edit(String file, String original, String replacement) {
    /// Binary name of the class the file declares.
    String className() {
      String path = file.substring(file.indexOf("dev/"));
      return path.substring(0, path.length() - ".java".length()).replace('/', '.');
    }
  }

  static Mutant of(String kind, String... fileOriginalReplacement) {
    List<Edit> edits = new java.util.ArrayList<>();
    for (int i = 0; i < fileOriginalReplacement.length; i += 3) {
      edits.add(
          new Edit(
              fileOriginalReplacement[i],
              fileOriginalReplacement[i + 1],
              fileOriginalReplacement[i + 2]));
    }
    return new Mutant(kind, Catcher.SIMULATION, null, List.copyOf(edits));
  }

  static Mutant ofSharedCondition(String kind, String... fileOriginalReplacement) {
    return new Mutant(
        kind, Catcher.SHARED_CONDITION, null, of(kind, fileOriginalReplacement).edits());
  }

  static Mutant ofRaft(String kind, String... fileOriginalReplacement) {
    return new Mutant(kind, Catcher.RAFT, null, of(kind, fileOriginalReplacement).edits());
  }

  static Mutant ofPeerContract(String rule, String kind, String... fileOriginalReplacement) {
    return new Mutant(kind, Catcher.PEER_CONTRACT, rule, of(kind, fileOriginalReplacement).edits());
  }

  static Mutant ofAutoJoin(String kind, String... fileOriginalReplacement) {
    return new Mutant(kind, Catcher.AUTO_JOIN, null, of(kind, fileOriginalReplacement).edits());
  }

  static Mutant ofRule(String rule, String kind, String... fileOriginalReplacement) {
    return new Mutant(kind, Catcher.DISASTER, rule, of(kind, fileOriginalReplacement).edits());
  }

  static Mutant ofOverload(String check, String kind, String... fileOriginalReplacement) {
    return new Mutant(kind, Catcher.OVERLOAD, check, of(kind, fileOriginalReplacement).edits());
  }

  @Override
  public String toString() {
    return kind;
  }
}
