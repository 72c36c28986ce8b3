package dev.etcdj.server.admission;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.etcdj.core.refusal.RefusalReason;
import dev.etcdj.server.admission.memory.MemoryPool;
import dev.etcdj.server.admission.memory.MemoryPool.Use;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.SequencedSet;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// The calls that hold or wait for memory of one [Use] of the pool.
///
/// The use may take half of what the others leave, and always one reservation of any size. A call
/// that finds no room waits in a [FairQueue]. A connection gets no turn while it holds more than is
/// left, so a client that does not read delays only itself.
///
/// Thread-safe.
public final class MemoryQueue {
  /// The outcome of [Reservation#resizeBuilt].
  public enum Outcome {
    RESERVED,
    /// The waiter is called when there is room.
    WAITING,
    /// The responses that already wait take too much of the heap for another one.
    OVERFLOW
  }

  /// Netty keeps the direct memory that it has used once, so a large pool is not filled with lists.
  private static final long MAX_WHOLE_LIST_BYTES = 400L << 20;

  private final MemoryPool pool;
  private final Use use;
  private final LongSupplier nanoClock;

  @GuardedBy("this")
  private final FairQueue<Reservation> waiting = new FairQueue<>();

  /// Reservations that have had their turn and wait for room, ahead of `waiting`.
  @GuardedBy("this")
  private final SequencedSet<Reservation> due = new LinkedHashSet<>();

  /// Reservations that wait with a time limit, and when it ends.
  @GuardedBy("this")
  private final Map<Reservation, Long> waitDeadlines = new LinkedHashMap<>();

  @GuardedBy("this")
  private final Map<Object, Long> bytesByConnection = new HashMap<>();

  /// The size of responses that are built and wait in the heap.
  @GuardedBy("this")
  private long builtBytes;

  public MemoryQueue(MemoryPool pool, Use use, LongSupplier nanoClock) {
    this.pool = pool;
    this.use = use;
    this.nanoClock = nanoClock;
  }

  /// A queue with the same turns for `count` things that are not bytes.
  public static MemoryQueue ofSlots(int count) {
    return new MemoryQueue(new MemoryPool(2L * count, 2L * count), Use.LARGE_READS, () -> 0);
  }

  private long limit() {
    return pool.availableBytes(use) / 2;
  }

  /// An empty reservation for one call.
  ///
  /// @param flow is asked only if the call has to wait
  public Reservation newReservation(Object connection, Supplier<Flow> flow, Waiter waiter) {
    return new Reservation(connection, flow, waiter);
  }

  /// The memory of one call. The lock of the [MemoryQueue] guards its fields.
  public final class Reservation {
    private final Object connection;
    private final Waiter waiter;
    private long bytes;
    private long wantedBytes;
    private boolean built;

    private final Supplier<Flow> flow;

    /// From its first wait until it is released.
    private FairQueue<Reservation>.@Nullable Entry entry;

    private Reservation(Object connection, Supplier<Flow> flow, Waiter waiter) {
      this.connection = connection;
      this.flow = flow;
      this.waiter = waiter;
    }

    /// Reserves memory that the call can do without, and so only while memory is plentiful.
    public boolean reserveIfPlentiful(long wanted) {
      synchronized (MemoryQueue.this) {
        boolean plentiful =
            due.isEmpty()
                && pool.isPlentiful(use, wanted - bytes)
                && (use != Use.LARGE_READS || usedBytes() + wanted <= MAX_WHOLE_LIST_BYTES);
        if (plentiful) {
          hold(this, wanted);
        }
        return plentiful;
      }
    }

    public boolean reserve(long wanted) {
      return reserve(wanted, 0);
    }

    /// Sets the size of the reservation. One that cannot grow loses what it holds, and waits ahead
    /// of new calls.
    ///
    /// @param maxWaitNanos after which the call times out; 0 for no limit
    /// @return false if the call has to wait for its waiter to be called
    public boolean reserve(long wanted, long maxWaitNanos) {
      return reserve(wanted, maxWaitNanos, false) == Outcome.RESERVED;
    }

    /// As [#reserve], for a response that cannot be built again and stays in the heap meanwhile.
    /// The caller counts that heap in its [Account].
    public Outcome resizeBuilt(long wanted) {
      return reserve(wanted, 0, true);
    }

