package dev.etcdj.server.admission;

import java.util.Arrays;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/// Limits the calls that are open on all connections together. Each holds a few kilobytes of the
/// heap for as long as its client keeps it open.
///
/// A sixteenth of the slots is reserved for each [RequestClass], and all calls share the rest. A
/// call has no flow before its request has arrived, so a reserve is divided by connection: each
/// takes at most a sixteenth of what is still free. Any thread.
final class OpenCalls {
  private static final int RESERVED_PART = 16;

  private final int reservedPerClass;
  private final int sharedSlots;
  private final AtomicInteger shared = new AtomicInteger();
  private final AtomicInteger[] reserved = new AtomicInteger[RequestClass.values().length];

  OpenCalls(int max) {
    this.reservedPerClass = Math.max(1, max / RESERVED_PART);
    this.sharedSlots = Math.max(0, max - reservedPerClass * reserved.length);
    Arrays.setAll(reserved, _ -> new AtomicInteger());
  }

  /// Takes a slot.
  ///
  /// @return what [#release] needs; null when no slot is free
  @Nullable AtomicInteger tryAcquire(RequestClass requestClass, ConnectionCalls connection) {
    if (increment(shared, sharedSlots)) {
      return shared;
    }
    AtomicInteger own = reserved[requestClass.ordinal()];
    int held = connection.reservedSlots[requestClass.ordinal()];
    if (!increment(own, reservedPerClass - held * RESERVED_PART)) {
      return null;
    }
    connection.reservedSlots[requestClass.ordinal()]++;
    return own;
  }

  void release(AtomicInteger slot, RequestClass requestClass, ConnectionCalls connection) {
    slot.decrementAndGet();
    if (!slot.equals(shared)) {
      connection.reservedSlots[requestClass.ordinal()]--;
    }
  }

  private static boolean increment(AtomicInteger count, int max) {
    if (count.incrementAndGet() <= max) {
      return true;
    }
    count.decrementAndGet();
    return false;
  }
}
