package dev.etcdj.client.concurrency;

import com.google.protobuf.ByteString;
import dev.etcdj.client.kv.Compare;
import dev.etcdj.client.transport.ResponseHeader;

/// Proof that a session holds a lock or leads an election.
///
/// ```java
/// kv.txn(new TxnRequest(List.of(lock.held()), List.of(PutRequest.of(key, value)), List.of()));
/// ```
///
/// @param key exists for as long as the ownership lasts; a dependent write compares its
///     `createRevision` in a transaction
/// @param createRevision the fencing token: each later owner has a greater one
/// @param header the header of the response that granted the ownership
public record Ownership(ByteString key, long createRevision, ResponseHeader header) {
  /// A condition that holds as long as this ownership lasts.
  public Compare held() {
    return Compare.key(key, Compare.Relation.EQUAL, new Compare.CreateRevision(createRevision));
  }
}
