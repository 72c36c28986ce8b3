package dev.etcdj.core.pipeline;

import dev.etcdj.core.consensus.propose.Proposal;
import dev.etcdj.core.statemachine.auth.AuthInfo;
import dev.etcdj.core.statemachine.state.ApplyResult;
import dev.etcdj.proto.status.EtcdException;
import org.jspecify.annotations.Nullable;

/// The permit of a unary call. The [Pipeline] calls the methods in the order of their declaration.
///
/// Every permit ends with [#release]. A permit that has admitted a write also gets one of
/// [#onResult] and [#onWithdrawn], because an entry can outlive its call.
public interface UnaryPermit extends Permit {
  /// Works like [#checkServing], for a write that found the store full. The policy may not know yet
  /// that the store is full, because this write can be the first to detect it.
  void checkServingWhenFull();

  /// Accounts for the parsed request.
  ///
  /// @param needsLog whether the call cannot finish until this member applies more entries
  /// @return false if the policy sheds the call, which it then ends itself
  /// @throws EtcdException if there is no memory for the request
  boolean admitRequest(int requestBytes, boolean needsLog);

  /// Acquires the capacity for a write and for its response.
  ///
  /// @return false if the write has to wait. The policy then calls [UnaryLifecycle#resume] or
  ///     ends the call
  /// @throws EtcdException if the write is too large for this member
  boolean admitWrite();

  /// Charges the write to its quotas, immediately before it is proposed.
  ///
  /// @throws EtcdException if the write exceeds a quota
  void chargeQuotas(AuthInfo principal);

  /// Runs `read` on a thread that the policy chooses, and responds to the call with its result.
  void execute(StoreRead read);

  /// Acquires the memory for sending a response.
  ///
  /// @return false if the response has to wait. The policy then calls [UnaryLifecycle#resume]
  ///     or ends the call
  boolean admitResponse(int responseBytes);

  /// Whether the permit holds capacity for an entry, and so needs its result even if the client has
  /// left. Otherwise a client could exceed the bound on writes by canceling them.
  boolean awaitsResult();

  /// Called when the call's proposal was applied or has failed.
  ///
  /// @param proposal null if the call has not recorded its proposal, as when it is refused at once
  void onResult(ApplyResult result, @Nullable Proposal proposal);

  /// Called if the call has ended before Raft received its entry.
  void onWithdrawn();
}
