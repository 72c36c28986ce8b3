package dev.etcdj.mvcc;

/// The heap that one read may still take, for all its ranges together. The item that exceeds the
/// budget is still taken, so one value of any size can be read. One thread at a time.
final class ReadBudget {
  /// The header of an array and its slot in a list.
  static final int ARRAY_BYTES = 24;

  private long bytesLeft;

  ReadBudget(long bytes) {
    this.bytesLeft = bytes;
  }

  boolean isUsedUp() {
    return bytesLeft < 0;
  }

  /// @throws ReadTooLargeException if the budget was used up before
  void take(long bytes) {
    if (isUsedUp()) {
      throw new ReadTooLargeException();
    }
    bytesLeft -= bytes;
  }

  void giveBack(long bytes) {
    bytesLeft += bytes;
  }
}
