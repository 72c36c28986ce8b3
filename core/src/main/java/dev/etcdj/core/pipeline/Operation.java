package dev.etcdj.core.pipeline;

import com.google.protobuf.MessageLite;
import dev.etcdj.core.statemachine.auth.Permission;

/// The implementation of one RPC, registered in [Operations]. It keeps no per-call state, so one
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
  /// request that changes keys or users, the check is left to the apply loop. The apply loop checks
  /// the alarms first, because an alarm's error takes precedence over a permission error (KV-23).
  public Permission upfrontPermission(Q request) {
    return permission(request);
  }

  /// Whether this RPC belongs to the diagnostic service `etcdjpb.Inspect`. The slow log and the
  /// rankings of the heaviest requests leave its calls out.
  protected boolean isInspection() {
    return false;
  }

  /// Whether the caller must be authenticated for this RPC. If false, the caller's token is
  /// ignored, even if the token is invalid (AUTH-51).
  public boolean identifiesCaller() {
    return true;
  }
}
