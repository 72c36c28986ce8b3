package dev.etcdj.server.api.service;

import dev.etcdj.server.cluster.health.MemberHealth;
import java.util.List;

/// Decides which calls a member refuses while it sheds its clients. The operator must still reach
/// it, so it keeps the calls that concern this member, and the login for them. Any thread.
record ClientShedding(MemberHealth health) {
  private static final List<String> OPERATOR_METHODS =
      List.of(
          "etcdserverpb.Maintenance/",
          "etcdserverpb.Cluster/MemberList",
          "etcdserverpb.Auth/",
          "etcdjpb.");

  /// Whether every call of `operation` is refused.
  boolean refuses(Operation<?> operation) {
    return health.shedsClients() && !isForOperator(operation);
  }

  /// Whether an operator's call is refused if it has to wait for an entry to be applied.
  boolean refusesToWait(Operation<?> operation) {
    return health.shedsClients() && health.isBlocked() && isForOperator(operation);
  }

  private static boolean isForOperator(Operation<?> operation) {
    return OPERATOR_METHODS.stream().anyMatch(operation.name()::startsWith);
  }
}
