package dev.etcdj.client.kv;

import java.util.List;

/// Atomically runs `success` if every condition holds, and `failure` otherwise.
///
/// ```java
/// Compare absent = Compare.key(key, Compare.Relation.EQUAL, new Compare.Version(0));
/// var create = new TxnRequest(List.of(absent), List.of(PutRequest.of(key, value)), List.of());
/// ```
///
/// Source: etcdserverpb.TxnRequest.
public record TxnRequest(List<Compare> compares, List<Op> success, List<Op> failure) implements Op {
  /// Copies the lists.
  public TxnRequest {
    compares = List.copyOf(compares);
    success = List.copyOf(success);
    failure = List.copyOf(failure);
  }

  /// Whether both branches only read.
  public boolean readOnly() {
    return success.stream().allMatch(TxnRequest::readOnly)
        && failure.stream().allMatch(TxnRequest::readOnly);
  }

  private static boolean readOnly(Op op) {
    return switch (op) {
      case GetRequest ignored -> true;
      case TxnRequest txn -> txn.readOnly();
      case PutRequest ignored -> false;
      case DeleteRequest ignored -> false;
    };
  }
}
