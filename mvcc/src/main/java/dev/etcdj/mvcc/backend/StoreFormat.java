package dev.etcdj.mvcc.backend;

/// The formats of a store's file. A file keeps its format until a defragmentation writes it again,
/// in the newest one.
public enum StoreFormat {
  /// Values have no checksums.
  V1("1"),

  /// Each value is followed by a [RowChecksum].
  V2("2"),

  /// As format 2, with some large values in [Pieces].
  V2_1("2.1"),

  /// Bucket `key` holds [PackedRow]s. The name is not `3`, which one flipped bit turns into `1` or
  /// `2`.
  V3("3.0");

  private final String text;

  StoreFormat(String text) {
    this.text = text;
  }

  /// The name in the file.
  public String text() {
    return text;
  }
}
