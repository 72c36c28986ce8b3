package dev.etcdj.server.admission;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import com.google.protobuf.ByteString;
import dev.etcdj.core.refusal.RefusalReason;
import dev.etcdj.proto.status.EtcdException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.SequencedSet;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/// Bounds the work that this member's writes have caused and that is not done yet.
///
/// A write is outstanding from its proposal until it is applied. If a [Backlog] covers its key, it
/// stays outstanding until its events are sent. So writers go at the pace of the slowest stage, as
/// a TCP sender does with its window, and nothing has to estimate a rate.
///
/// Events are late because the member is busy, and all flows share its event loops. So unsent
/// events count for the busiest flow, and not for the flow whose watchers happen to wait. A flood
/// without watchers is then slowed until the watchers of the other flows keep up.
///
/// A write is admitted while the outstanding cost is below the bound. Above it, a write is still
/// admitted if its flow stays within its share of the bound. All others wait in a [FairQueue].
/// When the memory for waiting is used up, the newest write of the longest queue is refused.
///
/// Invariants: nothing waits while the outstanding cost is below the bound; the outstanding cost of
/// writes that are not applied is at most twice the bound.
///
/// Thread-safe. Waiters are called after the lock is released.
public final class Window {
  /// What a write costs beside its bytes.
  public static final int WRITE_COST = 1 << 10;

  /// What an event costs beside its bytes, for each watcher.
  private static final int EVENT_COST = 256;

  /// Sending a byte to a watcher takes this many times less work than writing it.
  static final int EVENT_DISCOUNT = 8;

  /// The bound keeps members busy that are this close. Each further such time between them needs
  /// another window of writes in flight.
  private static final long NEAR_NANOS = 4_000_000;

  /// On a slow member writes cost more, so that a full window is about this much work.
  private static final long WORK_NANOS = 250_000_000L;

  /// A report counts for this long, so that a member that fails slows nobody.
  public static final long BACKLOG_NANOS = 1_000_000_000L;

  /// A write waits for its events for at most this long, so that a member that stalls cannot stop
  /// the writes. A leader of Kubernetes gives a renewal 5 s.
  static final long MAX_UNSENT_NANOS = 3_000_000_000L;

  /// The busiest flow is found among this many windows of writes. With fewer, a flood that waits
  /// would be forgotten before its backlog is sent.
  private static final int RECENT_WINDOWS = 4;

  /// See [#isOwnBacklog].
  private static final int FAN_OUT_WATCHERS = 32;

  /// See [#isOwnBacklog].
  static final long OWN_BACKLOG_NANOS = 2_000_000_000L;

  /// @param bytes the bound on the outstanding cost
  /// @param waitingBytes what the writes that wait may hold at the moment
  public record Limits(long bytes, LongSupplier waitingBytes) {}

  /// A write that wants to be proposed. The window asks for its flow only when it is half full.
  public interface Write extends Waiter {
    Flow flow();

    /// The key that decides its flow; empty if it has none.
    ByteString key();

    /// What it counts against the memory for waiting.
    long waitingBytes();

    /// Calls of different kinds share their flow equally.
    String kind();

    /// Connections take turns within a flow.
    Object connection();
  }

  private record Report(List<Backlog> backlogs, long receivedNanos) {}

  private final Limits limits;
  private final LongSupplier applyNanosPerEntry;
  private final LongSupplier nanoClock;

  private final AtomicLong outstanding = new AtomicLong();

  /// Whether a write waits or a backlog is known. Written under the lock; read by every write,
  /// which otherwise needs no lock.
  private volatile boolean contended;

  /// See [#setRoundTrip]. Written by timers, read by every write.
  private volatile double windowsInFlight = 1;

  @GuardedBy("this")
  private final FairQueue<Ticket> flows = new FairQueue<>();

  /// Oldest first.
  @GuardedBy("this")
  private final SequencedSet<Ticket> waiting = new LinkedHashSet<>();

  /// The last report of each member that has a backlog.
  @GuardedBy("this")
  private final Map<Long, Report> reports = new HashMap<>();

  /// All reports together, by prefix.
  @GuardedBy("this")
  private final Map<ByteString, Backlog> backlogs = new LinkedHashMap<>();

  /// Applied writes whose events are not sent, by the prefix of the backlog, oldest first.
  @GuardedBy("this")
  private final Map<ByteString, Queue<Ticket>> unsent = new LinkedHashMap<>();

  /// The cost of all tickets in `unsent`.
  @GuardedBy("this")
  private long unsentCost;

