package dev.etcdj.core.consensus.raftnode;

import java.util.concurrent.atomic.AtomicLong;

/// Bytes that are held at the moment, up to a limit. Thread-safe.
public final class ByteCount {
  private final long limit;
  private final AtomicLong held = new AtomicLong();

  public ByteCount(long limit) {
    this.limit = limit;
  }

  /// Counts `bytes` if there is room for them; one that is alone always has it.
  public boolean take(long bytes) {
    long now = held.addAndGet(bytes);
    if (now <= limit || now == bytes) {
      return true;
    }
    held.addAndGet(-bytes);
    return false;
  }

  public void giveBack(long bytes) {
    held.addAndGet(-bytes);
  }

  public long held() {
    return held.get();
  }
}
