package dev.etcdj.core.pipeline;

/// The stages of a unary call, in their order. A call skips those that it does not need, enters
/// each at most once, and can end in any of them.
public enum Stage {
  /// The call has a permit, and its request has not arrived yet.
  RECEIVE,
  /// The request is checked against the storage quota and the rules of its RPC.
  VALIDATE,
  /// A linearizable read waits until this member has applied everything that was committed before
  /// the read arrived.
  READ_INDEX,
  /// The caller's token is looked up. The call waits here if the entry that created the token is
  /// not applied yet.
  AUTHENTICATE,
  /// The caller's permissions are checked.
  AUTHORIZE,
  /// A write acquires capacity from its permit, and waits here if there is none.
  ADMIT_WRITE,
  /// The operation proposes its entry and waits for the result, or reads.
  EXECUTE,
  /// The response is built, and waits here if there is no memory for sending it.
  RESPOND
}
