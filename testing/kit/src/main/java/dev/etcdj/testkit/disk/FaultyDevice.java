package dev.etcdj.testkit.disk;

import java.io.IOException;

/// The disk below a store in memory, which fills up and fails on request. It is not thread-safe.
///
/// It has the methods of `MemoryBackend.Device`, which a subclass declares, as for [FaultyDisk].
public abstract class FaultyDevice {
  /// How a commit fails.
  public enum Fault {
    NONE,
    /// The disk is full, even for a commit that only deletes. The commit may be tried again.
    NO_SPACE,
    /// An I/O error occurs, and the commit is lost.
    ERROR_BEFORE_WRITE,
    /// An I/O error occurs although the commit has reached the disk.
    ERROR_AFTER_WRITE
  }

  private long capacityBytes = Long.MAX_VALUE;
  private Fault next = Fault.NONE;

  /// Commits that grow the store beyond `bytes` find the disk full.
  public void limitTo(long bytes) {
    capacityBytes = bytes;
  }

  public void failNextCommit(Fault fault) {
    next = fault;
  }

  public long capacityBytes() {
    return capacityBytes;
  }

  public boolean commit(Runnable write) throws IOException {
    Fault fault = next;
    next = Fault.NONE;
    if (fault == Fault.NONE || fault == Fault.ERROR_AFTER_WRITE) {
      write.run();
    }
    return switch (fault) {
      case NONE -> true;
      case NO_SPACE -> false;
      case ERROR_BEFORE_WRITE, ERROR_AFTER_WRITE -> throw new IOException("Input/output error");
    };
  }
}
