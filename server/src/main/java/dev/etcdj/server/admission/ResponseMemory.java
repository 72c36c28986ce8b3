package dev.etcdj.server.admission;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.SequencedSet;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// A share of memory for large responses, from before they are built until their last byte is sent.
///
/// A call that finds no room waits; flows take turns. A connection that holds more than an
/// eighth of the share gets no further turn, so a client that does not read delays only itself. If
/// several such clients fill the share while others wait, they lose their connections.
///
/// Invariant: the reserved bytes are within the limit, or they belong to a single reservation.
///
/// Thread-safe.
public final class ResponseMemory {
  /// A client has this long to read a response, and a second more for every 10 MB.
  public static final long READ_TIME_NANOS = 5_000_000_000L;

  private static final long READ_NANOS_PER_BYTE = 100;
  private static final int CONNECTION_PART = 8;

  /// The outcome of [Reservation#resizeBuilt].
  public enum Outcome {
    RESERVED,
    /// The waiter is called when there is room.
    WAITING,
    /// The responses that already wait take too much of the heap for another one.
    OVERFLOW
  }

  private final long limit;
  private final LongSupplier nanoClock;

  @GuardedBy("this")
  private final FairQueue<Reservation> waiting = new FairQueue<>();

  /// Reservations that have had their turn and wait for room, ahead of `waiting`.
  @GuardedBy("this")
  private final SequencedSet<Reservation> due = new LinkedHashSet<>();

  /// Reservations that wait with a time limit, and when it ends.
  @GuardedBy("this")
  private final Map<Reservation, Long> waitDeadlines = new LinkedHashMap<>();

  /// Reservations whose response is being sent, with the time by which the client should have it.
  @GuardedBy("this")
  private final Map<Reservation, Long> readDeadlines = new LinkedHashMap<>();

  @GuardedBy("this")
  private final Map<Object, Long> bytesByConnection = new HashMap<>();

  @GuardedBy("this")
  private long reservedBytes;

  /// The size of responses that are built and wait in the heap.
  @GuardedBy("this")
  private long builtBytes;

  public ResponseMemory(long limit, LongSupplier nanoClock) {
    this.limit = limit;
    this.nanoClock = nanoClock;
  }

  public long limit() {
    return limit;
  }

  /// An empty reservation for one call.
  ///
  /// @param disconnect closes the connection, from any thread
  /// @param flow is asked only if the call has to wait
  public Reservation newReservation(
      Object connection, Supplier<Flow> flow, Runnable disconnect, Waiter waiter) {
    return new Reservation(connection, flow, disconnect, waiter);
  }

  /// The memory of one call. The lock of the [ResponseMemory] guards its fields.
  public final class Reservation {
    private final Object connection;
    private final Runnable disconnect;
    private final Waiter waiter;
    private long bytes;
    private long wantedBytes;
    private boolean built;

    private final Supplier<Flow> flow;

    /// From its first wait until it is released.
    private FairQueue<Reservation>.@Nullable Entry entry;

    private Reservation(
        Object connection, Supplier<Flow> flow, Runnable disconnect, Waiter waiter) {
      this.connection = connection;
      this.flow = flow;
      this.disconnect = disconnect;
      this.waiter = waiter;
    }

    /// Reserves an upper bound that is probably far too high, and only while memory is plentiful.
    public boolean reserveIfPlentiful(long wanted) {
      synchronized (ResponseMemory.this) {
        boolean plentiful =
            due.isEmpty()
                && reservedBytes + wanted <= limit / 2
                && bytesOf(connection) + wanted <= limit / CONNECTION_PART;
        if (plentiful) {
          hold(this, wanted);
        }
        return plentiful;
      }
    }

    /// Reserves memory for a response that is yet to be built.
    ///
    /// @param maxWaitNanos after which the call times out; 0 for no limit
    /// @return false if the call has to wait for its waiter to be called
    public boolean reserve(long wanted, long maxWaitNanos) {
      synchronized (ResponseMemory.this) {
        wantedBytes = wanted;
        // While nothing is due, all that wait belong to connections that get no turn.
        if (due.isEmpty() && mayHaveTurn(connection) && fits(this)) {
          hold(this, wanted);
          return true;
        }
        if (entry == null) {
          entry = waiting.open(flow.get(), "", connection, this);
        }
        entry.enqueue(1);
        if (maxWaitNanos > 0) {
          waitDeadlines.put(this, nanoClock.getAsLong() + maxWaitNanos);
        }
      }
      grant();
      return false;
    }

    /// Changes the reservation to the real size of a response that can be built again. If that does
    /// not fit, the caller drops the response and waits ahead of new calls.
    public boolean resize(long wanted) {
      return resize(wanted, false) == Outcome.RESERVED;
    }

