package dev.etcdj.server.admission;

import dev.etcdj.core.refusal.OverloadedException;
import dev.etcdj.core.refusal.RefusalReason;
import dev.etcdj.proto.status.EtcdException;
import dev.etcdj.server.admission.memory.MemoryBudget;
import dev.etcdj.server.admission.memory.MemoryPool;
import dev.etcdj.server.admission.memory.MemoryPool.Use;
import dev.etcdj.server.admission.memory.SizeLimits;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.function.Consumer;
import java.util.function.LongSupplier;

/// Decides whether a call is served now, waits or is refused. Every transport reaches it through
/// the pipeline, in this order:
///
/// 1. [#acquire], when the call opens: its memory in the [MemoryPool].
/// 2. [#requests], before a long request is read: its memory.
/// 3. [#window], before a proposal: the work that earlier writes have left.
/// 4. [#responses], before a large response is built: its memory.
///
/// A refusal is thrown as `too many requests`, and always before the proposal. The bounded queues
/// behind these checks refuse with a [RefusalReason] too, so that [#record] counts all refusals.
///
/// Thread-safe.
public final class Admission {
  /// A response or a message up to this size never waits for memory, because the open calls bound
  /// them.
  public static final int UNCOUNTED_BYTES = 4 << 10;

  /// The period of [#sweep].
  public static final long SWEEP_NANOS = 200_000_000L;

  /// A call waits until its deadline, but no longer than this. The requests of Kubernetes have a
  /// shorter deadline.
  public static final long MAX_WAIT_NANOS = 60_000_000_000L;

  /// A client that takes no byte for this long loses its call, if others need the memory.
  public static final long STALL_NANOS = 10_000_000_000L;

  private static final int SWEEPS_PER_STALL_CHECK = 5;

  /// The launcher sets the property under a low limit on threads.
  private static final int MAX_LIST_THREADS = Integer.getInteger("etcdj.maxListThreads", 512);

  /// @param pool belongs to one member
  /// @param smallResponseBytes responses up to this size do not wait behind larger ones
  /// @param windowBytes the bound of the [Window]
  public record Limits(
      MemoryPool pool, int smallResponseBytes, long windowBytes, SizeLimits sizes) {}

  /// Runs a short task later, on the timers' thread.
  @FunctionalInterface
  public interface Scheduler {
    void after(long delayNanos, Runnable task);
  }

  /// @param nanos monotonic
  public record Clock(LongSupplier nanos, Scheduler scheduler) {}

  private final Limits limits;
  private final boolean revokesFirst;
  private final OpenCalls openCalls;
  private final RequestMemory requests;
  private final Window window;
  private final WatchBacklog watchBacklog;
  private final MemoryQueue responses;
  private final MemoryQueue largeReads;
  private final MemoryQueue streamMessages;
  private final MemoryQueue listThreads = MemoryQueue.ofSlots(MAX_LIST_THREADS);
  private final AtomicLongArray refusals = new AtomicLongArray(RefusalReason.values().length);

  private final LongSupplier nanoClock;
  private long sweeps;

  /// What admission needs of the rest of the member.
  ///
  /// @param applyNanosPerEntry the recent mean time to apply one entry
  /// @param revision the latest one that watchers can be sent
  /// @param peers sends this member's backlogs to the others
  public record Load(
      LongSupplier applyNanosPerEntry, LongSupplier revision, Consumer<List<Backlog>> peers) {}

  /// @param revokesFirst whether the revocation of a lease never waits for the window (KV-24)
  public Admission(Limits limits, boolean revokesFirst, Load load, Clock clock) {
    this.limits = limits;
    this.revokesFirst = revokesFirst;
    this.nanoClock = clock.nanos();
    this.openCalls = new OpenCalls(limits.pool());
    this.requests = new RequestMemory(limits.pool());
    Window.Limits writes = new Window.Limits(limits.windowBytes(), this::waitingBytes);
    this.window = new Window(writes, load.applyNanosPerEntry(), clock.nanos());
    this.watchBacklog =
        new WatchBacklog(
            load.revision(),
            clock,
            backlogs -> {
              window.report(0, backlogs);
              load.peers().accept(backlogs);
            });
    this.responses = new MemoryQueue(limits.pool(), Use.RESPONSES, clock.nanos());
    this.largeReads = new MemoryQueue(limits.pool(), Use.LARGE_READS, clock.nanos());
    this.streamMessages = new MemoryQueue(limits.pool(), Use.DELAYED_MESSAGES, clock.nanos());
  }

  /// Admits a call of a client. On the loop of its connection.
  ///
  /// @param loop queues a task for that loop
  /// @throws EtcdException `too many requests`
  public Account acquire(
      RequestClass kind, ConnectionCalls connection, Executor loop, Account.Owner call) {
    if (!holder(kind, connection, loop).makeRoom(MemoryBudget.CALL_BYTES, 0)) {
      throw RefusalReason.OPEN_CALLS.exception();
    }
    return acquireNested(kind, connection, loop, call);
  }

