package dev.etcdj.core.pipeline;

import dev.etcdj.core.consensus.propose.Proposal;
import dev.etcdj.core.statemachine.auth.AuthInfo;
import dev.etcdj.core.statemachine.state.ApplyResult;
import dev.etcdj.proto.status.EtcdException;
import org.jspecify.annotations.Nullable;

/// The permit of a unary call. After [#checkServing] and [#admitRequest], a write typically goes
/// through [#admitWrite], [#chargeQuotas], [#onResult] and [#admitResponse]. A small read of keys
/// goes through [#execute] and [#admitResponse], and a large read only through [#execute].
///
/// [#release] is called for every permit. If [#awaitsResult] is true, the permit also gets either
/// [#onResult] or [#onWithdrawn]. `onResult` can come after `release`, because Raft may commit an
/// entry after the client has left.
public interface UnaryPermit extends Permit {
  /// Works like [#checkServing], for a write that exceeds the storage quota. The policy first
  /// updates its view of the member's health, because this write may be the first to find that the
  /// store is full.
  void checkServingWhenFull();

  /// Charges the memory of the parsed request to this permit.
  ///
  /// @param dependsOnApply whether the call can finish only if this member keeps applying entries.
  ///     A member that has stalled may shed such a call
  /// @return false if the policy sheds the call. The policy then ends the call itself
  /// @throws EtcdException if there is no memory for the request
  boolean admitRequest(int requestBytes, boolean dependsOnApply);

  /// Admits a write, which then counts against the limit on writes in progress, and reserves memory
  /// for its response.
  ///
  /// @return false if the write has to wait. The policy later ends the call, or calls
  ///     [UnaryLifecycle#resume]. The pipeline then calls this method again, because the store may
  ///     have grown meanwhile, and the write may have to wait for another limit
  /// @throws EtcdException if the write is too large for this member
  boolean admitWrite();

  /// Charges the write to the quotas of the key prefixes that it changes. Called immediately before
  /// the write is proposed.
  ///
  /// @throws EtcdException if the write exceeds a quota, or deletes more keys than the free disk
  ///     space can record
  void chargeQuotas(AuthInfo principal);

  /// Runs `read` and responds to the call with the result. The policy chooses the thread, and one
  /// of the three methods of [StoreRead]. The server's `ReadScheduler` copies a few keys, usually
  /// on the event loop. It passes a larger read to a worker thread, which writes the response
  /// directly from the store, or in small batches if memory is short.
  void execute(StoreRead read);

  /// See [UnaryCall#responseMemory].
  ResponseMemory responseMemory();

  /// Acquires the memory for sending a response.
  ///
  /// @return false if the response has to wait. The policy then calls [UnaryLifecycle#resume]
  ///     or ends the call
  boolean admitResponse(int responseBytes);

  /// Whether the call's write counts against the limit on writes in progress, or waits to be
  /// admitted under that limit. If so, the permit needs the result of the proposal even if the
  /// client has left. Otherwise a client could exceed the limit by canceling its writes.
  boolean awaitsResult();

  /// Called when the call's proposal was applied or has failed.
  ///
  /// @param proposal null if [UnaryCall#trackProposal] has not been called yet, for example because
  ///     the proposal was refused immediately
  void onResult(ApplyResult result, @Nullable Proposal proposal);

  /// Called instead of [#onResult] if the call was closed before Raft accepted its proposal.
  void onWithdrawn();
}
