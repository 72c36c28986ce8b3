package dev.etcdj.mvcc.bbolt;

/// Counts the pages that rows fill when etcd appends them to a bucket, or defragments it. One
/// thread adds rows, and any thread reads the totals.
///
/// Source: `splitIndex` in bbolt's node.go, with etcd's fill of 90%.
public final class BboltPages {
  private static final int FILLED_BYTES = BboltFormat.PAGE_BYTES * 9 / 10;
  private static final int MIN_ROWS_PER_LEAF = 2;

  /// A leaf's element and first key in its branch page, with that page's unused tenth.
  private static final int BRANCH_BYTES = 40;

  private long fullLeavesBytes;
  private long leafBytes = BboltFormat.HEADER_BYTES;
  private int leafRows;

  // Read by metrics and status calls.
  private volatile long rowBytes;
  private volatile long pageBytes;

  /// What a row takes in a leaf.
  public static long rowBytes(int keyLength, int valueLength) {
    return (long) BboltFormat.ELEMENT_BYTES + keyLength + valueLength;
  }

  /// Appends a row.
  @SuppressWarnings("NonAtomicVolatileUpdate") // There is one writer.
  public void add(int keyLength, int valueLength) {
    long row = rowBytes(keyLength, valueLength);
    if (leafRows >= MIN_ROWS_PER_LEAF && leafBytes + row > FILLED_BYTES) {
      fullLeavesBytes = pageBytes;
      leafBytes = BboltFormat.HEADER_BYTES;
      leafRows = 0;
    }
    leafBytes += row;
    leafRows++;
    rowBytes += row;
    long pages = Math.ceilDiv(leafBytes, BboltFormat.PAGE_BYTES);
    pageBytes = fullLeavesBytes + pages * BboltFormat.PAGE_BYTES + BRANCH_BYTES;
  }

  /// The sum of [#rowBytes(int, int)] of all rows.
  public long rowBytes() {
    return rowBytes;
  }

  /// The size of their pages.
  public long pageBytes() {
    return pageBytes;
  }
}
