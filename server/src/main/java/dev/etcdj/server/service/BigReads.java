package dev.etcdj.server.service;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.etcdj.proto.status.EtcdException;
import dev.etcdj.proto.status.RpcError;
import dev.etcdj.server.memory.Turns;
import dev.etcdj.server.propose.Timers;
import dev.etcdj.server.wire.WireMessage;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// Runs reads of large ranges off the loops of the calls, several at once under one budget of
/// bytes. Connections take turns, so one that asks for much does not make the others wait for all
/// of it.
///
/// An answer is written into the transport's buffers on the reading thread, too: no loop stands
/// still for it, and what the read holds of the store is free again before the client has received
/// a byte.
///
/// A read reserves a quarter of the budget until it knows its answer's length. If that does not
/// fit, it lets go of the store and is run again, before all others, when there is room.
///
/// At the limits: beyond `maxWaiting` a read is refused with "too many requests". A connection that
/// holds an eighth of the budget gets no further turn. A client that leaves its answer unread while
/// others wait for the room loses its connection.
///
/// Invariant: the bytes held are within the budget, or they are those of a single answer.
public final class BigReads {
  /// A client may take this long over an answer, and a second more for each [#BYTES_PER_SECOND].
  static final int PATIENCE_SECONDS = 5;

  private static final long BYTES_PER_SECOND = 10_000_000;
  private static final long SECOND_NANOS = 1_000_000_000L;

  /// @param readers reads that run at once
  /// @param budgetBytes answers that are being made or are on their way
  /// @param maxAnswerBytes longest answer: it has to fit into memory in one piece
  public record Limits(int readers, int maxWaiting, long budgetBytes, long maxAnswerBytes) {}

  /// Reads, and hands the answer to `send`, which is done with it when it returns. May block in the
  /// store and may be run again; an [EtcdException] thrown before there is an answer is the answer.
  interface Read {
    void run(Consumer<WireMessage> send);
  }

  /// Its mutable fields are guarded by the reads.
  private static final class Job {
    final UnaryCall<?> call;
    final Object connection;
    final Read read;
    long neededBytes;
    long heldBytes;
    long secondsLeft;
    boolean running;
    boolean postponed;
    boolean ended;

    Job(UnaryCall<?> call, Read read, long neededBytes) {
      this.call = call;
      this.connection = call.connection();
      this.read = read;
      this.neededBytes = neededBytes;
    }
  }

  private final Limits limits;
  private final Executor executor;

  @GuardedBy("this")
  private final Turns<Job> waiting = new Turns<>();

  /// Have their turn and wait for room; one for each reader at most.
  @GuardedBy("this")
  private final Queue<Job> due = new ArrayDeque<>();

  @GuardedBy("this")
  private final Set<Job> unread = new LinkedHashSet<>();

  @GuardedBy("this")
  private final Map<Object, Long> heldByConnection = new HashMap<>();

  @GuardedBy("this")
  private long heldBytes;

  @GuardedBy("this")
  private int running;

  /// @param executor has a thread for each reader; they may block in the store
  /// @param timers count the time that clients take
  public BigReads(Limits limits, Executor executor, Timers timers) {
    this.limits = limits;
    this.executor = executor;
    timers.every(SECOND_NANOS, this::secondPassed);
  }

  /// Answers `call` with what `read` makes, when its turn comes. From here on nobody else answers
  /// it. On the call's loop.
  void submit(UnaryCall<?> call, Read read) {
    Job job = new Job(call, read, limits.budgetBytes() / 4);
    synchronized (this) {
      if (waiting() >= limits.maxWaiting()) {
        throw CallErrors.overloaded();
      }
      waiting.add(job.connection, job);
    }
    call.onClose(() -> ended(job));
    startReads();
  }

  private void startReads() {
    for (Job job = admit(); job != null; job = admit()) {
      Job admitted = job;
      executor.execute(() -> run(admitted));
    }
  }

  /// The read that may begin now, with its room reserved.
  private synchronized @Nullable Job admit() {
    if (running == limits.readers()) {
      return null;
    }
    Job next = due.isEmpty() ? waiting.poll(this::mayHaveTurn) : null;
    if (next != null) {
      due.add(next);
    }
    Job job = due.peek();
    if (job == null || !fits(job)) {
      return null;
    }
    due.remove();
    hold(job, job.neededBytes);
    job.running = true;
    job.postponed = false;
    running++;
    return job;
  }

  private synchronized boolean mayHaveTurn(Object connection) {
    return heldByConnection.getOrDefault(connection, 0L) <= limits.budgetBytes() / 8;
  }

  @GuardedBy("this")
  private boolean fits(Job job) {
    long others = heldBytes - job.heldBytes;
    return others == 0 || others + job.neededBytes <= limits.budgetBytes();
  }

  /// Makes `bytes` what the job holds.
  @GuardedBy("this")
  private void hold(Job job, long bytes) {
    long more = bytes - job.heldBytes;
    job.heldBytes = bytes;
    heldBytes += more;
    heldByConnection.merge(job.connection, more, Long::sum);
    heldByConnection.remove(job.connection, 0L);
  }

  private void run(Job job) {
    UnaryCall<?> call = job.call;
    try {
      if (!hasEnded(job)) {
        job.read.run(answer -> send(job, answer));
      }
    } catch (EtcdException e) {
      call.failed(e);
    } catch (RuntimeException e) {
      call.loop().enqueue(() -> CallErrors.thrown(call, "big read", e));
    } finally {
      ran(job);
      startReads();
    }
  }

  private synchronized boolean hasEnded(Job job) {
    return job.ended;
  }

  private void send(Job job, WireMessage answer) {
    long bytes = answer.serializedSize();
    if (bytes > limits.maxAnswerBytes()) {
      throw new EtcdException(
          RpcError.Code.RESOURCE_EXHAUSTED,
          "trying to send message larger than max (%d vs. %d)"
              .formatted(bytes, limits.maxAnswerBytes()));
    }
    if (takeRoom(job, bytes)) {
      job.call.replyHere(answer);
    }
  }

  /// Whether the answer is to be written now.
  private synchronized boolean takeRoom(Job job, long bytes) {
    job.neededBytes = bytes;
    job.postponed = !fits(job);
    if (job.ended || job.postponed) {
      return false;
    }
    hold(job, bytes);
    job.secondsLeft = PATIENCE_SECONDS + bytes / BYTES_PER_SECOND;
    unread.add(job);
    return true;
  }

  private synchronized void ran(Job job) {
    running--;
    job.running = false;
    if (!unread.contains(job)) {
      hold(job, 0);
    }
    if (job.postponed && !job.ended) {
      due.add(job);
    }
  }

  /// The last byte was sent, or the client is gone. On the call's loop.
  private void ended(Job job) {
    synchronized (this) {
      job.ended = true;
      waiting.remove(job.connection, job);
      due.remove(job);
      unread.remove(job);
      // A reader that still writes the answer still takes the memory.
      if (!job.running) {
        hold(job, 0);
      }
    }
    startReads();
  }

  private void secondPassed() {
    Job slow = overdue();
    if (slow != null) {
      slow.call.disconnect();
    }
  }

  /// Counts a second. The oldest answer whose time is over, if another read needs its room.
  private synchronized @Nullable Job overdue() {
    Job oldest = null;
    for (Job job : unread) {
      if (!job.running && --job.secondsLeft < 0 && oldest == null) {
        oldest = job;
      }
    }
    Job next = due.peek();
    return next == null || fits(next) ? null : oldest;
  }

  /// Reads that wait for their turn or for room.
  synchronized int waiting() {
    return waiting.size() + due.size();
  }
}
