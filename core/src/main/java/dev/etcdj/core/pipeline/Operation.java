package dev.etcdj.core.pipeline;

import com.google.protobuf.MessageLite;
import dev.etcdj.core.statemachine.auth.Permission;

/// How one RPC is served: an entry of [Operations]. Stateless: one object serves all calls.
public abstract sealed class Operation<Q extends MessageLite>
    permits UnaryOperation, StreamOperation {
  private final String name;
  private final Q example;
  private final LearnerPolicy learners;

  /// @param name service and method, `etcdserverpb.KV/Put`
  /// @param example of the request's type, for its parser
  Operation(String name, Q example, LearnerPolicy learners) {
    this.name = name;
    this.example = example;
    this.learners = learners;
  }

  /// Service and method, `etcdserverpb.KV/Put`.
  public final String name() {
    return name;
  }

  /// A request without content.
  public final Q example() {
    return example;
  }

  /// Whether a learner serves it.
  public final LearnerPolicy learners() {
    return learners;
  }

  /// What the caller must be allowed to do, once authentication is on.
  public abstract Permission permission(Q request);

  /// What of it is asked here, before the request is served or proposed. For what changes keys or
  /// users apply asks, after the alarms (KV-23).
  public Permission permissionToBegin(Q request) {
    return permission(request);
  }

  /// Whether it only reports on the member.
  protected boolean isInspection() {
    return false;
  }

  /// Whether it matters who calls; when not, not even a wrong token does (AUTH-51).
  public boolean identifiesCaller() {
    return true;
  }
}
