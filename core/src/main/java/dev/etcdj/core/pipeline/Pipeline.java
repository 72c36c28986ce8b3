package dev.etcdj.core.pipeline;

import com.google.protobuf.MessageLite;
import dev.etcdj.core.consensus.propose.Proposer;
import dev.etcdj.core.consensus.read.LinearizableReads;
import dev.etcdj.core.pipeline.UnaryOperation.Route;
import dev.etcdj.core.statemachine.auth.AuthInfo;
import dev.etcdj.core.statemachine.auth.AuthState;
import dev.etcdj.core.statemachine.space.StoreSpace;
import dev.etcdj.proto.status.EtcdException;
import dev.etcdj.proto.status.RpcError;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/// Takes a call through its [Stage]s, on every transport. The methods for the stages appear in the
/// order in which they run. Each calls the next stage that the call needs, either directly or,
/// after a wait, through [#resume].
///
/// If several errors apply to a call, the order of the checks decides which error the client gets.
/// So the order is the same as in etcd (ADR 6):
///
/// ```
/// all calls   preconditions (KV-20), storage quota, validation (KV-21)
/// a write     authenticate, authorize, admit, propose (KV-22); apply checks key permissions
/// a read      read index, authenticate, authorize, read (KV-50, AUTH-78)
/// ```
///
/// All stages run on the call's event loop. A stage refuses a call by throwing an `EtcdException`,
/// which [UnaryLifecycle] sends to the client.
public final class Pipeline {
  private final Preconditions preconditions;
  private final Access access;
  private final Writes writes;
  private final Reads reads;
  private final OpenStreams streams;
  private final OverloadPolicy policy;
  private final RequestObserver observer;

  /// The dependencies of the write path.
  public record Writes(StoreSpace space, Proposer proposer) {}

  /// The dependencies of the read path.
  ///
  /// @param installingSnapshot whether a snapshot from the leader is replacing the store
  public record Reads(
      LinearizableReads readIndex,
      BooleanSupplier installingSnapshot,
      ProgressAfterReads progress) {}

  public Pipeline(
      Preconditions preconditions,
      Access access,
      Writes writes,
      Reads reads,
      OpenStreams streams,
      OverloadPolicy policy,
      RequestObserver observer) {
    this.preconditions = preconditions;
    this.access = access;
    this.writes = writes;
    this.reads = reads;
    this.streams = streams;
    this.policy = policy;
    this.observer = observer;
  }

  /// Throws if this member is shedding calls of this kind, or if one of the [Preconditions] fails.
  /// Runs before the request of a unary call is validated, and before a stream is opened.
  void checkPreconditions(CallLifecycle<?> call) {
    call.permit().checkServing();
    preconditions.check(call.operation(), call);
  }

  <Q extends MessageLite> void validate(UnaryLifecycle<Q> call) {
    call.enter(Stage.VALIDATE);
    UnaryOperation<Q> operation = call.operation();
    Q request = call.request();
    long cost = operation.quotaCost(request);
    if (!writes.space().allows(cost)) {
      call.permit().checkServingWhenFull();
      // The client gets the error only after the NOSPACE alarm is raised (KV-120).
      Consumer<EtcdException> fail = call.whileOpen(call::failed);
      writes.space().refuse(cost, () -> fail.accept(RpcError.NO_SPACE.exception()));
      return;
    }
    operation.validate(request);

    boolean serializable = call.route() == Route.READ_SERIALIZABLE;
    // No key can be read while a snapshot replaces the store, so even a serializable read of keys
    // must wait. It reuses the wait for the read index: this member can apply that index only after
    // the snapshot is installed.
    boolean awaitsStore =
        serializable
            && reads.installingSnapshot().getAsBoolean()
            && !operation.key(request).isEmpty();
    boolean dependsOnApply = awaitsStore || !serializable;
    if (!call.permit().admitRequest(call.requestSize(), dependsOnApply)) {
      return;
    }
    if (call.route() == Route.COMPOSED) {
      // This operation makes nested calls, and each nested call is authenticated and authorized
      // separately. So the outer call skips those stages.
      execute(call);
    } else if (call.route() == Route.READ_LINEARIZABLE || awaitsStore) {
      awaitReadIndex(call);
    } else {
      authenticate(call);
    }
  }

