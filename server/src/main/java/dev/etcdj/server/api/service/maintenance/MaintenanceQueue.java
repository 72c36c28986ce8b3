package dev.etcdj.server.api.service.maintenance;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.etcdj.core.pipeline.Call;
import dev.etcdj.core.pipeline.CallErrors;
import dev.etcdj.core.refusal.RefusalReason;
import java.util.LinkedHashSet;
import java.util.SequencedSet;

/// Bounds work that goes on after its caller has left. Further calls wait in order, until their
/// clients give up. Thread-safe.
final class MaintenanceQueue {
  private static final int MAX_WAITING = 1_024;

  @GuardedBy("this")
  private final SequencedSet<Runnable> waiting = new LinkedHashSet<>();

  @GuardedBy("this")
  private int free;

  MaintenanceQueue(int maxRunning) {
    this.free = maxRunning;
  }

  /// Runs `start` on the call's loop when its turn comes. Unless `start` throws, the work must call
  /// [#end] when it is done.
  void begin(Call call, Runnable start) {
    Runnable later = () -> call.loop().enqueue(() -> start(call, start));
    boolean runs;
    boolean waits;
    synchronized (this) {
      runs = free > 0;
      free -= runs ? 1 : 0;
      waits = !runs && waiting.size() < MAX_WAITING && waiting.add(later);
    }
    if (runs) {
      start(call, start);
    } else if (waits) {
      call.onClose(() -> cancel(later));
    } else {
      call.fail(RefusalReason.MAINTENANCE.exception());
    }
  }

  private void start(Call call, Runnable start) {
    boolean started = false;
    try {
      if (!call.hasEnded()) {
        start.run();
        started = true;
      }
    } catch (RuntimeException e) {
      CallErrors.failCall(call, "maintenance", e);
    } finally {
      if (!started) {
        end();
      }
    }
  }

  private synchronized void cancel(Runnable later) {
    waiting.remove(later);
  }

  void end() {
    Runnable next;
    synchronized (this) {
      if (waiting.isEmpty()) {
        free++;
        return;
      }
      next = waiting.removeFirst();
    }
    next.run();
  }
}
