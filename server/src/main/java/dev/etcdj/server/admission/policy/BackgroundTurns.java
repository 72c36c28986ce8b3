package dev.etcdj.server.admission.policy;

import dev.etcdj.core.pipeline.CallExecutor;
import dev.etcdj.server.admission.FairQueue;
import dev.etcdj.server.admission.Flow;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;

/// Divides the background turns of each event loop among flows, so that a thousand streams that
/// catch up on one prefix get no more turns than one stream on another. The loop decides when a
/// turn is, and this class whose it is.
///
/// Each queue belongs to its loop, and is dropped when it is empty.
public final class BackgroundTurns {
  private final Map<Object, FairQueue<Runnable>> queues = new ConcurrentHashMap<>();

  /// As [CallExecutor#enqueueBackground].
  public void enqueue(CallExecutor loop, Flow flow, Runnable task) {
    FairQueue<Runnable> queue = queues.computeIfAbsent(loop.thread(), _ -> new FairQueue<>());
    // The task may run in another call's turn, and its failure must end its own call.
    var _ = queue.add(flow, () -> loop.execute(task));
    loop.enqueueBackground(() -> runNext(loop, queue));
  }

  private void runNext(CallExecutor loop, FairQueue<Runnable> queue) {
    var next = Objects.requireNonNull(queue.peek(), "each turn has a task");
    next.close();
    if (queue.queued() == 0) {
      queues.remove(loop.thread());
    }
    next.item().run();
  }
}
