package dev.etcdj.server.admission;

import dev.etcdj.proto.status.EtcdException;
import dev.etcdj.server.admission.memory.ByteCount;
import dev.etcdj.server.admission.memory.SizeLimits;
import java.util.Arrays;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.function.LongSupplier;

/// Decides whether a call is served now, waits or is refused. Every transport reaches it through
/// the pipeline, in this order:
///
/// 1. [#acquire], when the call opens: a slot among the open calls.
/// 2. [#checkRequest], when the request is there: its memory.
/// 3. [#checkProposal] and [#awaitWatchers], before a proposal: the load on raft, apply and
///    watches.
/// 4. [#responses], before a large response is built: its memory.
///
/// A refusal is thrown as `too many requests`, and always before the proposal. The bounded queues
/// behind these checks refuse with a [RefusalReason] too, so that [#record] counts all refusals.
///
/// Thread-safe.
public final class Admission {
  /// A response or a message up to this size is not counted, because the open calls bound them.
  public static final int UNCOUNTED_BYTES = 4 << 10;

  /// The period of [#sweep].
  public static final long SWEEP_NANOS = 200_000_000L;

  /// Writes are delayed while an event has waited longer than this for its member to send it.
  public static final long MAX_WATCH_BACKLOG_NANOS = 100_000_000L;

  /// Writes leave an eighth of each queue to the requests that free something or repair the
  /// cluster.
  private static final int RESERVED_PART = 8;

  /// No write is accepted while apply alone needs longer than this for the pending ones. Unlike a
  /// slow disk, which takes a batch at once, apply gains nothing from a longer queue.
  private static final long MAX_APPLY_WORK_NANOS = 1_000_000_000L;

  /// This many proposals may be pending, however long each takes to apply.
  private static final int MIN_PENDING = 8;

  /// Without an overload this many writes may be pending, however small the heap is.
  private static final int MIN_WRITE_SLOTS = 1024;

  /// @param openCalls calls on all connections together
  /// @param requestBytes see [RequestMemory]
  /// @param parsedRequestBytes heap for JSON bodies and for parsed transactions of many operations
  /// @param smallResponseBytes responses up to this size do not wait in line
  /// @param responseBytes larger responses, except those of large reads
  /// @param largeReadBytes responses of reads that run off the event loop
  /// @param unappliedEntries committed entries that may wait for apply (KV-24)
  /// @param streamBytes messages of streams that wait for their clients; see [#unreadMessages]
  public record Limits(
      int openCalls,
      long requestBytes,
      long parsedRequestBytes,
      int smallResponseBytes,
      long responseBytes,
      long largeReadBytes,
      long unappliedEntries,
      long streamBytes,
      SizeLimits sizes) {
    /// Without limits on streams and on single requests.
    public Limits(
        int openCalls,
        long requestBytes,
        long parsedRequestBytes,
        int smallResponseBytes,
        long responseBytes,
        long largeReadBytes,
        long unappliedEntries) {
      this(
          openCalls,
          requestBytes,
          parsedRequestBytes,
          smallResponseBytes,
          responseBytes,
          largeReadBytes,
          unappliedEntries,
          Long.MAX_VALUE,
          SizeLimits.NONE);
    }
  }

  /// Runs a short task later, on the timers' thread.
  @FunctionalInterface
  public interface Scheduler {
    void after(long delayNanos, Runnable task);
  }

  /// @param nanos monotonic
  public record Clock(LongSupplier nanos, Scheduler scheduler) {}

  private final Limits limits;
  private final boolean revokesFirst;
  private final long requestTimeoutNanos;
  private final ProposalLoad load;
  private final OpenCalls openCalls;
  private final RequestMemory requests;
  private final ByteCount parsedRequests;
  private final WriteLimit writeLimit;
  private final WatchThrottle watchThrottle;
  private final ResponseMemory responses;
  private final ResponseMemory largeReads;
  private final ByteCount smallResponses;
  private final ByteCount unreadMessages;
  private final ResponseMemory streamMessages;
  private final Semaphore[] tasks = new Semaphore[MaintenanceTask.values().length];
  private final AtomicLongArray refusals = new AtomicLongArray(RefusalReason.values().length);

  /// @param revokesFirst whether leases may still be revoked at twice the apply backlog (KV-24)
  /// @param requestTimeoutNanos how long a write may wait for the memory of its response
  /// @param watchBacklogNanos how long the oldest event has waited for any member to send it to a
  ///     watcher that reads
  public Admission(
      Limits limits,
      boolean revokesFirst,
      long requestTimeoutNanos,
      ProposalLoad load,
      LongSupplier watchBacklogNanos,
      Clock clock) {
    this.limits = limits;
    this.revokesFirst = revokesFirst;
    this.requestTimeoutNanos = requestTimeoutNanos;
    this.load = load;
    this.openCalls = new OpenCalls(limits.openCalls());
    this.requests = new RequestMemory(limits.requestBytes());
    this.parsedRequests = new ByteCount(limits.parsedRequestBytes());
    // A flood of writes must not fill the shared slots, or it would take those of light clients
    // too.
    // Beside the pending writes, as many again may hold a slot while their responses are sent.
    int slots = Math.max(MIN_WRITE_SLOTS, limits.openCalls() / 4);
    this.writeLimit =
        new WriteLimit(Math.min(load.capacity() - load.capacity() / RESERVED_PART, slots));
    this.watchThrottle = new WatchThrottle(watchBacklogNanos, clock);
    this.responses = new ResponseMemory(limits.responseBytes(), clock.nanos());
    this.largeReads = new ResponseMemory(limits.largeReadBytes(), clock.nanos());
    this.smallResponses = new ByteCount(limits.responseBytes() / 2);
    this.unreadMessages = new ByteCount(limits.streamBytes());
    this.streamMessages = new ResponseMemory(limits.streamBytes(), clock.nanos());
    Arrays.setAll(tasks, task -> new Semaphore(MaintenanceTask.values()[task].maxConcurrent));
  }

