package dev.etcdj.core.pipeline;

import com.google.protobuf.MessageLite;
import dev.etcdj.core.statemachine.auth.Permission;

/// The implementation of one RPC, registered in [Operations]. It keeps no state of a call, so one
/// instance serves all calls.
public abstract sealed class Operation<Q extends MessageLite>
    permits UnaryOperation, StreamOperation {
  private final String name;
  private final Q requestPrototype;
  private final LearnerPolicy learnerPolicy;

  /// @param name the full method name, such as `etcdserverpb.KV/Put`
  /// @param requestPrototype an instance of the request type, which provides its parser
  Operation(String name, Q requestPrototype, LearnerPolicy learnerPolicy) {
    this.name = name;
    this.requestPrototype = requestPrototype;
    this.learnerPolicy = learnerPolicy;
  }

  /// The full method name, such as `etcdserverpb.KV/Put`.
  public final String name() {
    return name;
  }

  /// The default instance of the request type.
  public final Q requestPrototype() {
    return requestPrototype;
  }

  /// Whether a learner serves this RPC.
  public final LearnerPolicy learnerPolicy() {
    return learnerPolicy;
  }

  /// The permission that the caller needs while authentication is enabled.
  public abstract Permission permission(Q request);

  /// The part of [#permission] that is checked before the request is served or proposed. For a
  /// change of keys or users, the apply loop checks the permission, because alarms take precedence
  /// over permission errors (KV-23).
  public Permission upfrontPermission(Q request) {
    return permission(request);
  }

  /// Whether this RPC only reports the member's state.
  protected boolean isInspection() {
    return false;
  }

  /// Whether the caller is authenticated for this RPC. If not, even an invalid token is ignored
  /// (AUTH-51).
  public boolean identifiesCaller() {
    return true;
  }
}