  /// The flows that load the member. A write counts when it arrives, because reading it is work.
  @GuardedBy("this")
  private final RecentFlows recent;

  @GuardedBy("this")
  private long delayedTotal;

  /// @param applyNanosPerEntry the recent mean time to apply one entry
  public Window(Limits limits, LongSupplier applyNanosPerEntry, LongSupplier nanoClock) {
    this.limits = limits;
    this.recent = new RecentFlows(RECENT_WINDOWS * limits.bytes());
    this.applyNanosPerEntry = applyNanosPerEntry;
    this.nanoClock = nanoClock;
  }

  /// The place of one write in the window or in its queue. Its holder ends it once, with [#leave].
  /// The window's lock guards the fields of a ticket that is `inFlow`.
  public final class Ticket {
    private final long bytes;
    private final boolean inFlow;
    private long cost;
    private FairQueue<Ticket>.@Nullable Entry entry;
    private Flow flow = Flow.NONE;
    private ByteString key = ByteString.EMPTY;

    /// Set while it waits.
    private @Nullable Waiter waiter;

    private boolean delayed;
    private long revision;

    /// When it began to wait: for the window, or for its events to be sent.
    private long sinceNanos;

    private Ticket(long bytes, boolean inFlow) {
      this.bytes = bytes;
      this.inFlow = inFlow;
    }

    /// Whether the write was not admitted at once. Then its waiter is called, or was called.
    public boolean isDelayed() {
      return delayed;
    }

    /// The write was applied, has failed, or stops waiting.
    ///
    /// @param at the revision of its events; 0 if it has none
    public void leave(long at) {
      if (!inFlow) {
        outstanding.addAndGet(-cost);
        if (!contended) {
          return;
        }
      }
      List<Runnable> calls = new ArrayList<>();
      synchronized (Window.this) {
        if (inFlow) {
          revision = at;
          sinceNanos = nanoClock.getAsLong();
          holdOrEnd(this);
        }
        admitWaiting(calls);
      }
      calls.forEach(Runnable::run);
    }
  }

  /// Admits a write now or later, or refuses it later.
  ///
  /// @param bytes the size of its request
  public Ticket enter(long bytes, Write write) {
    if (!contended && outstanding.get() < limits.bytes() / 2) {
      Ticket ticket = new Ticket(bytes, false);
      ticket.cost = cost(bytes, 0);
      outstanding.addAndGet(ticket.cost);
      return ticket;
    }
    Ticket ticket = new Ticket(bytes, true);
    // A copy, because the key may keep the whole request in the heap after its call has ended.
    ticket.key = Flow.copy(write.key(), Flow.MAX_PREFIX_BYTES);
    ticket.flow = write.flow();
    String kind = write.kind();
    Object connection = write.connection();
    List<Runnable> calls = new ArrayList<>();
    synchronized (this) {
      FairQueue<Ticket>.Entry entry = flows.open(ticket.flow, kind, connection, ticket);
      ticket.entry = entry;
      long cost = cost(bytes, watchersOf(ticket));
      recent.add(ticket.flow, cost);
      // First the flag: a write that ends without the lock either sees it, or is seen to be gone.
      contended = true;
      if (mayPass(entry, cost)) {
        charge(ticket, cost);
        contended = !waiting.isEmpty() || !backlogs.isEmpty();
        return ticket;
      }
      ticket.waiter = write;
      ticket.delayed = true;
      ticket.sinceNanos = nanoClock.getAsLong();
      entry.enqueue(Math.max(1, write.waitingBytes()));
      waiting.add(ticket);
      delayedTotal++;
      // The limit follows the pool, to which a refused write gives its memory back only later.
      long max =
          Math.max(limits.waitingBytes().getAsLong(), flows.queued() - 2 * write.waitingBytes());
      while (flows.queued() > max && waiting.size() > 1) {
        fail(flows.lastOfLongest().item(), RefusalReason::exception, calls);
      }
    }
    calls.forEach(Runnable::run);
    return ticket;
  }

  @GuardedBy("this")
  private boolean mayPass(FairQueue<Ticket>.Entry entry, long cost) {
    return (outstanding.get() < limits.bytes() && waiting.isEmpty())
        || (!entry.hasQueue() && fitsShare(entry, cost));
  }

