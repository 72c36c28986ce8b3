package dev.etcdj.core.pipeline;

import com.google.protobuf.MessageLite;
import dev.etcdj.core.consensus.propose.Proposer;
import dev.etcdj.core.statemachine.auth.AuthInfo;
import dev.etcdj.core.statemachine.state.ApplyResult;
import dev.etcdj.core.statemachine.state.Command;
import org.jspecify.annotations.Nullable;

/// An RPC whose request is proposed to Raft. `R` is the type of the result of applying the entry.
public abstract class ProposedOperation<Q extends MessageLite, R extends ApplyResult>
    extends UnaryOperation<Q> {
  private final int field;
  private final Class<R> resultType;

  /// @param field the number of the request's field in `InternalRaftRequest`
  /// @param resultType the type of the result that the apply loop returns
  protected ProposedOperation(
      String name,
      Q requestPrototype,
      LearnerPolicy learnerPolicy,
      int field,
      Class<R> resultType) {
    super(name, requestPrototype, learnerPolicy);
    this.field = field;
    this.resultType = resultType;
  }

  @Override
  public Route route(Q request) {
    return Route.PROPOSE;
  }

  /// Returns the request as a command for the state machine, so that this member need not decode
  /// its own entry. If this method returns null, the apply loop decodes the entry. An operation
  /// that proposes another message than the request must return null.
  protected @Nullable Command command(Q request) {
    return null;
  }

  /// Returns the message to propose. By default it is the client's request.
  protected MessageLite body(UnaryCall<Q> call) {
    return call.request();
  }

  /// Responds to the call, now or later. Runs on the call's event loop after the entry was applied.
  protected abstract void respond(UnaryCall<Q> call, R result);

  @Override
  protected void propose(Proposer proposer, UnaryCall<Q> call, AuthInfo principal) {
    propose(proposer, call, principal, body(call));
  }

  /// Proposes `body`. The call is the proposal's callback, so the result arrives in
  /// [UnaryLifecycle#onProposalResult]. Must be called on the call's event loop.
  protected final void propose(
      Proposer proposer, UnaryCall<Q> call, AuthInfo principal, MessageLite body) {
    call.trackProposal(proposer.propose(command(call.request()), field, body, principal, call));
  }

  @Override
  protected final void onApplied(UnaryCall<Q> call, ApplyResult result) {
    if (!resultType.isInstance(result)) {
      throw new IllegalStateException(name() + " came to " + result);
    }
    respond(call, resultType.cast(result));
  }
}
