package dev.etcdj.etcdutl.undo;

import com.google.protobuf.ByteString;

/// Is told of each key that an undo plans or writes.
@FunctionalInterface
public interface UndoListener {
  /// What became of a key.
  enum Outcome {
    /// It is in the plan, or has been written.
    ACCEPTED,
    /// It has the wanted state already, or does not match the filter.
    IGNORED,
    /// The operator has not asked for this kind of change.
    NOT_ASKED,
    /// The wanted state has a lease that has ended.
    LEASE_ENDED,
    /// The write would change the key's lease, and the operator has not asked for that.
    LEASED,
    /// Another client has written the key since the plan was made.
    CONFLICT,
    /// The key is absent, but it may have been written and deleted again.
    UNKNOWN,
    /// The guarded write exceeds the cluster's limit for a request.
    TOO_LARGE
  }

  void on(Outcome outcome, KeyChange change);

  /// The result of the plan lacks this many later puts of a key.
  default void drops(ByteString key, long writes) {}

  /// The plan leaves a key out, because it was deleted after the mistake.
  default void deletedLater(ByteString key) {}

  /// A key was deleted again with another value, and the plan has that later value.
  ///
  /// @param firstRevision of the first delete
  default void deletedAgain(ByteString key, long firstRevision) {}
}