  @GuardedBy("this")
  private boolean fitsShare(FairQueue<Ticket>.Entry entry, long cost) {
    // Shares shrink as flows arrive, so those that were granted earlier can exceed the bound.
    // Unsent events get one more window, so that they cannot shut out a quiet flow.
    return outstanding.get() + cost <= 2 * limits.bytes() + Math.min(unsentCost, limits.bytes())
        && entry.isWithinShare(cost, limits.bytes());
  }

  /// A write costs the larger of its two kinds of work, so a few late watchers do not raise its
  /// cost. No write costs more than half the bound, so that it leaves the others their share.
  private long cost(long bytes, long watchers) {
    long apply = applyNanosPerEntry.getAsLong() * limits.bytes() / WORK_NANOS;
    // The number of writes at most doubles, so that the leader's queue has room for all members.
    long each = Math.max((long) (WRITE_COST / Math.min(windowsInFlight, 2)), apply);
    long cost = Math.max((long) (bytes / windowsInFlight) + each, eventCost(bytes, watchers));
    return Math.min(cost, limits.bytes() / 2);
  }

  private static long eventCost(long bytes, long watchers) {
    return watchers * (bytes + EVENT_COST) / EVENT_DISCOUNT;
  }

  @GuardedBy("this")
  private long watchersOf(Ticket ticket) {
    long watchers = 0;
    for (Backlog backlog : backlogs.values()) {
      watchers += covers(backlog, ticket) ? backlog.watchers() : 0;
    }
    return watchers;
  }

  private static boolean covers(Backlog backlog, Ticket ticket) {
    return !ticket.key.isEmpty() && ticket.key.startsWith(backlog.prefix());
  }

  @GuardedBy("this")
  private void charge(Ticket ticket, long cost) {
    outstanding.addAndGet(cost - ticket.cost);
    ticket.cost = cost;
    if (ticket.entry != null) {
      ticket.entry.hold(cost);
    }
  }

  /// Keeps an applied write outstanding at the cost of its events, if those are not sent yet.
  @GuardedBy("this")
  private void holdOrEnd(Ticket ticket) {
    for (Backlog backlog : backlogs.values()) {
      if (ticket.revision > 0 && ticket.revision >= backlog.revision() && covers(backlog, ticket)) {
        hold(ticket, unsent.computeIfAbsent(backlog.prefix(), _ -> new ArrayDeque<>()));
        return;
      }
    }
    end(ticket);
  }

  @GuardedBy("this")
  private void hold(Ticket ticket, Queue<Ticket> earlier) {
    long lateNanos = earlier.isEmpty() ? 0 : ticket.sinceNanos - earlier.element().sinceNanos;
    long watchers = watchersOf(ticket);
    boolean own = isOwnBacklog(watchers, lateNanos);
    // While events are that late, sending is no cheaper than writing. One window of that is enough
    // to stop the busiest flow. The other lower limit bounds the number of tickets in the heap.
    boolean slow = lateNanos > WORK_NANOS && (own || unsentCost < limits.bytes());
    long cost = Math.max(slow ? ticket.cost : EVENT_COST, eventCost(ticket.bytes, watchers));
    if (!own) {
      end(ticket);
      ticket.entry = flows.open(recent.busiestOr(ticket.flow), "", "", ticket);
    }
    charge(ticket, Math.min(cost, limits.bytes() / 2));
    earlier.add(ticket);
    unsentCost += ticket.cost;
  }

  /// Whether unsent events count for the flow that wrote them. A fan-out needs no other load to be
  /// late. If a backlog grows this old or large, slowing the busiest flow has not helped.
  private boolean isOwnBacklog(long watchers, long lateNanos) {
    return watchers > FAN_OUT_WATCHERS
        || lateNanos > OWN_BACKLOG_NANOS
        || outstanding.get() > 2 * limits.bytes();
  }

  @GuardedBy("this")
  private void end(Ticket ticket) {
    charge(ticket, 0);
    if (ticket.waiter != null) {
      ticket.waiter = null;
      waiting.remove(ticket);
    }
    if (ticket.entry != null) {
      ticket.entry.close();
      ticket.entry = null;
    }
  }

  @GuardedBy("this")
  private void fail(
      Ticket ticket, Function<RefusalReason, EtcdException> error, List<Runnable> calls) {
    Waiter waiter = ticket.waiter;
    RefusalReason reason =
        watchersOf(ticket) > 0 ? RefusalReason.WATCH_BACKLOG : RefusalReason.PROPOSAL_BACKLOG;
    end(ticket);
    if (waiter != null) {
      calls.add(() -> waiter.failed(error.apply(reason)));
    }
  }

