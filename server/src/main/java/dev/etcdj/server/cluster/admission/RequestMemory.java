package dev.etcdj.server.cluster.admission;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/// The memory for requests, from their first byte to the end of their call.
///
/// What fits into the window that each request begins with arrives unasked: it is counted, and new
/// requests are refused at the limit. What lies beyond is let in only when there is room for all of
/// it, so that no two requests wait for each other's rest; connections take turns.
///
/// Thread-safe.
public final class RequestMemory {
  /// Requests up to this length are not counted: the number of calls bounds them.
  public static final int LIGHT_BYTES = 4 << 10;

  /// What a sender may send of each request unasked.
  public static final int WINDOW_BYTES = 64 << 10;

  /// The part of a request that its sender may send once there is room.
  public static final class Rest {
    private final Object connection;
    private final long bytes;
    private final Runnable admitted;

    // Guarded by the memory.
    private boolean held;

    /// @param admitted runs, on any thread, when the request had to wait and may go on
    public Rest(Object connection, long bytes, Runnable admitted) {
      this.connection = connection;
      this.bytes = bytes;
      this.admitted = admitted;
    }
  }

  private final long limit;
  private final AtomicLong begun = new AtomicLong();
  private final AtomicLong resets = new AtomicLong();

  @GuardedBy("this")
  private final Turns<Rest> waiting = new Turns<>();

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
  public boolean begin(long bytes) {
    return begun.addAndGet(bytes) <= 2 * limit;
  }

  /// What [#begin] counted is gone.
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
  public synchronized boolean admit(Rest rest) {
    if (waiting.size() == 0 && fits(rest)) {
      hold(rest);
      return true;
    }
    waiting.add(rest.connection, rest);
    return false;
  }

  /// The request is done, or given up while it waited.
  public void release(Rest rest) {
    synchronized (this) {
      if (rest.held) {
        rest.held = false;
        held -= rest.bytes;
      } else {
        waiting.remove(rest.connection, rest);
      }
    }
    for (Rest next = next(); next != null; next = next()) {
      next.admitted.run();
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
    return held == 0 || held + rest.bytes <= limit;
  }

  @GuardedBy("this")
  private void hold(Rest rest) {
    rest.held = true;
    held += rest.bytes;
  }

  /// Counts a stream that the port has reset because its request could not be read.
  public void countReset() {
    resets.incrementAndGet();
  }

  long resetTotal() {
    return resets.get();
  }

  /// Whether somebody waits for memory that another holds.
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
