package dev.etcdj.server.admission;

import java.util.Arrays;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/// Limits the calls that are open on all connections together. Each holds a few kilobytes of the
/// heap for as long as its client keeps it open.
///
/// A sixteenth of the slots is reserved for each [RequestClass], and half of that for light
/// clients. New connections leave a quarter of it to known ones. All calls share the rest. Any
/// thread.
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
  /// @return the counter to decrement when the call ends; null when no slot is free
  @Nullable AtomicInteger tryAcquire(RequestClass requestClass, ConnectionCalls connection) {
    if (increment(shared, sharedSlots)) {
      return shared;
    }
    AtomicInteger own = reserved[requestClass.ordinal()];
    int quarters = !connection.isLightClient() ? 2 : connection.isNew() ? 3 : 4;
    return increment(own, Math.ceilDiv(reservedPerClass * quarters, 4)) ? own : null;
  }

  private static boolean increment(AtomicInteger count, int max) {
    if (count.incrementAndGet() <= max) {
      return true;
    }
    count.decrementAndGet();
    return false;
  }
}
