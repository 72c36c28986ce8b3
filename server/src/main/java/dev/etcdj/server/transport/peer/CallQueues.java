package dev.etcdj.server.transport.peer;

import io.netty.channel.EventLoop;
import java.net.URI;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.SequencedSet;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/// Makes a burst of calls share a few connections. Each call in flight takes one, and a new one
/// costs both members a TLS handshake.
///
/// Each path at a URL has a queue of its own, so that no kind of call holds up another. A call
/// takes the first connection that is idle, even if it is dialing another. A queue dials one
/// connection at a time until it has [#FEW]. A distant peer needs more for the same rate, so a
/// lasting backlog adds more step by step, up to [#MAX_IN_FLIGHT]. The loop also carries Raft's
/// messages, so a backlog uses fewer connections while the loop is overloaded.
///
/// The callers bound the waiting calls, and each leaves at its timeout. All methods run on [#loop].
final class CallQueues {
  static final int FEW = 4;
  static final int MAX_IN_FLIGHT = 256;
  static final long GROWTH_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

  /// A second queue gets an idle connection only when the other waiting queues use this many more.
  /// After a partition, connections are scarce, and its backlog would take half of them.
  static final int HEAD_START = 16;

  /// A dial that takes this long no longer holds up that of another call. A proxy may accept a
  /// connection and never forward it, and such a TLS handshake fails only after 10 s.
  private static final long HUNG_DIAL_NANOS = TimeUnit.SECONDS.toNanos(1);

  /// A timer that runs later than this shows that the loop is short of CPU time.
  private static final long LATE_NANOS = TimeUnit.MILLISECONDS.toNanos(25);

  /// A timer that runs this late shows that the loop delays Raft's messages by a default heartbeat
  /// interval. The loop handles the responses of all connections before any other work.
  private static final long OVERLOADED_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

  /// An overloaded loop still allows a queue this many calls in flight.
  static final int OVERLOADED_IN_FLIGHT = 16;

  /// The calls that share a queue.
  record Kind(URI url, String path, boolean secondQueue) {}

  /// What a queue needs of a call.
  interface Queued {
    Kind kind();

    /// Sends the request if a connection is idle, and returns whether it did.
    boolean sendOnIdleConnection();

    /// Opens a connection, and sends the request on it unless that has happened by then.
    ///
    /// @return completes when the handshake is over or has failed, which may be after the call
    CompletableFuture<?> dial();
  }

  final EventLoop loop;
  private final LongSupplier nanoClock;
  private final Map<Kind, Queue> queues = new HashMap<>();
  private boolean dispatchDue;

  CallQueues(EventLoop loop, LongSupplier nanoClock) {
    this.loop = loop;
    this.nanoClock = nanoClock;
  }

  /// Queues a call. [#remove] must follow when it has ended.
  void add(Queued call) {
    Queue queue = queues.computeIfAbsent(call.kind(), Queue::new);
    queue.waiting.add(call);
    queue.undialed.add(call);
    dispatch();
  }

  /// Records that a call has got a connection.
  void sent(Queued call) {
    Queue queue = queues.get(call.kind());
    if (queue != null && queue.waiting.remove(call)) {
      queue.undialed.remove(call);
      queue.inFlight.add(call);
    }
  }

  void remove(Queued call) {
    Queue queue = queues.get(call.kind());
    if (queue != null) {
      queue.waiting.remove(call);
      queue.undialed.remove(call);
      queue.inFlight.remove(call);
    }
    dispatch();
  }

  /// Lets waiting calls use what has become free. It runs in a task of its own, because a call can
  /// end while it is being sent.
  void dispatch() {
    if (dispatchDue) {
      return;
    }
    dispatchDue = true;
    loop.execute(
        () -> {
          dispatchDue = false;
          shareIdleConnections();
          queues.values().forEach(Queue::dialIfNeeded);
          queues.values().removeIf(Queue::isEmpty);
        });
  }

  /// Gives each idle connection to the queue that has the fewest. On a busy loop all connections
  /// become idle together. If one queue took them all, the others would dial for each call.
  private void shareIdleConnections() {
    var fewestFirst =
        new PriorityQueue<Queue>(
            Comparator.comparingInt(
                queue -> queue.inFlight.size() + (queue.kind.secondQueue() ? HEAD_START : 0)));
    fewestFirst.addAll(queues.values());
    for (Queue queue = fewestFirst.poll(); queue != null; queue = fewestFirst.poll()) {
      if (queue.sendFirst()) {
        fewestFirst.add(queue);
      }
    }
  }

  private final class Queue {
    final Kind kind;
    final SequencedSet<Queued> waiting = new LinkedHashSet<>();
    final Set<Queued> inFlight = new HashSet<>();

    /// The calls whose dial is neither over nor hung, and when each began it.
    private final Map<Queued, Long> dialing = new HashMap<>();

    /// The waiting calls that have not dialed. Each dials only once, because on a thin link further
    /// handshakes would slow the first.
    final SequencedSet<Queued> undialed = new LinkedHashSet<>();

    /// The queue dials while it has fewer connections than this.
    private int target = FEW;

    /// The queue sends while it has fewer calls in flight than this. It is never below [#target].
    private int limit = MAX_IN_FLIGHT;

    private boolean growthScheduled;

    Queue(Kind kind) {
      this.kind = kind;
    }

    boolean isEmpty() {
      return waiting.isEmpty() && inFlight.isEmpty() && dialing.isEmpty();
    }

    boolean sendFirst() {
      return !waiting.isEmpty()
          && inFlight.size() < limit
          && waiting.getFirst().sendOnIdleConnection();
    }

    void dialIfNeeded() {
      // A dial may fail at once. The bound lets the loop do other work before the next ones.
      for (int dials = 0; dials < FEW && mayDial(); dials++) {
        Queued call = undialed.removeFirst();
        dialing.put(call, nanoClock.getAsLong());
        var _ = call.dial().whenComplete((_, _) -> dialed(call));
      }
      if (waiting.isEmpty()) {
        target = FEW;
        limit = MAX_IN_FLIGHT;
      } else if (!growthScheduled) {
        growthScheduled = true;
        long dueNanos = nanoClock.getAsLong() + GROWTH_NANOS;
        var _ = loop.schedule(() -> grow(dueNanos), GROWTH_NANOS, TimeUnit.NANOSECONDS);
      }
    }

    private boolean mayDial() {
      return !undialed.isEmpty()
          && dialing.size() < (target > FEW ? FEW : 1)
          && inFlight.size() + dialing.size() < target;
    }

    private void dialed(Queued call) {
      dialing.remove(call);
      dispatch();
    }

    /// If CPU time limits the rate and distance does not, more handshakes would lower it.
    private void grow(long dueNanos) {
      growthScheduled = false;
      long now = nanoClock.getAsLong();
      if (now - dueNanos < LATE_NANOS) {
        dialing.values().removeIf(began -> now - began >= HUNG_DIAL_NANOS);
        target = Math.min(inFlight.size() + Math.max(FEW, inFlight.size() / 2), MAX_IN_FLIGHT);
        limit = Math.max(limit, target);
      } else if (now - dueNanos >= OVERLOADED_NANOS) {
        limit = Math.max(limit / 2, OVERLOADED_IN_FLIGHT);
        target = Math.min(target, limit);
      }
      dispatch();
    }
  }
}
