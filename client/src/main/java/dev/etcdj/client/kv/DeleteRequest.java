package dev.etcdj.client.kv;

/// Deletes a range of keys.
///
/// ```java
/// DeleteRequest delete = DeleteRequest.of(KeyRange.prefix(copyFromUtf8("jobs/")));
/// ```
///
/// @param prevKv whether to return the deleted pairs
/// Source: etcdserverpb.DeleteRangeRequest.
public record DeleteRequest(KeyRange range, boolean prevKv) implements Op {
  /// Returns a request that reports only the number of deleted keys.
  public static DeleteRequest of(KeyRange range) {
    return new DeleteRequest(range, false);
  }
}
