package dev.etcdj.client.kv;

/// Reads a range of keys at one revision.
///
/// ```java
/// GetRequest page = GetRequest.of(KeyRange.prefix(copyFromUtf8("jobs/"))).withLimit(100);
/// ```
///
/// @param limit the maximum number of pairs to return; 0: no limit
/// @param revision revision to read at; 0: the newest
/// @param sort order of the pairs
/// @param content which parts of each pair to return
/// @param serializable whether the member may respond from its local store, which can be stale
/// @param bounds filters pairs by revision; it does not affect the count
/// Source: etcdserverpb.RangeRequest.
public record GetRequest(
    KeyRange range,
    long limit,
    long revision,
    Sort sort,
    Content content,
    boolean serializable,
    RevisionBounds bounds)
    implements Op {

  /// What to return of each pair.
  public enum Content {
    PAIRS,
    KEYS_ONLY,
    COUNT_ONLY
  }

  /// Direction of the order.
  public enum SortOrder {
    NONE,
    ASCEND,
    DESCEND
  }

  /// What to order by.
  public enum SortTarget {
    KEY,
    VERSION,
    CREATE,
    MOD,
    VALUE
  }

  /// The order of the pairs. NONE with KEY is the default order, ascending by key.
  public record Sort(SortOrder order, SortTarget target) {
    /// The default order, ascending by key.
    public static final Sort NATURAL = new Sort(SortOrder.NONE, SortTarget.KEY);
  }

  /// Inclusive bounds on the modification and creation revisions; 0 means no bound.
  public record RevisionBounds(long minMod, long maxMod, long minCreate, long maxCreate) {
    /// Matches every revision.
    public static final RevisionBounds NONE = new RevisionBounds(0, 0, 0, 0);
  }

  /// Returns a linearizable request for the current pairs in `range`.
  public static GetRequest of(KeyRange range) {
    return new GetRequest(range, 0, 0, Sort.NATURAL, Content.PAIRS, false, RevisionBounds.NONE);
  }

  /// Changes the limit.
  public GetRequest withLimit(long value) {
    return new GetRequest(range, value, revision, sort, content, serializable, bounds);
  }

  /// Changes the revision.
  public GetRequest withRevision(long value) {
    return new GetRequest(range, limit, value, sort, content, serializable, bounds);
  }

  /// Changes the order.
  public GetRequest withSort(SortOrder order, SortTarget target) {
    Sort value = new Sort(order, target);
    return new GetRequest(range, limit, revision, value, content, serializable, bounds);
  }

  /// Changes which parts of each pair are returned.
  public GetRequest withContent(Content value) {
    return new GetRequest(range, limit, revision, sort, value, serializable, bounds);
  }

  /// Changes whether the read is serializable, and so may be stale.
  public GetRequest withSerializable(boolean value) {
    return new GetRequest(range, limit, revision, sort, content, value, bounds);
  }

  /// Changes the bounds.
  public GetRequest withBounds(RevisionBounds value) {
    return new GetRequest(range, limit, revision, sort, content, serializable, value);
  }
}
