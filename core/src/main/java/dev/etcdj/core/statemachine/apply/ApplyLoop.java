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

/// Takes committed entries and snapshots from a bounded queue, and applies them in order. One
/// iteration applies a limited number of entries.
///
/// Any failure in this loop stops the member, because continuing would let the members' states
/// diverge. The iteration that fails throws the exception to its caller, and every later iteration
/// throws too.
public final class ApplyLoop implements Agent {
  private static final int ENTRIES_PER_ITERATION = 256;
  private static final int MAX_INLINE_ENTRIES = 16;

  private final Applier applier;
  private final SnapshotInstaller installer;
  private final BooleanSupplier mayApply;
  private final Runnable wake;
  private final ArrayBlockingQueue<ApplyTask> tasks;
  private final Queue<Runnable> betweenEntryTasks = new ConcurrentLinkedQueue<>();
  private final List<LongConsumer> listeners = new CopyOnWriteArrayList<>();

  private Consumer<Entry> entryListener = _ -> {};

  /// The task that is being applied, or null between tasks.
  @OwnedBy("apply-loop")
  private @Nullable ApplyTask current;

  /// The position of the next entry to apply, in the entry list of `current`.
  @OwnedBy("apply-loop")
  private int next;

  /// Completes when Raft has applied the configuration change at position `next`. Null if the loop
  /// is not waiting for a configuration change.
  @OwnedBy("apply-loop")
  private @Nullable CompletableFuture<ConfState> pendingConfChange;

  @OwnedBy("apply-loop")
  private @Nullable Throwable failure;

  /// Whether a shutdown aborted the installation of a snapshot. The store then holds only part of
  /// the snapshot, so the loop applies nothing more.
  @OwnedBy("apply-loop")
  private boolean installAborted;

  /// Whether the loop, while it ran inline on the `wal-sync` thread, found slow work that only the
  /// `apply-loop` thread may do.
  @OwnedBy("apply-loop")
  private boolean needsOwnThread;

  /// Whether a snapshot is being installed. The apply loop writes the field. Metrics and health
  /// checks read it, and so do the event loops, which delay serializable reads meanwhile.
  private volatile boolean installing;

  /// @param mayApply returns whether the store can accept another entry's writes. While it returns
  ///     false, entries stay queued, and the loop checks again at each wake-up.
  /// @param queueCapacity the maximum number of queued tasks; [#offer] refuses further tasks
  /// @param wake wakes the thread of this loop when there is new work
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

  /// Adds a task to the end of the queue. Only the Raft loop may call this method.
  ///
  /// @return false if the queue is full and the task was not added; offer the task again after the
  ///     `done` callback of an earlier task has run
  public boolean offer(ApplyTask task) {
    boolean added = tasks.offer(task);
    if (added) {
      wake.run();
    }
    return added;
  }

  /// Registers a listener that receives the applied index each time it advances. The listener runs
  /// on the apply loop, so it must be cheap and must not block.
  public void onApplied(LongConsumer listener) {
    listeners.add(listener);
  }

  /// Sets the listener that receives each entry after the entry is applied. After a restart, the
  /// listener also receives the replayed entries that the store already contained. The listener
  /// runs on the apply loop, so it must be cheap and must not block. Call this method before the
  /// loop starts.
  public void onEntry(Consumer<Entry> listener) {
    entryListener = listener;
  }

  /// Runs `task` on the apply loop between two entries. The task receives the index and term of the
  /// last applied entry, and sees the state exactly as that entry left it. Thread-safe.
  public <T> CompletableFuture<T> runBetweenEntries(Function<AppliedPoint, T> task) {
    CompletableFuture<T> result = new CompletableFuture<>();
    betweenEntryTasks.add(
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
  public boolean isNextIterationLong() {
    return needsOwnThread;
  }

  /// Runs one iteration inline on the `wal-sync` thread, and applies only small batches of small
  /// entries. The work must be short, because that thread cannot sync the WAL in the meantime.
  /// Without syncs the member can neither vote nor acknowledge entries, as if its disk had stalled.
  @Override
  public boolean doShortWork() {
    return runGuarded(true);
  }

  @Override
  public boolean doWork() {
    needsOwnThread = false;
    return runGuarded(false);
  }

  private boolean runGuarded(boolean runsInline) {
    if (failure != null) {
      throw new InvariantViolation("apply has failed: " + failure);
    }
    if (installAborted) {
      return false;
    }
    applier.guard().enter();
    try {
      return runOnce(runsInline);
    } catch (RuntimeException | Error e) {
      failure = e;
      throw e;
    } finally {
      applier.guard().leave();
    }
  }

  private boolean runOnce(boolean runsInline) {
    if (runsInline && (pendingConfChange != null || !betweenEntryTasks.isEmpty())) {
      needsOwnThread = true;
      return true;
    }
    CompletableFuture<ConfState> waiting = pendingConfChange;
    if (waiting != null) {
      if (!waiting.isDone()) {
        return false;
      }
      pendingConfChange = null;
      applier.finishConfChange(waiting.join());
      if (current instanceof ApplyTask.Entries task) {
        entryListener.accept(task.entries().get(next));
      }
      next++;
      notifyListeners();
      return true;
    }
    boolean worked = !runsInline && runBetweenEntryTasks();
    if (!mayApply.getAsBoolean()) {
      return worked;
    }
    ApplyTask task = current != null ? current : tasks.poll();
    if (task == null) {
      return worked || applier.idleStep(wake);
    }
    current = task;
    switch (task) {
      case ApplyTask.Entries entries -> applyEntries(entries, runsInline);
      case ApplyTask.Install _ when runsInline -> needsOwnThread = true;
      case ApplyTask.Install install -> install(install);
    }
    return true;
  }

  private boolean runBetweenEntryTasks() {
    boolean ran = false;
    for (Runnable task = betweenEntryTasks.poll(); task != null; task = betweenEntryTasks.poll()) {
      task.run();
      ran = true;
    }
    return ran;
  }

  private void applyEntries(ApplyTask.Entries task, boolean runsInline) {
    List<Entry> entries = task.entries();
    int end = Math.min(entries.size(), next + ENTRIES_PER_ITERATION);
    while (next < end && mayApply.getAsBoolean()) {
      if (runsInline
          && (entries.size() > MAX_INLINE_ENTRIES || !applier.canApplyInline(entries.get(next)))) {
        needsOwnThread = true;
        break;
      }
      CompletableFuture<ConfState> wait = applier.apply(entries.get(next), task.times());
      if (wait != null) {
        pendingConfChange = wait;
        wait.whenComplete((_, _) -> wake.run());
        break;
      }
      entryListener.accept(entries.get(next));
      next++;
    }
    notifyListeners();
    if (pendingConfChange == null && next == entries.size()) {
      finishTask(task.done());
    }
  }

  /// Whether a snapshot from the leader is being installed. Thread-safe.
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
      installAborted = true;
      return;
    }
    applier.snapshotInstalled(task.snapshot());
    installing = false;
    notifyListeners();
    finishTask(task.done());
  }

  private void finishTask(Runnable done) {
    current = null;
    next = 0;
    done.run();
    applier.completeConfChangeProposals();
  }

  private void notifyListeners() {
    long index = applier.appliedIndex();
    for (LongConsumer listener : listeners) {
      listener.accept(index);
    }
  }
}
