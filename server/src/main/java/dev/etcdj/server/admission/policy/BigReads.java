package dev.etcdj.server.admission.policy;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.etcdj.core.pipeline.CallErrors;
import dev.etcdj.core.pipeline.UnaryCall;
import dev.etcdj.core.pipeline.UnaryLifecycle;
import dev.etcdj.core.refusal.RefusalReason;
import dev.etcdj.core.statemachine.wire.PagedReplies;
import dev.etcdj.mvcc.CompactionHold;
import dev.etcdj.mvcc.ReadTooLargeException;
import dev.etcdj.proto.status.EtcdException;
import dev.etcdj.proto.status.RpcError;
import dev.etcdj.proto.wire.WireMessage;
import dev.etcdj.server.admission.FairQueue;
import dev.etcdj.server.admission.Flow;
import dev.etcdj.server.admission.MemoryQueue;
import dev.etcdj.server.admission.Waiter;
import dev.etcdj.server.admission.WorkerThreads;
import dev.etcdj.server.durable.snapshot.ListSpool;
import java.nio.file.Path;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Runs reads of large ranges off the event loops. The reading thread also writes the response into
/// the transport's buffers, so no loop stalls, and the read transaction never waits for the client.
///
/// Flows take turns, and beyond `maxWaiting` a read of the longest queue is refused.
///
/// A response is written whole only while memory is plentiful. Otherwise its own thread reads it
/// in pages, as fast as the client takes them, so a slow client keeps nobody waiting. If not even a
/// page has room, or all threads are taken, the read runs again when its turn comes.
public final class BigReads {
  /// What the transport holds of a response that it sends in pieces.
  public static final int PIECE_BYTES = 192 << 10;

  /// What the thread that sends the pieces touches of its stack.
  private static final int STACK_BYTES = 64 << 10;

  private static final int MAX_RUNNING = 4;

  /// @param maxResponseBytes the largest response on a transport that cannot send it in pieces
  /// @param spoolFolder see [ListSpool]
  public record Limits(int maxWaiting, long maxResponseBytes, @Nullable Path spoolFolder) {}

  /// Reads, and hands the response to `send`, which is done with it when it returns. May block in
  /// the store and may be run again. An [EtcdException] that it throws is the call's error.
  public interface Read {
    void run(Consumer<WireMessage> send);
  }

  private final Limits limits;
  private final MemoryQueue memory;
  private final MemoryQueue threads;
  private final Executor executor;
  private final ListSpool spool;

  @GuardedBy("this")
  private final FairQueue<Job> queue = new FairQueue<>();

  @GuardedBy("this")
  private int running;

  /// @param threads has a slot for each response that may be sent in pieces at a time
  /// @param executor its threads may block in the store; at most four reads are given to it at once
  public BigReads(Limits limits, MemoryQueue memory, MemoryQueue threads, Executor executor) {
    this.limits = limits;
    this.memory = memory;
    this.threads = threads;
    this.spool = new ListSpool(limits.spoolFolder(), WorkerThreads::tryStart);
    this.executor = executor;
  }

  /// Responds to `call` with what `read` builds, when its turn comes. From here on nothing else
  /// responds to it. On the call's loop.
  ///
  /// @param paged builds the same response without its key-values, which it reads when it is
  ///     written. It is used if memory is short, or if `read` throws
  ///     [ReadTooLargeException]
  public void submit(UnaryCall<?> call, Flow flow, Read read, Supplier<PagedReplies.Reply> paged) {
    Job job = new Job(call, flow, read, paged);
    call.onClose(job::callClosed);
    enqueue(job);
  }

  private void enqueue(Job job) {
    Job refused = null;
    synchronized (this) {
      if (!job.closed) {
        job.place = queue.open(job.flow, "", job.connection, job);
        job.place.enqueue(1);
      }
      if (queue.queued() > limits.maxWaiting()) {
        refused = queue.lastOfLongest().item();
        dequeue(refused);
      }
    }
    if (refused != null) {
      refused.failed(RefusalReason.READ_QUEUE.exception());
    }
    startNext();
  }

  private synchronized void dequeue(Job job) {
    if (job.place != null) {
      job.place.close();
      job.place = null;
    }
  }

  private void startNext() {
    for (Job job = next(); job != null; job = next()) {
      try {
        executor.execute(job);
      } catch (RejectedExecutionException stopping) {
        job.failed(CallErrors.stopped());
        finished(job);
      }
    }
  }

  private synchronized @Nullable Job next() {
    var next = running < MAX_RUNNING ? queue.peek() : null;
    if (next == null) {
      return null;
    }
    Job job = next.item();
    dequeue(job);
    job.users.incrementAndGet();
    running++;
    return job;
  }

  private void finished(Job job) {
    synchronized (this) {
      running--;
    }
    job.leave();
  }

  private final class Job implements Waiter, Runnable {
    private final UnaryCall<?> call;
    private final Flow flow;
    private final Object connection;
    private final Read read;
    private final Supplier<PagedReplies.Reply> paged;
    private final MemoryQueue.Reservation reservation;
    private final MemoryQueue.Reservation thread;

