package dev.etcdj.core.statemachine.apply;

import dev.etcdj.core.agent.Agent;
import dev.etcdj.proto.check.InvariantViolation;
import dev.etcdj.proto.check.OwnedBy;
import dev.etcdj.raft.log.ConfState;
import dev.etcdj.raft.log.Entry;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/// Takes committed entries off a bounded queue and applies them, a bounded number per turn. What
/// fails here fails the member, because carrying on would let members diverge: the first failure
/// is thrown to the runner and again at each later turn.
public final class ApplyLoop implements Agent {
  private static final int ENTRIES_PER_TURN = 256;
  private static final int MAX_BORROWED_ENTRIES = 16;

  private final Applier applier;
  private final SnapshotInstaller installer;
  private final BooleanSupplier mayApply;
  private final Runnable wake;
  private final ArrayBlockingQueue<ApplyTask> tasks;
  private final Queue<Runnable> boundaryTasks = new ConcurrentLinkedQueue<>();
  private final List<LongConsumer> listeners = new CopyOnWriteArrayList<>();

  private Consumer<Entry> entryListener = _ -> {};

  /// The task in hand, how many of its entries are applied, and the change that it waits for.
  @OwnedBy("apply-loop")
  private @Nullable ApplyTask current;

  @OwnedBy("apply-loop")
  private int next;

  @OwnedBy("apply-loop")
  private @Nullable CompletableFuture<ConfState> awaited;

  @OwnedBy("apply-loop")
  private @Nullable Throwable failure;

  /// The member ends, and its store holds only part of a snapshot.
  @OwnedBy("apply-loop")
  private boolean cutOff;

  /// A borrowed thread has stopped before work that may take long.
  @OwnedBy("apply-loop")
  private boolean needsOwnThread;

  /// Written by the apply loop, read at a scrape.
  private volatile boolean installing;

  /// @param mayApply whether the store can take an entry's changes; while it cannot, entries wait
  ///     here and this is asked again at each wake-up
  /// @param queueCapacity tasks that may wait; at the limit [#offer] refuses
  /// @param wake tells the runner that there is work
  public ApplyLoop(
      Applier applier,
      SnapshotInstaller installer,
      BooleanSupplier mayApply,
      int queueCapacity,
      Runnable wake) {
    this.applier = applier;
    this.installer = installer;
    this.mayApply = mayApply;
    this.wake = wake;
    this.tasks = new ArrayBlockingQueue<>(queueCapacity);
  }

  /// Queues a task behind the earlier ones. Raft loop only.
  ///
  /// @return false when the queue is full; nothing was taken, offer it again after a `done`
  public boolean offer(ApplyTask task) {
    boolean taken = tasks.offer(task);
    if (taken) {
      wake.run();
    }
    return taken;
  }

  /// Calls `listener` with the applied index after each advance, on the apply loop. It must be
  /// cheap and must not block.
  public void onApplied(LongConsumer listener) {
    listeners.add(listener);
  }

  /// Calls `listener` with each entry once it is applied, on the apply loop; after a restart also
  /// with entries that the store held already. It must be cheap and must not block. Call this
  /// before the loop runs.
  public void onEntry(Consumer<Entry> listener) {
    entryListener = listener;
  }

  /// Runs `task` on the apply loop between two entries: what it reads is the state as of exactly
  /// the point it is given. Any thread.
  public <T> CompletableFuture<T> atBoundary(Function<AppliedPoint, T> task) {
    CompletableFuture<T> result = new CompletableFuture<>();
    boundaryTasks.add(
        () -> {
          try {
            result.complete(
                task.apply(new AppliedPoint(applier.appliedIndex(), applier.appliedTerm())));
          } catch (RuntimeException e) {
            result.completeExceptionally(e);
          }
        });
    wake.run();
    return result;
  }

  @Override
  public String name() {
    return "apply-loop";
  }

  @Override
  public boolean isNextTurnLong() {
    return needsOwnThread;
  }

  /// The borrowed thread is `wal-sync`. While it is here nothing becomes durable, so the member
  /// can neither vote nor acknowledge entries, and its disk looks stalled.
  @Override
  public boolean doShortWork() {
    return guardedTurn(true);
  }

  @Override
  public boolean doWork() {
    needsOwnThread = false;
    return guardedTurn(false);
  }

  private boolean guardedTurn(boolean borrowed) {
    if (failure != null) {
      throw new InvariantViolation("apply has failed: " + failure);
    }
    if (cutOff) {
      return false;
    }
    applier.guard().enter();
    try {
      return turn(borrowed);
    } catch (RuntimeException | Error e) {
      failure = e;
      throw e;
    } finally {
      applier.guard().leave();
    }
  }

  private boolean turn(boolean borrowed) {
    if (borrowed && (awaited != null || !boundaryTasks.isEmpty())) {
      needsOwnThread = true;
      return true;
    }
    CompletableFuture<ConfState> waiting = awaited;
    if (waiting != null) {
      if (!waiting.isDone()) {
        return false;
      }
      awaited = null;
      applier.finish(waiting.join());
      if (current instanceof ApplyTask.Entries task) {
        entryListener.accept(task.entries().get(next));
      }
      next++;
      advanced();
      return true;
    }
    boolean worked = !borrowed && runBoundaryTasks();
    if (!mayApply.getAsBoolean()) {
      return worked;
    }
    ApplyTask task = current != null ? current : tasks.poll();
    if (task == null) {
      return worked || applier.idleStep(wake);
    }
    current = task;
    switch (task) {
      case ApplyTask.Entries entries -> applySome(entries, borrowed);
      case ApplyTask.Install _ when borrowed -> needsOwnThread = true;
      case ApplyTask.Install install -> install(install);
    }
    return true;
  }

  private boolean runBoundaryTasks() {
    boolean ran = false;
    for (Runnable task = boundaryTasks.poll(); task != null; task = boundaryTasks.poll()) {
      task.run();
      ran = true;
    }
    return ran;
  }

  private void applySome(ApplyTask.Entries task, boolean borrowed) {
    List<Entry> entries = task.entries();
    int end = Math.min(entries.size(), next + ENTRIES_PER_TURN);
    while (next < end && mayApply.getAsBoolean()) {
      if (borrowed
          && (entries.size() > MAX_BORROWED_ENTRIES || !applier.isQuick(entries.get(next)))) {
        needsOwnThread = true;
        break;
      }
      CompletableFuture<ConfState> wait = applier.apply(entries.get(next), task.times());
      if (wait != null) {
        awaited = wait;
        wait.whenComplete((_, _) -> wake.run());
        break;
      }
      entryListener.accept(entries.get(next));
      next++;
    }
    advanced();
    if (awaited == null && next == entries.size()) {
      finished(task.done());
    }
  }

  /// Whether a leader's snapshot is being put in force, for metrics.
  public boolean isInstalling() {
    return installing;
  }

  private void install(ApplyTask.Install task) {
    if (task.snapshot().index() <= applier.appliedIndex()) {
      throw new InvariantViolation(
          "snapshot at "
              + task.snapshot().index()
              + " is not ahead of applied index "
              + applier.appliedIndex());
    }
    installing = true;
    if (!installer.install(task.snapshot())) {
      cutOff = true;
      return;
    }
    applier.installed(task.snapshot());
    installing = false;
    advanced();
    finished(task.done());
  }

  private void finished(Runnable done) {
    current = null;
    next = 0;
    done.run();
    applier.acknowledged();
  }

  private void advanced() {
    long index = applier.appliedIndex();
    for (LongConsumer listener : listeners) {
      listener.accept(index);
    }
  }
}