  /// Admits a call that an admitted call makes, such as the transaction of a lock. It is never
  /// refused.
  public Account acquireNested(
      RequestClass kind, ConnectionCalls connection, Executor loop, Account.Owner call) {
    Account account = new Account(this, holder(kind, connection, loop), call);
    account.add(MemoryBudget.CALL_BYTES);
    return account;
  }

  private OpenCalls.Holder holder(RequestClass kind, ConnectionCalls connection, Executor loop) {
    return connection.holders.computeIfAbsent(kind, _ -> openCalls.new Holder(kind, loop));
  }

  public MemoryPool pool() {
    return limits.pool();
  }

  /// The heap that one read may take for sorting. Up to four sort at a time.
  public long sortBytes() {
    return pool().freeBytes() / 6;
  }

  /// The heap that applying one write may take. The index, open calls and watchers always leave
  /// enough to delete some keys.
  ///
  /// @param storedBytes the heap of the index and the leases
  public long revisionBytes(long storedBytes) {
    SizeLimits sizes = sizes();
    // A few calls fit beside the largest write, so that its limit does not change with each of
    // them.
    long calls = Math.max(0, pool().heldBytes(Use.CALLS) - sizes.revisionBytes() / 2);
    return Math.max(
        sizes.revisionBytes() + sizes.indexBytes() - storedBytes - calls,
        sizes.revisionBytes() / 4);
  }

  /// Whether a proposal goes through the [#window]. Those that repair the cluster do not.
  public boolean needsWindow(Account account, boolean revokesLease) {
    return revokesLease ? !revokesFirst : account.holder.requestClass == RequestClass.WRITE;
  }

  public Window window() {
    return window;
  }

  public WatchBacklog watchBacklog() {
    return watchBacklog;
  }

  /// What the calls in one queue may hold. It falls as the pool fills, so that a flood is refused
  /// by its queue, which knows its flow, before [#acquire] refuses by connection.
  private long waitingBytes() {
    long headroom = openCalls.headroomBytes();
    return Math.max(2 * (pool().freeBytes(Use.CALLS) - headroom), headroom / 2);
  }

  /// The most calls that may wait for one thing.
  public int maxWaiting() {
    return Math.clamp(waitingBytes() / MemoryBudget.CALL_BYTES, 1, Integer.MAX_VALUE);
  }

  /// The memory that the port reserves before it reads a long request.
  public RequestMemory requests() {
    return requests;
  }

  /// Whether a response of this size needs a reservation.
  public boolean isLargeResponse(long bytes) {
    return bytes > limits.smallResponseBytes();
  }

  /// The memory for large responses, except those of large reads.
  public MemoryQueue responses() {
    return responses;
  }

  /// The memory for lists. It is separate so that they delay no write.
  public MemoryQueue largeReads() {
    return largeReads;
  }

  /// One slot for each thread that sends a list in pieces.
  public MemoryQueue listThreads() {
    return listThreads;
  }

  /// The memory for the messages of streams that find no room at once.
  public MemoryQueue streamMessages() {
    return streamMessages;
  }

  public SizeLimits sizes() {
    return limits.sizes();
  }

  /// Counts `error` if it is a refusal.
  ///
  /// @return the error to send, which is not counted again if an outer call ends with it
  public EtcdException record(EtcdException error) {
    if (!(error instanceof OverloadedException refusal)) {
      return error;
    }
    refusals.incrementAndGet(refusal.reason().ordinal());
    return new EtcdException(refusal.code(), refusal.text());
  }

  /// Ends waits. Every [#SWEEP_NANOS], on the timers' thread.
  public void sweep() {
    watchBacklog.sweep();
    window.sweep();
    responses.sweep();
    largeReads.sweep();
    streamMessages.sweep();
    requests.queue.sweep();
    boolean wanted =
        responses.waiting() + largeReads.waiting() + streamMessages.waiting() > 0
            || listThreads.waiting() > 0
            || pool().freeBytes(Use.RESPONSES) <= 0
            || pool().freeBytes(Use.CALLS) < 2 * openCalls.headroomBytes();
    openCalls.sweep(nanoClock.getAsLong(), wanted && sweeps++ % SWEEPS_PER_STALL_CHECK == 0);
  }

  public long refusedTotal(RefusalReason reason) {
    long streamResets = reason == RefusalReason.REQUEST_MEMORY ? requests.resets.get() : 0;
    return refusals.get(reason.ordinal()) + streamResets;
  }

  /// The number of writes that had to wait for the window.
  public long delayedTotal() {
    return window.delayedTotal();
  }

  /// Runs `action` for each open call, on that call's loop.
  public void forEachCall(Consumer<Account.Owner> action) {
    openCalls.forEach(action);
  }
}
