package dev.etcdj.core.consensus.raftnode;

import java.util.concurrent.atomic.AtomicLong;

/// Counts the bytes in a queue and limits them. Thread-safe.
public final class ByteCount {
  private final long limit;
  private final AtomicLong held = new AtomicLong();

  public ByteCount(long limit) {
    this.limit = limit;
  }

  /// Adds `bytes` if the total stays within the limit. If the count is 0, it accepts any size.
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
