package dev.etcdj.server.autojoin;

import dev.etcdj.server.durable.joinfiles.OperatorRequest;
import java.util.List;

/// Why a member waits or refuses, and the one step that ends it. It is safe to follow the advice of
/// all members at once.
///
/// @param members the names of the members on which the step is to be taken
/// @param reason the cause, in words
/// @param remedy the step, in words
public record Advice(Step step, List<String> members, String reason, String remedy) {
  /// What the operator does.
  public enum Step {
    /// Nothing here: it ends by itself, or other members' logs have the step.
    WAIT,
    START_MEMBERS,
    FIX_SIZE,
    FIX_SETTINGS,
    FIX_NETWORK,
    FIX_BACKUP,
    FINISH_RESTORE,
    /// Add the members to the cluster that has gone on without them, or lift their fences if it is
    /// gone.
    JOIN_OR_UNFENCE,
    /// [OperatorRequest#RECOVER_QUORUM] on the one member.
    RECOVER_QUORUM,
    /// [OperatorRequest#SET_ASIDE] on the one member.
    SET_ASIDE;

    static Step of(OperatorRequest request) {
      return switch (request) {
        case RECOVER_QUORUM -> RECOVER_QUORUM;
        case SET_ASIDE -> SET_ASIDE;
      };
    }
  }

  static Advice waitFor(String reason, String remedy) {
    return new Advice(Step.WAIT, List.of(), reason, remedy);
  }

  static Advice start(List<String> members, String reason) {
    return new Advice(
        Step.START_MEMBERS,
        members,
        reason,
        "start %s, or make their peer ports reachable; use a new volume only for one that is lost"
            .formatted(String.join(", ", members)));
  }

  static Advice fixSettings(List<String> members, String reason) {
    return new Advice(
        Step.FIX_SETTINGS,
        members,
        reason,
        "run all members with --auto-join and the same --initial-cluster, --initial-cluster-token"
            + " and --max-learners");
  }

  static Advice raiseSize(int size, String reason) {
    return new Advice(Step.FIX_SIZE, List.of(), reason, "raise the wanted size to " + size);
  }
}