    /// As [#resize], for a response that cannot be built again and stays in the heap meanwhile.
    public Outcome resizeBuilt(long wanted) {
      return resize(wanted, true);
    }

    private Outcome resize(long wanted, boolean keepsResponse) {
      Outcome outcome;
      synchronized (ResponseMemory.this) {
        wantedBytes = wanted;
        if (wanted <= bytes || fits(this)) {
          hold(this, wanted);
          outcome = Outcome.RESERVED;
        } else if (keepsResponse && builtBytes > 0 && builtBytes + wanted > limit) {
          hold(this, 0);
          outcome = Outcome.OVERFLOW;
        } else {
          hold(this, 0);
          built = keepsResponse;
          builtBytes += built ? wanted : 0;
          // Ahead of a new call that is due, which would add to what is held.
          due.addFirst(this);
          outcome = Outcome.WAITING;
        }
      }
      grant();
      return outcome;
    }

    /// The response is with the transport, and the client's time to read it begins.
    public void sending() {
      synchronized (ResponseMemory.this) {
        if (bytes > 0) {
          readDeadlines.put(this, readDeadline(bytes));
        }
      }
    }

    /// As [#sending], for a longer response that passes through the reservation in pieces.
    ///
    /// @return to be run when the client has taken a piece. That renews its time, but not beyond
    ///     the time for the whole response
    public Runnable sendingInPieces(long responseBytes) {
      sending();
      long last = readDeadline(responseBytes);
      return () -> {
        synchronized (ResponseMemory.this) {
          long next = readDeadline(bytes);
          readDeadlines.replace(this, next - last < 0 ? next : last);
        }
      };
    }

    private long readDeadline(long unreadBytes) {
      return nanoClock.getAsLong() + READ_TIME_NANOS + unreadBytes * READ_NANOS_PER_BYTE;
    }

    /// Gives the memory back, or stops waiting for it.
    public void release() {
      synchronized (ResponseMemory.this) {
        stopWaiting(this);
        readDeadlines.remove(this);
        hold(this, 0);
        if (entry != null) {
          entry.close();
          entry = null;
        }
      }
      grant();
    }
  }

  /// Refuses the newest call of the longest queue if more than `maxWaiting` wait for their turn. To
  /// be called after [Reservation#reserve], on a share whose calls have changed nothing by then.
  public void shed(int maxWaiting, RefusalReason reason) {
    Reservation refused;
    synchronized (this) {
      if (waiting.queued() == 0 || waiting() <= maxWaiting) {
        return;
      }
      refused = waiting.lastOfLongest().item();
      stopWaiting(refused);
    }
    refused.waiter.failed(reason.exception());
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
    return bytesOf(connection) <= limit / CONNECTION_PART;
  }

  @GuardedBy("this")
  private long bytesOf(Object connection) {
    return bytesByConnection.getOrDefault(connection, 0L);
  }

  @GuardedBy("this")
  private boolean fits(Reservation reservation) {
    long others = reservedBytes - reservation.bytes;
    return others == 0 || others + reservation.wantedBytes <= limit;
  }

  @GuardedBy("this")
  private void hold(Reservation reservation, long bytes) {
    long more = bytes - reservation.bytes;
    if (more != 0) {
      reservation.bytes = bytes;
      reservedBytes += more;
      if (reservation.entry != null) {
        reservation.entry.hold(bytes);
      }
      bytesByConnection.merge(reservation.connection, more, Long::sum);
      bytesByConnection.remove(reservation.connection, 0L);
    }
  }

  /// Ends calls that have waited too long, and disconnects the client that has been late the
  /// longest if another call needs its memory.
  public void sweep() {
    List<Reservation> expired;
    List<Reservation> late;
    synchronized (this) {
      long now = nanoClock.getAsLong();
      expired = overdue(waitDeadlines, now);
      expired.forEach(this::stopWaiting);
      late = due.isEmpty() ? List.of() : overdue(readDeadlines, now);
    }
    expired.forEach(each -> each.waiter.failed(RefusalReason.RESPONSE_MEMORY.timeout()));
    if (!late.isEmpty()) {
      late.getFirst().disconnect.run();
    }
    grant();
  }

  private static List<Reservation> overdue(Map<Reservation, Long> deadlines, long now) {
    return deadlines.entrySet().stream()
        .filter(entry -> now - entry.getValue() > 0)
        .map(Map.Entry::getKey)
        .toList();
  }

  /// The number of calls that wait.
  public synchronized int waiting() {
    return (int) waiting.queued() + due.size();
  }

  /// The bytes that are reserved, or built and waiting.
  public synchronized long usedBytes() {
    return reservedBytes + builtBytes;
  }
}