  /// Admits a call of a client. On the loop of its connection.
  ///
  /// @throws EtcdException `too many requests`
  public Permit acquire(RequestClass requestClass, ConnectionCalls connection) {
    AtomicInteger slot = openCalls.tryAcquire(requestClass, connection);
    if (slot == null) {
      connection.refused();
      throw RefusalReason.OPEN_CALLS.exception();
    }
    return new Permit(requestClass, connection, slot, parsedRequests);
  }

  /// Admits a call that an admitted call makes, such as the transaction of a lock. It takes no
  /// slot.
  public Permit acquireNested(RequestClass requestClass, ConnectionCalls connection) {
    return new Permit(requestClass, connection, null, parsedRequests);
  }

  /// Admits a request that has arrived whole.
  ///
  /// @param wireBytes its size in the transport's buffers
  /// @param heapBytes what it holds beyond that once it is parsed
  /// @throws EtcdException `too many requests`
  public void checkRequest(Permit permit, int wireBytes, long heapBytes) {
    if (requests.refuses(wireBytes)) {
      throw RefusalReason.REQUEST_MEMORY.exception();
    }
    permit.reserveRequestHeap(heapBytes);
  }

  /// Admits a proposal.
  ///
  /// @throws EtcdException `too many requests`
  public void checkProposal(Permit permit, boolean revokesLease) {
    boolean write = permit.requestClass == RequestClass.WRITE;
    boolean lowPriority = write && !permit.connection.isLightClient();
    long maxUnapplied = limits.unappliedEntries();
    if (lowPriority) {
      maxUnapplied -= maxUnapplied / RESERVED_PART;
    } else if (revokesLease && revokesFirst) {
      maxUnapplied *= 2;
    }
    if (load.unappliedEntries() > maxUnapplied) {
      throw RefusalReason.APPLY_BACKLOG.exception();
    }
    if (!write) {
      return;
    }
    int pending = load.pending();
    if (pending > MIN_PENDING && pending * load.applyNanosPerEntry() > MAX_APPLY_WORK_NANOS) {
      throw RefusalReason.APPLY_BACKLOG.exception();
    }
    if (lowPriority && pending >= writeLimit.maxPending()) {
      throw RefusalReason.PROPOSAL_BACKLOG.exception();
    }
    if (lowPriority && load.raftQueueUsage() >= 1 - 1.0 / RESERVED_PART) {
      throw RefusalReason.RAFT_QUEUE.exception();
    }
  }

  /// Delays a write, once, while the member is late with the events of earlier writes.
  ///
  /// @return true if the call may go on now; else `waiter` is called later
  /// @throws EtcdException `too many requests`
  public boolean awaitWatchers(Permit permit, Waiter waiter) {
    if (permit.requestClass != RequestClass.WRITE
        || permit.cancelDelay != null
        || watchThrottle.pass(waiter, permit.connection.isLightClient())) {
      return true;
    }
    permit.cancelDelay = () -> watchThrottle.cancel(waiter);
    return false;
  }

  /// Admits a maintenance task. The caller must call [#end] when the work is done.
  ///
  /// @throws EtcdException `too many requests`
  public void begin(MaintenanceTask task) {
    if (!tasks[task.ordinal()].tryAcquire()) {
      throw RefusalReason.MAINTENANCE.exception();
    }
  }

  public void end(MaintenanceTask task) {
    tasks[task.ordinal()].release();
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
  public ResponseMemory responses() {
    return responses;
  }

  /// The memory for lists. It is separate so that they delay no write.
  public ResponseMemory largeReads() {
    return largeReads;
  }

  /// Counts the responses that are not large. While it is full, they are treated as large ones.
  public ByteCount smallResponses() {
    return smallResponses;
  }

  /// Counts the messages of streams that their clients have not read. While it is full, a message
  /// waits in [#streamMessages].
  public ByteCount unreadMessages() {
    return unreadMessages;
  }

  /// The memory for the messages that find no room in [#unreadMessages].
  public ResponseMemory streamMessages() {
    return streamMessages;
  }

  public SizeLimits sizes() {
    return limits.sizes();
  }

  /// How long a write may wait in [#responses] before it is refused.
  public long requestTimeoutNanos() {
    return requestTimeoutNanos;
  }

  /// Counts `error` if it is a refusal.
  ///
  /// @return the error to send, which is not counted again if an outer call ends with it
  public EtcdException record(EtcdException error) {
    if (!(error instanceof OverloadedException refusal)) {
      return error;
    }
    refusals.incrementAndGet(refusal.reason.ordinal());
    return new EtcdException(refusal.code(), refusal.text());
  }

  /// Adapts the limits and ends waits. Every [#SWEEP_NANOS], on the timers' thread.
  public void sweep() {
    long applied = load.appliedProposals();
    writeLimit.update(applied, load.oldestWaitNanos());
    watchThrottle.sweep(applied);
    responses.sweep();
    largeReads.sweep();
    streamMessages.sweep();
  }

  public long refusedTotal(RefusalReason reason) {
    long streamResets = reason == RefusalReason.REQUEST_MEMORY ? requests.resetTotal() : 0;
    return refusals.get(reason.ordinal()) + streamResets;
  }

  /// The number of writes that were delayed for the sake of watchers.
  public long delayedTotal() {
    return watchThrottle.delayedTotal();
  }
}
