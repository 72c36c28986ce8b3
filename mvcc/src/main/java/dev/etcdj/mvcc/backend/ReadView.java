package dev.etcdj.mvcc.backend;

import java.util.List;
import org.jspecify.annotations.Nullable;

/// A consistent picture of the store. One thread at a time.
public interface ReadView extends AutoCloseable {
  /// Value of `key`, or null. The array belongs to the store: read only.
  byte @Nullable [] get(Bucket bucket, byte[] key);

  /// Appends the value of `key` to `into`, unread: it is readable from there until this view is
  /// closed.
  ///
  /// @return whether there is such a key
  boolean pin(Bucket bucket, byte[] key, PinnedValues into);

  /// Visits pairs with `from` ≤ key < `to` (`to` null: to the end) in key order until the visitor
  /// returns false. The arrays belong to the store: read only, but they stay valid.
  void scan(Bucket bucket, byte[] from, byte @Nullable [] to, Visitor visitor);

  /// The same without an array for each value, for a walk over a whole store: its garbage would
  /// make the collector pause everybody.
  default void scanLent(Bucket bucket, byte[] from, byte @Nullable [] to, LentVisitor visitor) {
    scan(bucket, from, to, (key, value) -> visitor.visit(key, value, value.length));
  }

  /// As [#scanLent] over [Bucket#KEY], for a visitor that needs no client's value. Format 3 does
  /// not read those from the disk then.
  default void scanHeads(byte[] from, byte @Nullable [] to, HeadVisitor visitor) {
    scanLent(
        Bucket.KEY, from, to, (key, value, n) -> visitor.visit(key, RowHead.ofWhole(value, n)));
  }

  /// As [#scanLent] over [Bucket#KEY], but shows each row as it is stored, still compressed. A
  /// [RowUnpacker] with the [#dictionaries] gives its value.
  default void scanPacked(byte[] from, byte @Nullable [] to, LentVisitor visitor) {
    scanLent(
        Bucket.KEY,
        from,
        to,
        (key, value, n) -> visitor.visit(key, PackedRow.plain(value, n), n + 1));
  }

  /// The dictionaries that the rows of [#scanPacked] need. Read only.
  default List<byte[]> dictionaries() {
    return List.of();
  }

  /// Receives the head of one row; returns whether to go on.
  @FunctionalInterface
  interface HeadVisitor {
    boolean visit(byte[] key, RowHead head);
  }

  /// Receives one pair; returns whether to go on.
  @FunctionalInterface
  interface LentVisitor {
    /// @param value begins with the `length` bytes of the value until this call returns
    boolean visit(byte[] key, byte[] value, int length);
  }

  /// Receives one pair; returns whether to go on.
  @FunctionalInterface
  interface Visitor {
    boolean visit(byte[] key, byte[] value);
  }

  @Override
  void close();
}
