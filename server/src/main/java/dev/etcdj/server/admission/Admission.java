package dev.etcdj.server.admission;

import dev.etcdj.proto.status.EtcdException;
import dev.etcdj.server.admission.memory.ByteCount;
import dev.etcdj.server.admission.memory.SizeLimits;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.function.Consumer;
import java.util.function.LongSupplier;

/// Decides whether a call is served now, waits or is refused. Every transport reaches it through
/// the pipeline, in this order:
///
/// 1. [#acquire], when the call opens: a slot among the open calls.
/// 2. [#checkRequest], when the request is there: its memory.
/// 3. [#window], before a proposal: the work that earlier writes have left.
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

  /// A call waits until its deadline, but no longer than this. The requests of Kubernetes have a
  /// shorter deadline.
  public static final long MAX_WAIT_NANOS = 60_000_000_000L;

  /// @param openCalls calls on all connections together
  /// @param requestBytes see [RequestMemory]
  /// @param parsedRequestBytes heap for JSON bodies and for parsed transactions of many operations
  /// @param smallResponseBytes responses up to this size do not wait in line
  /// @param responseBytes larger responses, except those of large reads
  /// @param largeReadBytes responses of reads that run off the event loop
  /// @param windowBytes the bound of the [Window]
  /// @param streamBytes messages of streams that wait for their clients; see [#unreadMessages]
  public record Limits(
      int openCalls,
      long requestBytes,
      long parsedRequestBytes,
      int smallResponseBytes,
      long responseBytes,
      long largeReadBytes,
      long windowBytes,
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
        long windowBytes) {
      this(
          openCalls,
          requestBytes,
          parsedRequestBytes,
          smallResponseBytes,
          responseBytes,
          largeReadBytes,
          windowBytes,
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
  private final OpenCalls openCalls;
  private final RequestMemory requests;
  private final ByteCount parsedRequests;
  private final Window window;
  private final WatchBacklog watchBacklog;
  private final ResponseMemory responses;
  private final ResponseMemory largeReads;
  private final ByteCount smallResponses;
  private final ByteCount unreadMessages;
  private final ResponseMemory streamMessages;
  private final Semaphore[] tasks = new Semaphore[MaintenanceTask.values().length];
  private final AtomicLongArray refusals = new AtomicLongArray(RefusalReason.values().length);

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
    this.openCalls = new OpenCalls(limits.openCalls());
    this.requests = new RequestMemory(limits.requestBytes());
    this.parsedRequests = new ByteCount(limits.parsedRequestBytes());
    // What waits takes a third of the slots and half of the memory for requests. So a flood is
    // refused by the window, which knows its flow, and not by those two, which refuse any call.
    Window.Limits writes =
        new Window.Limits(limits.windowBytes(), limits.requestBytes() / 2, maxWaiting());
    this.window = new Window(writes, load.applyNanosPerEntry(), clock.nanos());
    this.watchBacklog =
        new WatchBacklog(
            load.revision(),
            clock,
            backlogs -> {
              window.report(0, backlogs);
              load.peers().accept(backlogs);
            });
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
      throw RefusalReason.OPEN_CALLS.exception();
    }
    return new Permit(requestClass, connection, openCalls, slot, parsedRequests);
  }

  /// Admits a call that an admitted call makes, such as the transaction of a lock. It takes no
  /// slot.
  public Permit acquireNested(RequestClass requestClass, ConnectionCalls connection) {
    return new Permit(requestClass, connection, openCalls, null, parsedRequests);
  }

  /// Admits a request that has arrived whole, and that does not go through the window.
  ///
  /// @param wireBytes its size in the transport's buffers
  /// @throws EtcdException `too many requests`
  public void checkRequest(int wireBytes) {
    if (requests.refuses(wireBytes)) {
      throw RefusalReason.REQUEST_MEMORY.exception();
    }
  }

  /// Whether a proposal goes through the [#window]. Those that repair the cluster do not.
  public boolean needsWindow(Permit permit, boolean revokesLease) {
    return revokesLease ? !revokesFirst : permit.requestClass == RequestClass.WRITE;
  }

  public Window window() {
    return window;
  }

  public WatchBacklog watchBacklog() {
    return watchBacklog;
  }

  /// The most calls that may wait for one thing.
  public int maxWaiting() {
    return Math.max(1, limits.openCalls() / 3);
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

  /// Ends waits. Every [#SWEEP_NANOS], on the timers' thread.
  public void sweep() {
    watchBacklog.sweep();
    window.sweep();
    responses.sweep();
    largeReads.sweep();
    streamMessages.sweep();
  }

  public long refusedTotal(RefusalReason reason) {
    long streamResets = reason == RefusalReason.REQUEST_MEMORY ? requests.resetTotal() : 0;
    return refusals.get(reason.ordinal()) + streamResets;
  }

  /// The number of writes that had to wait for the window.
  public long delayedTotal() {
    return window.delayedTotal();
  }
}
