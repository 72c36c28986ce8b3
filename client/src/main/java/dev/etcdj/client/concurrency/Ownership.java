package dev.etcdj.client.concurrency;

import com.google.protobuf.ByteString;
import dev.etcdj.client.kv.Compare;
import dev.etcdj.client.transport.ResponseHeader;

/// Says that one has the lock, or leads.
///
/// ```java
/// kv.txn(new TxnRequest(List.of(lock.held()), List.of(PutRequest.of(key, value)), List.of()));
/// ```
///
/// @param key lasts as long as the ownership: a change that depends on it compares
///     `createRevision` in its transaction
/// @param createRevision the fencing token: each later owner has a greater one
/// @param header of the answer that granted it
public record Ownership(ByteString key, long createRevision, ResponseHeader header) {
  /// A condition that holds as long as this ownership lasts.
  public Compare held() {
    return Compare.key(key, Compare.Relation.EQUAL, new Compare.CreateRevision(createRevision));
  }
}
