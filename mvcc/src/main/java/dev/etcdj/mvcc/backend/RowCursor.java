package dev.etcdj.mvcc.backend;

import org.jspecify.annotations.Nullable;

/// A position in an ordered run of pairs. One thread.
interface RowCursor {
  /// The key stood on, or null at the end. Stays valid after [#next].
  byte @Nullable [] key();

  /// The value there; null is a tombstone. Undefined at the end.
  byte @Nullable [] value();

  /// Shows the pair at `key`, where this stands, unless it is a tombstone.
  ///
  /// @return whether to go on
  default boolean lend(byte[] key, ReadView.LentVisitor to) {
    byte[] value = value();
    return value == null || to.visit(key, value, value.length);
  }

  /// The same for [ReadView#scanHeads].
  default boolean lendHead(byte[] key, ReadView.HeadVisitor to) {
    return lend(key, (_, value, length) -> to.visit(key, RowHead.ofWhole(value, length)));
  }

  /// The same for [ReadView#scanPacked].
  default boolean lendPacked(byte[] key, ReadView.LentVisitor to) {
    return lend(
        key, (_, value, length) -> to.visit(key, PackedRow.plain(value, length), length + 1));
  }

  /// Moves on by one; illegal at the end.
  void next();

  /// Gives up what the position holds on to.
  default void close() {}
}
