package dev.etcdj.core.statemachine.auth;

import com.google.protobuf.ByteString;
import dev.etcdj.mvcc.txn.RangeQuery;
import dev.etcdj.mvcc.txn.Txn;
import dev.etcdj.mvcc.txn.TxnCompare;
import dev.etcdj.mvcc.txn.TxnOp;
import java.util.ArrayList;
import java.util.List;

/// What the operations on keys need (AUTH-70..72). Service and apply ask the same functions, so
/// that a request is judged alike when it comes in and when it is executed.
public final class Permissions {
  private Permissions() {}

  /// Of a read.
  public static Permission of(RangeQuery query) {
    return new Permission.Read(query.key(), query.rangeEnd());
  }

  /// Of a put: the keys of the lease that it names stand between the write and the read.
  public static Permission of(TxnOp.Put put) {
    if (put.lease() == 0 && !put.prevKv()) {
      return new Permission.Write(put.key(), ByteString.EMPTY);
    }
    List<Permission> parts = new ArrayList<>();
    addTo(parts, put);
    return new Permission.All(parts);
  }

  /// Of a deletion by itself.
  public static Permission of(TxnOp.DeleteRange delete) {
    Permission write = new Permission.Write(delete.key(), delete.rangeEnd());
    return delete.prevKv()
        ? new Permission.All(List.of(write, new Permission.Read(delete.key(), delete.rangeEnd())))
        : write;
  }

  /// Of a transaction: of all compares and of both branches, whichever runs.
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
          // Inside a transaction the read comes first.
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