  @GuardedBy("this")
  private void admitWaiting(List<Runnable> calls) {
    while (true) {
      FairQueue<Ticket>.Entry next = flows.peek();
      Waiter waiter = next == null ? null : next.item().waiter;
      if (next == null || waiter == null) {
        break;
      }
      Ticket ticket = next.item();
      long cost = cost(ticket.bytes, watchersOf(ticket));
      if (outstanding.get() >= limits.bytes() && !fitsShare(next, cost)) {
        break;
      }
      next.dequeue();
      waiting.remove(ticket);
      ticket.waiter = null;
      charge(ticket, cost);
      calls.add(waiter::granted);
    }
    contended = !waiting.isEmpty() || !backlogs.isEmpty();
  }

  /// Takes the backlogs of a member in place of those that it reported before.
  ///
  /// @param member its id; 0 for this member
  public void report(long member, List<Backlog> reported) {
    List<Runnable> calls = new ArrayList<>();
    synchronized (this) {
      if (reported.isEmpty()) {
        reports.remove(member);
      } else {
        reports.put(member, new Report(reported, nanoClock.getAsLong()));
      }
      endSent();
      admitWaiting(calls);
    }
    calls.forEach(Runnable::run);
  }

  /// Ends the writes whose events were sent, according to the reports that still count.
  @GuardedBy("this")
  private void endSent() {
    long now = nanoClock.getAsLong();
    reports.values().removeIf(report -> now - report.receivedNanos() > BACKLOG_NANOS);
    backlogs.clear();
    for (Report report : reports.values()) {
      for (Backlog backlog : report.backlogs()) {
        backlogs.merge(backlog.prefix(), backlog, Backlog::merge);
      }
    }
    if (!contended) {
      recent.clear();
    }
    List<Ticket> passed = new ArrayList<>();
    for (Map.Entry<ByteString, Queue<Ticket>> each : unsent.entrySet()) {
      Backlog backlog = backlogs.get(each.getKey());
      Queue<Ticket> tickets = each.getValue();
      for (Ticket first = tickets.peek(); first != null; first = tickets.peek()) {
        if (now - first.sinceNanos > MAX_UNSENT_NANOS) {
          unsentCost -= first.cost;
          end(tickets.remove());
        } else if (backlog == null || first.revision < backlog.revision()) {
          unsentCost -= first.cost;
          passed.add(tickets.remove());
        } else {
          break;
        }
      }
    }
    unsent.values().removeIf(Queue::isEmpty);
    // Another backlog may cover the key too.
    for (Ticket ticket : passed) {
      holdOrEnd(ticket);
    }
  }

  /// Ends what has waited too long. Every [Admission#SWEEP_NANOS].
  public void sweep() {
    List<Runnable> calls = new ArrayList<>();
    synchronized (this) {
      failOlderThan(Admission.MAX_WAIT_NANOS, RefusalReason::timeout, calls);
      endSent();
      admitWaiting(calls);
    }
    calls.forEach(Runnable::run);
  }

  /// A proposal has timed out, so the cluster probably commits nothing. The writes that have waited
  /// half as long end with the same error, and not one window after the other. Any thread.
  public void proposalTimedOut(long proposedNanos, EtcdException error) {
    List<Runnable> calls = new ArrayList<>();
    synchronized (this) {
      failOlderThan((nanoClock.getAsLong() - proposedNanos) / 2, _ -> error, calls);
    }
    calls.forEach(Runnable::run);
  }

  @GuardedBy("this")
  private void failOlderThan(
      long nanos, Function<RefusalReason, EtcdException> error, List<Runnable> calls) {
    long now = nanoClock.getAsLong();
    while (!waiting.isEmpty() && now - waiting.getFirst().sinceNanos > nanos) {
      fail(waiting.getFirst(), error, calls);
    }
  }

  /// Lowers the cost of writes by the part of their time that they spend on the network, where they
  /// delay no other write. The latency of proposals cannot tell that part: it grows with
  /// the window.
  ///
  /// @param nanos between the members
  /// @param maxBytes what the memory allows to be in flight
  public void setRoundTrip(long nanos, long maxBytes) {
    double most = (double) maxBytes / limits.bytes();
    windowsInFlight = Math.max(1, Math.min((double) nanos / NEAR_NANOS, most));
  }

  /// The cost of all writes that are outstanding.
  public long outstanding() {
    return outstanding.get();
  }

  /// The number of writes that had to wait.
  public synchronized long delayedTotal() {
    return delayedTotal;
  }
}
