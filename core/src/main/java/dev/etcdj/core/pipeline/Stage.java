package dev.etcdj.core.pipeline;

/// The stages of a unary call, in the order in which they run. A call enters each stage at most
/// once, skips the stages that it does not need, and can end in any stage.
public enum Stage {
  /// The call has a permit, and its request has not arrived yet.
  RECEIVE,
  /// The request is checked against the storage quota and the rules of its RPC.
  VALIDATE,
  /// A linearizable read waits until this member has applied every entry that was committed before
  /// the read arrived. A serializable read of keys also waits here while a snapshot is being
  /// installed.
  READ_INDEX,
  /// The caller is identified. The call waits here if this member has not yet applied the entry
  /// that created the caller's token.
  AUTHENTICATE,
  /// The caller's permissions are checked.
  AUTHORIZE,
  /// A write asks its [UnaryPermit] whether it may be proposed. It waits here while too many writes
  /// are in progress, or while there is no memory for its response.
  ADMIT_WRITE,
  /// The operation either reads this member's state, or proposes an entry and waits for the result.
  EXECUTE,
  /// The response has been built and is sent. The call waits here if there is no memory for sending
  /// the response.
  RESPOND
}