  /// Starts the wait for the read index. When this member has applied that index,
  /// [UnaryLifecycle#ready] is called, and [#resume] continues the call on its event loop.
  private void awaitReadIndex(UnaryLifecycle<?> call) {
    call.enter(Stage.READ_INDEX);
    if (call.route() == Route.READ_LINEARIZABLE) {
      preconditions.checkLinearizable(call.operation());
      // After the read, watches on the same connection may get a progress notification, so that a
      // client that waits for its watch to reach the read's revision need not request one.
      reads.progress().notifyAfter(call);
    }
    reads.readIndex().await(call.readWhileOpen(call));
  }

  /// Identifies the caller. If this member has not yet applied the entry that created the caller's
  /// token, the call waits for that entry, and [#resume] continues the call.
  private <Q extends MessageLite> void authenticate(UnaryLifecycle<Q> call) {
    call.enter(Stage.AUTHENTICATE);
    refuseWriteIfStopped(call);
    AuthState auth = access.authState();
    AuthInfo principal = access.authenticate(call.operation(), call, call);
    if (principal != null) {
      authorize(call, principal, auth);
    }
  }

  /// Checks the caller's permissions, and continues with the next stage.
  ///
  /// @param auth the users and roles, read before `principal` was authenticated. The call keeps
  ///     them to detect a later change
  private <Q extends MessageLite> void authorize(
      UnaryLifecycle<Q> call, AuthInfo principal, AuthState auth) {
    call.enter(Stage.AUTHORIZE);
    access.authorize(principal, call.operation(), call.request());
    call.setPrincipal(principal, auth);
    if (call.route() == Route.PROPOSE) {
      admitWrite(call);
    } else {
      execute(call);
    }
  }

  private void admitWrite(UnaryLifecycle<?> call) {
    call.enter(Stage.ADMIT_WRITE);
    if (call.permit().admitWrite()) {
      execute(call);
    }
  }

  /// Lets the operation propose its entry or read this member's state. The operation responds
  /// through [UnaryLifecycle#reply], now or later, which begins the last stage.
  private <Q extends MessageLite> void execute(UnaryLifecycle<Q> call) {
    call.enter(Stage.EXECUTE);
    if (call.route() == Route.PROPOSE) {
      AuthInfo principal = call.principal();
      call.permit().chargeQuotas(principal);
      call.operation().propose(writes.proposer(), call, principal);
    } else {
      call.operation().read(call);
    }
  }

  /// Continues a call whose wait has ended.
  <Q extends MessageLite> void resume(UnaryLifecycle<Q> call) {
    switch (call.stage()) {
      case READ_INDEX -> authenticate(call);
      case AUTHENTICATE -> {
        refuseWriteIfStopped(call);
        AuthState auth = access.authState();
        authorize(call, access.authenticateNow(call.operation(), call), auth);
      }
      case ADMIT_WRITE -> {
        // A write that can no longer succeed must not wait for a further limit.
        refuseWriteIfStopped(call);
        var _ = call.principal();
        if (call.permit().admitWrite()) {
          execute(call);
        }
      }
      case RESPOND -> call.sendResponse();
      case RECEIVE, VALIDATE, AUTHORIZE, EXECUTE ->
          throw new IllegalStateException("a call does not wait in stage " + call.stage());
    }
  }

  private void refuseWriteIfStopped(UnaryLifecycle<?> call) {
    if (call.route() == Route.PROPOSE && writes.proposer().isStopped()) {
      throw CallErrors.stopped();
    }
  }

  /// Opens a stream that has passed the preconditions. Authorization is left to the handler,
  /// because some streams, such as `Watch`, authorize each request.
  <Q extends MessageLite> StreamHandler<Q> open(StreamOperation<Q> operation, StreamCall call) {
    StreamHandler<Q> handler = operation.open(call, access);
    call.onClose(() -> streams.remove(call));
    streams.add(call, call.requiresLeader(), !operation.takesOneRequest());
    return handler;
  }

  /// Ends all bidirectional streams, such as `Watch`, including those that open later. These
  /// streams never end by themselves, and their clients should move to another member before this
  /// member stops. A watch sends no last progress notification. Thread-safe.
  public void drain() {
    streams.drain();
  }

  public RequestObserver observer() {
    return observer;
  }

  OverloadPolicy policy() {
    return policy;
  }

  Access access() {
    return access;
  }
}
