package dev.etcdj.core.consensus.raftnode;

import java.util.concurrent.atomic.AtomicLong;

/// Counts the total size of the items in a queue, and enforces a limit on that size. Thread-safe.
public final class ByteCount {
  private final long limit;
  private final AtomicLong held = new AtomicLong();

  public ByteCount(long limit) {
    this.limit = limit;
  }

  /// Adds `bytes` to the total and returns true, unless the total would exceed the limit. If the
  /// total is 0, any size is accepted, so that an item larger than the limit can still be queued.
  public boolean tryAcquire(long bytes) {
    long total = held.addAndGet(bytes);
    if (total <= limit || total == bytes) {
      return true;
    }
    held.addAndGet(-bytes);
    return false;
  }

  public void release(long bytes) {
    held.addAndGet(-bytes);
  }

  public long held() {
    return held.get();
  }
}
