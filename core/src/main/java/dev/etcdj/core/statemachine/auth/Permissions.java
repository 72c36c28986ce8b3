package dev.etcdj.core.statemachine.auth;

import com.google.protobuf.ByteString;
import dev.etcdj.mvcc.txn.RangeQuery;
import dev.etcdj.mvcc.txn.Txn;
import dev.etcdj.mvcc.txn.TxnCompare;
import dev.etcdj.mvcc.txn.TxnOp;
import java.util.ArrayList;
import java.util.List;

/// Computes the permission that each key-value operation needs (AUTH-70..72). The gRPC services and
/// the apply loop both use these methods, so a request gets the same check when it arrives and when
/// its log entry is applied.
public final class Permissions {
  private Permissions() {}

  /// Returns the permission that a range request needs.
  public static Permission of(RangeQuery query) {
    return new Permission.Read(query.key(), query.rangeEnd());
  }

  /// Returns the permission that a put needs. The checks are, in order: write access to the key,
  /// write access to all keys of the lease if the put names a lease, and read access to the key if
  /// `prev_kv` is set.
  public static Permission of(TxnOp.Put put) {
    if (put.lease() == 0 && !put.prevKv()) {
      return new Permission.Write(put.key(), ByteString.EMPTY);
    }
    List<Permission> parts = new ArrayList<>();
    addTo(parts, put);
    return new Permission.All(parts);
  }

  /// Returns the permission that a delete outside a transaction needs: write access to the range,
  /// and then read access if `prev_kv` is set.
  public static Permission of(TxnOp.DeleteRange delete) {
    Permission write = new Permission.Write(delete.key(), delete.rangeEnd());
    return delete.prevKv()
        ? new Permission.All(List.of(write, new Permission.Read(delete.key(), delete.rangeEnd())))
        : write;
  }

  /// Returns the permission that a transaction needs. The permission covers all compares and both
  /// branches, although only one branch runs.
  public static Permission of(Txn txn) {
    List<Permission> parts = new ArrayList<>();
    addTo(parts, txn);
    return new Permission.All(parts);
  }

  private static void addTo(List<Permission> parts, Txn txn) {
    for (TxnCompare compare : txn.compare()) {
      parts.add(new Permission.Read(compare.key(), compare.rangeEnd()));
    }
    addTo(parts, txn.success());
    addTo(parts, txn.failure());
  }

  private static void addTo(List<Permission> parts, List<TxnOp> ops) {
    for (TxnOp op : ops) {
      switch (op) {
        case TxnOp.Range range -> parts.add(of(range.query()));
        case TxnOp.Put put -> addTo(parts, put);
        case TxnOp.DeleteRange delete -> {
          // As in etcd, a delete inside a transaction checks the read permission before the write
          // permission (AUTH-72).
          if (delete.prevKv()) {
            parts.add(new Permission.Read(delete.key(), delete.rangeEnd()));
          }
          parts.add(new Permission.Write(delete.key(), delete.rangeEnd()));
        }
        case TxnOp.Nested nested -> addTo(parts, nested.txn());
      }
    }
  }

  private static void addTo(List<Permission> parts, TxnOp.Put put) {
    parts.add(new Permission.Write(put.key(), ByteString.EMPTY));
    if (put.lease() != 0) {
      parts.add(new Permission.WriteLease(put.lease()));
    }
    if (put.prevKv()) {
      parts.add(new Permission.Read(put.key(), ByteString.EMPTY));
    }
  }
}
