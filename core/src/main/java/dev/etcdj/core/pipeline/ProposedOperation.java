package dev.etcdj.core.pipeline;

import com.google.protobuf.MessageLite;
import dev.etcdj.core.consensus.propose.Proposer;
import dev.etcdj.core.statemachine.auth.AuthInfo;
import dev.etcdj.core.statemachine.state.ApplyResult;
import dev.etcdj.core.statemachine.state.Command;
import org.jspecify.annotations.Nullable;

/// An RPC that goes through the log, `R` being what comes of it.
public abstract class ProposedOperation<Q extends MessageLite, R extends ApplyResult>
    extends UnaryOperation<Q> {
  private final int field;
  private final Class<R> resultType;

  /// @param field of the request in `InternalRaftRequest`
  /// @param resultType what apply answers
  protected ProposedOperation(
      String name, Q example, LearnerPolicy learners, int field, Class<R> resultType) {
    super(name, example, learners);
    this.field = field;
    this.resultType = resultType;
  }

  @Override
  public Route route(Q request) {
    return Route.PROPOSE;
  }

  /// What the request says to the state machine, or null to have it decoded at apply.
  protected @Nullable Command command(Q request) {
    return null;
  }

  /// What is proposed: the request as the caller sent it, unless something is added.
  protected byte[] body(UnaryCall<Q> call) {
    return call.requestBytes();
  }

  /// Answers the call, now or later.
  protected abstract void answer(UnaryCall<Q> call, R result);

  @Override
  protected void propose(Proposer proposer, UnaryCall<Q> call, AuthInfo who) {
    propose(proposer, call, who, body(call));
  }

  /// Proposes `body` on the call's loop.
  protected final void propose(Proposer proposer, UnaryCall<Q> call, AuthInfo who, byte[] body) {
    call.waitsFor(proposer.propose(command(call.request()), field, body, who, call));
  }

  @Override
  protected final void applied(UnaryCall<Q> call, ApplyResult result) {
    if (!resultType.isInstance(result)) {
      throw new IllegalStateException(name() + " came to " + result);
    }
    answer(call, resultType.cast(result));
  }
}
