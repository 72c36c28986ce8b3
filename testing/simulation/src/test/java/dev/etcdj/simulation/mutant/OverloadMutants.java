package dev.etcdj.simulation.mutant;

import static dev.etcdj.simulation.mutant.Mutants.SERVER;

import java.util.List;

/// Faults in admission, each with the check of the closed loop that must find it.
final class OverloadMutants {
  private static final String WINDOW = SERVER + "admission/Window.java";
  private static final String QUEUE = SERVER + "admission/FairQueue.java";
  private static final String BACKLOG = SERVER + "admission/WatchBacklog.java";

  static final List<Mutant> ALL =
      List.of(
          Mutant.ofOverload(
              "fair",
              "overload: keep all flows in one queue",
              QUEUE,
              "ByteString rest = flow.prefix();",
              "ByteString rest = ByteString.EMPTY;"),
          Mutant.ofOverload(
              "fair",
              "overload: refuse the newest write of all",
              WINDOW,
              "flows.lastOfLongest().item()",
              "waiting.getLast()"),
          Mutant.ofOverload(
              "fair",
              "overload: charge late events to the flow that wrote them",
              WINDOW,
              "recent.busiestOr(ticket.flow)",
              "ticket.flow"),
          Mutant.ofOverload(
              "shares",
              "overload: take turns without regard to cost",
              QUEUE,
              "a.held != b.held ?",
              "false ?"),
          Mutant.ofOverload(
              "capacity",
              "overload: wait for a client that reads slowly",
              BACKLOG,
              "elapsed - 2 * fullSince",
              "elapsed"),
          Mutant.ofOverload(
              "steady",
              "overload: forget how many watchers a write has",
              WINDOW,
              "return watchers * (bytes + EVENT_COST)",
              "return Math.min(watchers, 1) * (bytes + EVENT_COST)"),
          Mutant.ofOverload(
              "lag",
              "overload: ignore the backlog of other members",
              WINDOW,
              "if (reported.isEmpty()) {",
              "if (reported.isEmpty() || member != 0) {"));

  private OverloadMutants() {}
}
