package dev.etcdj.server.api.pipeline;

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

  /// Bytes of the heap that the parsed request holds for as long as the call lasts, where they are
  /// many more than came in; 0: the number of calls bounds them.
  public long heapCost(Q request) {
    return 0;
  }

  /// Bytes of stored values that the response to a proposal holds.
  ///
  /// @param readsStore whether the store may be read for an estimate; else an upper bound will do
  protected long responseCost(Q request, boolean readsStore) {
    return 0;
  }

  /// Whether serving the request twice does no harm, so that a response can be dropped and built
  /// again.
  protected boolean isRepeatable(Q request) {
    return false;
  }

  /// Whether the gate PriorityRequest applies (KV-24).
  protected boolean revokesLease() {
    return false;
  }

  /// The key that decides the request's flow; empty if it has none.
  protected ByteString key(Q request) {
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

  /// As [#read], for what must not be answered when users or roles have changed meanwhile: such a
  /// read ends with [Access#requireCurrent] (KV-50).
  protected void read(UnaryCall<Q> call, AuthInfo who) {
    read(call);
  }
}
