package dev.etcdj.core.pipeline;

import com.google.protobuf.ByteString;
import com.google.protobuf.MessageLite;
import dev.etcdj.core.consensus.propose.Proposer;
import dev.etcdj.core.statemachine.auth.AuthInfo;
import dev.etcdj.core.statemachine.state.ApplyResult;

/// The implementation of an RPC with one request and one response. The [Pipeline] calls [#route],
/// [#quotaCost] and [#validate]. Then a write goes through [#propose] and [#onApplied], and any
/// other request goes through [#read].
///
/// All methods run on the call's event loop and must not block. If a method throws an
/// [dev.etcdj.proto.status.EtcdException], the client gets that error.
public abstract non-sealed class UnaryOperation<Q extends MessageLite> extends Operation<Q> {
  /// The path that a request takes through the pipeline.
  public enum Route {
    /// The request is proposed to Raft, and the response is built from the result of its entry.
    PROPOSE,
    /// The request reads this member's state, after the member has applied all writes that were
    /// acknowledged before the request arrived.
    READ_LINEARIZABLE,
    /// The request reads this member's current state, which may be stale.
    READ_SERIALIZABLE,
    /// The operation makes nested calls to other operations, as `Lock` calls `Txn` and `Watch`.
    /// Each nested call has its own route, and is authenticated and authorized separately.
    COMPOSED
  }

  protected UnaryOperation(String name, Q requestPrototype, LearnerPolicy learnerPolicy) {
    super(name, requestPrototype, learnerPolicy);
  }

  /// Returns an estimate of the number of bytes that the request adds to the store (KV-121). A
  /// request with a cost of 0 is exempt from the storage quota.
  public long quotaCost(Q request) {
    return 0;
  }

  /// Returns the key that represents the request, such as the key of a put or the start of a range;
  /// empty if the request has no key. Overload control uses it to group requests by key prefix.
  public ByteString key(Q request) {
    return ByteString.EMPTY;
  }

  /// Checks the request. If the request is invalid, throws the error that the client gets.
  public void validate(Q request) {}

  public abstract Route route(Q request);

  /// Proposes the request, now or later, with `call` as the proposal's callback.
  protected void propose(Proposer proposer, UnaryCall<Q> call, AuthInfo principal) {
    throw new IllegalStateException(name() + " proposes nothing");
  }

  /// Responds to the call with the result of applying its entry. This method is not called if the
  /// proposal failed or the entry was refused.
  protected void onApplied(UnaryCall<Q> call, ApplyResult result) {
    throw new IllegalStateException(name() + " proposes nothing");
  }

  /// Reads this member's state and responds to the call, now or later. An operation with the route
  /// `COMPOSED` also implements this method, and makes its nested calls here.
  protected void read(UnaryCall<Q> call) {
    throw new IllegalStateException(name() + " does not read");
  }
}
