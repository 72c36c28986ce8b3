package dev.etcdj.simulation.mutant;

import static dev.etcdj.simulation.mutant.Mutants.CORE;
import static dev.etcdj.simulation.mutant.Mutants.RAFT;

import java.util.List;

/// Faults in the two ways to confirm a read without heartbeats (ADR 35, ADR 36).
final class ReadMutants {
  static final List<Mutant> ALL =
      List.of(
          Mutant.of(
              "reads: a lease counted from the response",
              RAFT + "LeaderLease.java",
              "response.sentNanos() + trustedNanos",
              "now() + trustedNanos"),
          Mutant.of(
              "reads: a lease kept across a transfer",
              RAFT + "Leadership.java",
              "lease.revoke();",
              ""),
          Mutant.of(
              "reads: a restarted voter votes at once",
              CORE + "consensus/read/ReadLeases.java",
              "firstStart ? 0 : MAX_PROMISE_NANOS",
              "0"),
          Mutant.of(
              "reads: a learner's request counts",
              RAFT + "LeaderReads.java",
              "tracker.isQuorum(id, request.from())",
              "(tracker.isQuorum(id, request.from()) || raft.members().isLearner(request.from()))"));

  private ReadMutants() {}
}