    /// One for the open call and one for each run; the last one releases the reservation. A reader
    /// that still writes the response of a closed call still uses the memory.
    private final AtomicInteger users = new AtomicInteger(1);

    // Written by the call's loop, read by the reader.
    private volatile boolean closed;

    /// Set while it waits for a thread. The lock of [BigReads] guards it.
    private FairQueue<Job>.@Nullable Entry place;

    /// Whether `read` has turned out to be too large. Used by one run at a time.
    private boolean needsPages;

    /// Whether it has asked for `thread`, which it then holds in each later run.
    private boolean askedForThread;

    Job(UnaryCall<?> call, Flow flow, Read read, Supplier<PagedReplies.Reply> paged) {
      this.paged = paged;
      this.call = call;
      this.flow = flow;
      this.connection = call.connection();
      this.read = read;
      this.reservation = memory.newReservation(connection, () -> flow, this);
      this.thread = threads.newReservation(connection, () -> flow, this);
    }

    @Override
    public void granted() {
      enqueue(this);
    }

    @Override
    public void failed(EtcdException why) {
      call.failed(why);
    }

    @Override
    public void run() {
      try {
        if (!closed) {
          if (call instanceof UnaryLifecycle<?> lifecycle) {
            lifecycle.record().capacityGranted();
          }
          respond();
        }
      } catch (EtcdException e) {
        reservation.release();
        call.failed(e);
      } catch (RuntimeException e) {
        reservation.release();
        call.loop().enqueue(() -> CallErrors.failCall(call, "big read", e));
      } finally {
        finished(this);
        startNext();
      }
    }

    private void respond() {
      if (!needsPages && readInPlace()) {
        return;
      }
      needsPages = true;
      PagedReplies.Reply response = paged.get();
      if (isSentInPieces(response.message())) {
        if (reserveThread()) {
          sendInPieces(response);
        }
      } else {
        askedForThread = false;
        thread.release();
        send(response.message());
      }
    }

    /// @return false if the response has to be read in pages
    private boolean readInPlace() {
      boolean[] tooLarge = {false};
      try {
        read.run(
            response -> {
              tooLarge[0] = isSentInPieces(response);
              if (!tooLarge[0]) {
                send(response);
              }
            });
      } catch (ReadTooLargeException e) {
        return false;
      }
      return !tooLarge[0];
    }

    private boolean isSentInPieces(WireMessage response) {
      int bytes = response.serializedSize();
      return call.canPace() && bytes > PIECE_BYTES && !reservation.reserveIfPlentiful(bytes);
    }

    private boolean reserve(long bytes) {
      boolean reserved = !closed && reservation.reserve(bytes);
      if (!reserved) {
        memory.shed(limits.maxWaiting(), RefusalReason.READ_QUEUE);
      }
      return reserved;
    }

    private boolean reserveThread() {
      if (askedForThread) {
        return true;
      }
      askedForThread = true;
      // The holders of the threads may be waiting for this memory.
      reservation.release();
      boolean reserved = thread.reserve(1);
      if (!reserved) {
        threads.shed(limits.maxWaiting(), RefusalReason.READ_QUEUE);
      }
      return reserved;
    }

    private void sendInPieces(PagedReplies.Reply measured) {
      CompactionHold hold = CompactionHold.on(measured.ranges().getFirst());
      boolean started = false;
      try {
        PagedReplies.Reply response = measured;
        if (!hold.protect(response.ranges())) {
          // A compaction came during the measurement. None can pass the second one.
          response = paged.get();
          var _ = hold.protect(response.ranges());
        }
        if (reserve(PIECE_BYTES + STACK_BYTES + response.heapBytes())) {
          startSending(response.message(), hold);
          started = true;
        }
      } finally {
        if (!started) {
          hold.close();
        }
      }
    }

    private void startSending(WireMessage pages, CompactionHold hold) {
      users.incrementAndGet();
      Runnable send =
          () -> {
            try {
              spool.send(pages, hold, response -> call.replyFromWorker(response, true));
            } finally {
              leave();
            }
          };
      if (!WorkerThreads.tryStart("paged-read", send)) {
        leave();
        throw RefusalReason.READ_QUEUE.exception();
      }
    }

    private void send(WireMessage response) {
      long bytes = response.serializedSize();
      if (bytes > limits.maxResponseBytes()) {
        throw new EtcdException(
            RpcError.Code.RESOURCE_EXHAUSTED,
            "trying to send message larger than max (%d vs. %d)"
                .formatted(bytes, limits.maxResponseBytes()));
      }
      if (reserve(bytes)) {
        call.replyFromWorker(response, false);
      }
    }

    void callClosed() {
      closed = true;
      dequeue(this);
      leave();
    }

    private void leave() {
      if (users.decrementAndGet() == 0) {
        reservation.release();
        thread.release();
      }
    }
  }
}
