package dev.etcdj.server.admission.policy;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.etcdj.core.pipeline.Call;
import dev.etcdj.core.pipeline.CallErrors;
import dev.etcdj.server.admission.FairQueue;
import dev.etcdj.server.admission.Flow;
import dev.etcdj.server.admission.WorkerThreads;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;

/// Runs short reads off the event loops when they may wait for the disk: small ranges, and the
/// chunks of RangeStreams. They have threads of their own, so they never wait behind a large list.
///
/// Flows take turns, and each open call has at most one read in the queue. A result is on the heap
/// until its loop has sent it, so only [#MAX_READS] are read or unsent at a time. Thread-safe.
public final class ColdReads {
  public static final int MAX_READS = 4;

  /// Its threads end by themselves when they are idle, so it needs no shutdown.
  private final ThreadPoolExecutor threads =
      new ThreadPoolExecutor(
          MAX_READS,
          MAX_READS,
          1,
          TimeUnit.SECONDS,
          new ArrayBlockingQueue<>(MAX_READS),
          Thread.ofPlatform().daemon().name("cold-reads-", 0).factory());

  @GuardedBy("this")
  private final FairQueue<Read<?>> waiting = new FairQueue<>();

  @GuardedBy("this")
  private final Map<Call, FairQueue<Read<?>>.Entry> places = new HashMap<>();

  @GuardedBy("this")
  private int running;

  private record Read<T>(Call call, Supplier<T> read, Consumer<T> then) {}

  ColdReads() {
    threads.allowCoreThreadTimeOut(true);
  }

  /// Runs `read` when its turn comes. The caller calls [#cancel] when the call closes.
  ///
  /// @param then runs on the call's loop. If `read` throws, the call fails instead
  public synchronized <T> void submit(Call call, Flow flow, Supplier<T> read, Consumer<T> then) {
    places.put(call, waiting.add(flow, new Read<>(call, read, then)));
    startNext();
  }

  /// Drops the read of `call` if it still waits.
  public synchronized void cancel(Call call) {
    var place = places.remove(call);
    if (place != null) {
      place.close();
    }
  }

  @GuardedBy("this")
  private void startNext() {
    var next = running < MAX_READS ? waiting.peek() : null;
    if (next != null) {
      cancel(next.item().call);
      running++;
      try {
        threads.execute(() -> run(next.item()));
      } catch (OutOfMemoryError noThread) {
        // To block the event loop for one read is better than to lose the call.
        WorkerThreads.logFailure("cold-reads", noThread);
        run(next.item());
      }
    }
  }

  private <T> void run(Read<T> read) {
    Supplier<T> outcome = attempt(read.read);
    read.call.loop().enqueue(() -> finish(read, outcome));
  }

  private static <T> Supplier<T> attempt(Supplier<T> read) {
    try {
      T result = read.get();
      return () -> result;
    } catch (RuntimeException e) {
      return () -> {
        throw e;
      };
    }
  }

  private <T> void finish(Read<T> read, Supplier<T> outcome) {
    try {
      if (!read.call.hasEnded()) {
        read.then.accept(outcome.get());
      }
    } catch (RuntimeException e) {
      CallErrors.failCall(read.call, "read", e);
    } finally {
      synchronized (this) {
        running--;
        startNext();
      }
    }
  }
}
