package dev.etcdj.server.admission;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.etcdj.server.transport.call.RequestBudget;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/// The memory for requests, from their first byte to the end of their call.
///
/// What fits into the window that each request begins with arrives unasked: it is counted, and new
/// requests are refused at the limit. What lies beyond is let in only when there is room for all of
/// it, so that no two requests wait for each other's rest; connections take turns.
///
/// Thread-safe.
public final class RequestMemory implements RequestBudget {
  private final long limit;
  private final AtomicLong begun = new AtomicLong();
  private final AtomicLong resets = new AtomicLong();

  @GuardedBy("this")
  private final Turns<Rest> waiting = new Turns<>();

  @GuardedBy("this")
  private final Set<Rest> holders = new HashSet<>();

  @GuardedBy("this")
  private long held;

  /// @param limit of what arrives unasked, and again of what is let in
  public RequestMemory(long limit) {
    this.limit = limit;
  }

  /// Counts what arrives unasked.
  ///
  /// @return whether there was room: the sender must be stopped when there was not even twice the
  ///     limit
  @Override
  public boolean begin(long bytes) {
    return begun.addAndGet(bytes) <= 2 * limit;
  }

  /// What [#begin] counted is gone.
  @Override
  public void end(long bytes) {
    begun.addAndGet(-bytes);
  }

  /// Whether a request that has come in whole is to be refused. A light one never is, and neither
  /// is one that was let in.
  boolean refuses(int bytes) {
    return bytes > LIGHT_BYTES && bytes <= WINDOW_BYTES && isFull();
  }

  private boolean isFull() {
    return begun.get() > limit;
  }

  /// Lets the rest of a request in.
  ///
  /// @return false when it has to wait; then it is told
  @Override
  public synchronized boolean admit(Rest rest) {
    if (waiting.size() == 0 && fits(rest)) {
      hold(rest);
      return true;
    }
    waiting.add(rest.connection(), rest);
    return false;
  }

  /// The request is done, or given up while it waited.
  @Override
  public void release(Rest rest) {
    synchronized (this) {
      if (holders.remove(rest)) {
        held -= rest.bytes();
      } else {
        waiting.remove(rest.connection(), rest);
      }
    }
    for (Rest next = next(); next != null; next = next()) {
      next.resume();
    }
  }

  private synchronized @Nullable Rest next() {
    Rest next = waiting.peek();
    if (next == null || !fits(next)) {
      return null;
    }
    var _ = waiting.poll();
    hold(next);
    return next;
  }

  /// One always fits, however large.
  @GuardedBy("this")
  private boolean fits(Rest rest) {
    return held == 0 || held + rest.bytes() <= limit;
  }

  @GuardedBy("this")
  private void hold(Rest rest) {
    holders.add(rest);
    held += rest.bytes();
  }

  /// Counts a stream that the port has reset because its request could not be read.
  @Override
  public void countReset() {
    resets.incrementAndGet();
  }

  long resetTotal() {
    return resets.get();
  }

  /// Whether somebody waits for memory that another holds.
  @Override
  public boolean isWanted() {
    if (isFull()) {
      return true;
    }
    synchronized (this) {
      return waiting.size() > 0;
    }
  }

  /// Bytes beyond the first window that are let in.
  public synchronized long admittedBytes() {
    return held;
  }

  /// All bytes that are counted.
  public long bytes() {
    return begun.get() + admittedBytes();
  }
}
