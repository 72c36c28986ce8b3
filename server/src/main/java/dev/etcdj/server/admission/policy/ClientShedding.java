package dev.etcdj.server.admission.policy;

import dev.etcdj.core.pipeline.Call;
import dev.etcdj.core.pipeline.Operation;
import dev.etcdj.core.pipeline.StreamOperation;
import dev.etcdj.proto.status.RpcError;
import dev.etcdj.server.admission.ServingState;
import dev.etcdj.server.admission.Shedding;
import java.util.List;

/// Decides which calls a member refuses while it cannot serve and another member can. Any thread.
///
/// A stall mostly passes, and many clients have only one member. So at first only those calls are
/// refused whose clients send them again by themselves; the others wait, as on etcd. The operator
/// must always reach the member, so it keeps the calls that concern it, and the login for them.
record ClientShedding(ServingState health) {
  /// etcd's Go client tries a hundred times. With this pause before each refusal, a client that has
  /// only this member goes on trying for as long as a stall may pass.
  private static final long PAUSE_NANOS = 200_000_000L;

  private static final List<String> OPERATOR_METHODS =
      List.of(
          "etcdserverpb.Maintenance/",
          "etcdserverpb.Cluster/MemberList",
          "etcdserverpb.Auth/",
          "etcdjpb.");

  /// Whether every call of `operation` is refused.
  boolean refuses(Operation<?> operation) {
    return switch (health.shedding()) {
      case NONE, RETRIED_CALLS -> false;
      case WAITING_CALLS -> operation instanceof StreamOperation<?> && mayRefuse(operation);
      case ALL_CALLS -> mayRefuse(operation);
    };
  }

  /// Whether a call is refused if it has to wait for an entry to be applied.
  boolean refusesToWait(Call call) {
    return switch (health.shedding()) {
      case NONE -> false;
      // etcd's Go client and ours name their version.
      case RETRIED_CALLS -> call.clientApiVersion() != null;
      case WAITING_CALLS, ALL_CALLS -> health.isBlocked();
    };
  }

  /// Ends a call that has changed nothing. On the call's loop.
  void refuse(Call call) {
    Runnable refusal = () -> call.fail(RpcError.MEMBER_CANNOT_SERVE.exception());
    if (health.shedding() != Shedding.RETRIED_CALLS
        || !call.loop().tryEnqueueAfter(PAUSE_NANOS, refusal)) {
      refusal.run();
    }
  }

  /// A keepalive needs nothing of this member's disk.
  private static boolean mayRefuse(Operation<?> operation) {
    return !(operation instanceof StreamOperation<?> stream && !stream.dependsOnApply())
        && OPERATOR_METHODS.stream().noneMatch(operation.name()::startsWith);
  }
}