    private Outcome reserve(long wanted, long maxWaitNanos, boolean isBuilt) {
      Outcome outcome = Outcome.WAITING;
      synchronized (MemoryQueue.this) {
        wantedBytes = wanted;
        boolean hadTurn = bytes > 0 || isBuilt;
        // While nothing is due, all that wait belong to connections that get no turn.
        boolean hasTurn = hadTurn || (due.isEmpty() && mayHaveTurn(connection));
        if (wanted <= bytes || (hasTurn && fits(this))) {
          outcome = Outcome.RESERVED;
        } else if (isBuilt && builtBytes > 0 && wanted > pool.freeBytes(Use.CALLS)) {
          outcome = Outcome.OVERFLOW;
        } else if (hadTurn) {
          built = isBuilt;
          builtBytes += built ? wanted : 0;
          due.addFirst(this);
        } else {
          enqueue(maxWaitNanos);
        }
        hold(this, outcome == Outcome.RESERVED ? wanted : 0);
      }
      grant();
      return outcome;
    }

    @GuardedBy("MemoryQueue.this")
    private void enqueue(long maxWaitNanos) {
      if (entry == null) {
        entry = waiting.open(flow.get(), "", connection, this);
      }
      entry.enqueue(1);
      if (maxWaitNanos > 0) {
        waitDeadlines.put(this, nanoClock.getAsLong() + maxWaitNanos);
      }
    }

    /// Gives the memory back, or stops waiting for it.
    public void release() {
      synchronized (MemoryQueue.this) {
        stopWaiting(this);
        hold(this, 0);
        if (entry != null) {
          entry.close();
          entry = null;
        }
      }
      grant();
    }
  }

  /// Refuses the newest call of the longest queue if more than `maxWaiting` wait for their turn.
  ///
  /// @return whether it has refused one
  public boolean shed(int maxWaiting, RefusalReason reason) {
    Reservation refused;
    synchronized (this) {
      if (waiting.queued() == 0 || waiting() <= maxWaiting) {
        return false;
      }
      refused = waiting.lastOfLongest().item();
      stopWaiting(refused);
    }
    refused.waiter.failed(reason.exception());
    return true;
  }

  private void grant() {
    for (Reservation next = nextGranted(); next != null; next = nextGranted()) {
      next.waiter.granted();
    }
  }

  private synchronized @Nullable Reservation nextGranted() {
    if (due.isEmpty()) {
      var next = waiting.peek(each -> mayHaveTurn(each.connection));
      if (next == null) {
        return null;
      }
      next.dequeue();
      due.add(next.item());
    }
    Reservation first = due.getFirst();
    if (!fits(first)) {
      return null;
    }
    stopWaiting(first);
    hold(first, first.wantedBytes);
    return first;
  }

  @GuardedBy("this")
  private void stopWaiting(Reservation reservation) {
    if (reservation.entry != null) {
      reservation.entry.dequeue();
    }
    due.remove(reservation);
    waitDeadlines.remove(reservation);
    if (reservation.built) {
      reservation.built = false;
      builtBytes -= reservation.wantedBytes;
    }
  }

  private synchronized boolean mayHaveTurn(Object connection) {
    return bytesOf(connection) <= Math.max(0, limit() - pool.heldBytes(use));
  }

  @GuardedBy("this")
  private long bytesOf(Object connection) {
    return bytesByConnection.getOrDefault(connection, 0L);
  }

  @GuardedBy("this")
  private boolean fits(Reservation reservation) {
    return fits(pool.heldBytes(use) - reservation.bytes, reservation.wantedBytes);
  }

  private boolean fits(long othersBytes, long bytes) {
    return othersBytes == 0 || othersBytes + bytes <= limit();
  }

  @GuardedBy("this")
  private void hold(Reservation reservation, long bytes) {
    long more = bytes - reservation.bytes;
    if (more != 0) {
      reservation.bytes = bytes;
      pool.add(use, more);
      if (reservation.entry != null) {
        reservation.entry.hold(bytes);
      }
      bytesByConnection.merge(reservation.connection, more, Long::sum);
      bytesByConnection.remove(reservation.connection, 0L);
    }
  }

  /// Ends calls that have waited too long, and grants the memory that other uses have given back.
  void sweep() {
    List<Reservation> expired;
    synchronized (this) {
      long now = nanoClock.getAsLong();
      expired =
          waitDeadlines.entrySet().stream()
              .filter(deadline -> now - deadline.getValue() > 0)
              .map(Map.Entry::getKey)
              .toList();
      expired.forEach(this::stopWaiting);
    }
    expired.forEach(each -> each.waiter.failed(RefusalReason.RESPONSE_MEMORY.timeout()));
    grant();
  }

  /// The number of calls that wait.
  public synchronized int waiting() {
    return (int) waiting.queued() + due.size();
  }

  /// The bytes that are reserved, or built and waiting.
  public synchronized long usedBytes() {
    return pool.heldBytes(use) + builtBytes;
  }
}
