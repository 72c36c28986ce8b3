package dev.etcdj.core.pipeline;

import com.google.protobuf.ByteString;
import com.google.protobuf.MessageLite;
import dev.etcdj.core.consensus.propose.Proposer;
import dev.etcdj.core.statemachine.auth.AuthInfo;
import dev.etcdj.core.statemachine.state.ApplyResult;

/// How an RPC with one request and one reply is served. The [Pipeline] asks in the order of the
/// methods here, on the call's loop; nothing may block. An
/// [dev.etcdj.proto.status.EtcdException] thrown here is the call's answer.
public abstract non-sealed class UnaryOperation<Q extends MessageLite> extends Operation<Q> {
  /// The way of a request.
  public enum Route {
    /// Through the log, and answered by what came of it.
    PROPOSE,
    /// Answered from this member's state once that holds everything acknowledged before.
    READ_LINEARIZABLE,
    /// Answered from this member's state as it is.
    READ_SERIALIZABLE,
    /// Answered by what calls to other operations come to, each of which goes its own way and has
    /// its own caller looked at.
    COMPOSED
  }

  protected UnaryOperation(String name, Q example, LearnerPolicy learners) {
    super(name, example, learners);
  }

  /// Bytes that it adds to the store (KV-121); 0 is not held against the quota.
  public long quotaCost(Q request) {
    return 0;
  }

  /// The key that the request is mainly about; empty if it has none.
  public ByteString key(Q request) {
    return ByteString.EMPTY;
  }

  /// Throws what is wrong with the request.
  public void validate(Q request) {}

  /// The way it goes.
  public abstract Route route(Q request);

  /// Proposes the request, now or later, with the call as the one that waits.
  protected void propose(Proposer proposer, UnaryCall<Q> call, AuthInfo who) {
    throw new IllegalStateException(name() + " proposes nothing");
  }

  /// Answers with what its proposal came to, which is no refusal.
  protected void applied(UnaryCall<Q> call, ApplyResult result) {
    throw new IllegalStateException(name() + " proposes nothing");
  }

  /// Answers from this member's state, now or later.
  protected void read(UnaryCall<Q> call) {
    throw new IllegalStateException(name() + " does not read");
  }
}
