package dev.etcdj.core.consensus.raftnode;

import dev.etcdj.core.agent.AgentGuard;
import dev.etcdj.core.consensus.peer.PeerTransport;
import dev.etcdj.core.statemachine.apply.ApplyTask;
import dev.etcdj.core.statemachine.apply.EntryTimes;
import dev.etcdj.proto.check.OwnedBy;
import dev.etcdj.raft.Ready;
import dev.etcdj.raft.log.MemoryLog;
import dev.etcdj.raft.log.Snapshot;
import dev.etcdj.raft.message.Message;
import dev.etcdj.wal.WalAppend;
import dev.etcdj.wal.record.WalSnapshot;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/// Dispatches the messages of a `Ready`: appends to the WAL writer, committed entries to the apply
/// loop, and all other messages to the peers.
///
/// This is the protocol of etcd/raft's `AsyncStorageWrites`. Raft requests storage work with the
/// messages `StorageAppend` and `StorageApply`, and does not wait for the work. Each of these
/// messages carries the responses that must be delivered when its work is done.
///
/// If the queue of the WAL writer or of the apply loop is full, the work waits here, and is
/// submitted later in the order in which Raft produced it.
@OwnedBy("raft-loop")
public final class ReadyPump {
  /// The maximum length of `waitingForWal`. The waiting appends use little memory: no new entries
  /// are accepted while the WAL writer's queue is full, so further appends contain only a term, a
  /// vote or a commit index.
  private static final int MAX_WAITING = 1024;

  private final long self;
  private final WalLog log;

  /// Calls `WalWriter.submit`: `test` queues the append, or returns false if the queue is full.
  private final Predicate<WalAppend> trySubmitToWal;
  private final Runnable flushWal;

  /// Calls `ApplyLoop.offer`: `test` queues the task, or returns false if the queue is full.
  private final Predicate<ApplyTask> trySubmitToApplyLoop;
  private final PeerTransport peers;

  /// The appends that wait because the WAL writer's queue is full.
  private final Deque<WalAppend> waitingForWal = new ArrayDeque<>();

  /// The tasks that wait because the apply loop's queue is full. This queue needs no limit, because
  /// Raft limits how many committed entries it hands out before they are applied.
  private final Deque<ApplyTask> waitingForApply = new ArrayDeque<>();
  private final List<Message> outgoing = new ArrayList<>();
  private final AppendTimes times = new AppendTimes();

  /// The messages that [#handleAfterSync] holds back until the commit index of their `Ready` is
  /// durable, or null if there are none. No other `Ready` is accepted until they are dispatched.
  private @Nullable List<Message> waitingForSync;

  /// The time at which the Raft loop's current iteration started. This class uses it as the current
  /// time.
  private long iterationStartNanos;
  private AgentGuard guard = new AgentGuard("raft-loop");
  private @Nullable Consumer<Input> raftLoop;
  private Consumer<Message> step = _ -> {};

  /// The number of WAL appends that need an fsync and that the WAL writer has not yet reported as
  /// durable.
  private int appendsAwaitingFsync;

  /// The time since which appends have been waiting for an fsync. It restarts whenever an append
  /// becomes durable.
  private long waitingSinceNanos;

  /// The size of the entries that are on their way to the WAL. [#written] moves them to the
  /// in-memory log.
  private long unwrittenBytes;
  private LongConsumer onSnapshotSending = _ -> {};

  /// @param trySubmitToWal submits an append, and returns false if the WAL writer's queue is full
  /// @param flushWal makes the WAL writer write the buffered records that need no fsync
  /// @param trySubmitToApplyLoop submits a task, and returns false if the apply loop's queue is
  ///     full
  public ReadyPump(
      long self,
      WalLog log,
      Predicate<WalAppend> trySubmitToWal,
      Runnable flushWal,
      Predicate<ApplyTask> trySubmitToApplyLoop,
      PeerTransport peers) {
    this.self = self;
    this.log = log;
    this.trySubmitToWal = trySubmitToWal;
    this.flushWal = flushWal;
    this.trySubmitToApplyLoop = trySubmitToApplyLoop;
    this.peers = peers;
  }

  /// Connects this pump to the Raft loop.
  ///
  /// @param owner checks that the calling thread is running the Raft loop
  /// @param raftLoop queues an input for the Raft loop; any thread may call it
  /// @param step passes Raft a response that is addressed to this member
  /// @param onSnapshotSending is called with the follower's ID for every outgoing snapshot
  void connect(
      AgentGuard owner,
      Consumer<Input> raftLoop,
      Consumer<Message> step,
      LongConsumer onSnapshotSending) {
    this.guard = owner;
    this.raftLoop = raftLoop;
    this.step = step;
    this.onSnapshotSending = onSnapshotSending;
  }

  PeerTransport peers() {
    return peers;
  }

  /// Records the time at which an iteration of the Raft loop starts.
  void startIteration(long nanos) {
    iterationStartNanos = nanos;
  }

  /// Returns whether the pump can accept another `Ready`. It cannot while too many appends wait for
  /// the WAL writer, or while [#handleAfterSync] holds messages back.
  ///
  /// Tasks that wait for the apply loop do not count, because Raft already limits them. Also, the
  /// apply loop may be blocked for minutes by installing a snapshot or by a full disk, and the
  /// member must still vote and respond to heartbeats during that time.
  boolean acceptsReady() {
    return waitingForWal.size() < MAX_WAITING && waitingForSync == null;
  }

  /// Returns whether the Raft loop may pass more proposals to Raft. It may not while the queue of
  /// the WAL writer or of the apply loop is full, or while [#handleAfterSync] holds messages back.
  boolean acceptsProposals() {
    return !isWalBehind() && waitingForApply.isEmpty() && waitingForSync == null;
  }

  /// Returns whether the WAL writer's queue is full.
  boolean isWalBehind() {
    return !waitingForWal.isEmpty();
  }

  /// Returns whether all appends that need an fsync are durable.
  boolean isDurable() {
    return appendsAwaitingFsync == 0;
  }

  /// Returns how long appends have been waiting for an fsync, counted from the last completed fsync
  /// if that is later. Returns 0 if no append is waiting.
  long syncStallNanos(long now) {
    return appendsAwaitingFsync == 0 ? 0 : now - waitingSinceNanos;
  }

  long unwrittenBytes() {
    return unwrittenBytes;
  }

  /// Returns whether committed entries wait because the apply loop's queue is full.
  boolean awaitsApply() {
    return !waitingForApply.isEmpty();
  }

  /// Makes the WAL writer write its buffered records. A new commit index is normally written with
  /// the next entries, and this ensures that it is written within one tick if no entries follow.
  void tick() {
    flushWal.run();
  }

  /// Resubmits the work that is waiting because the queue of the WAL writer or of the apply loop
  /// was full.
  ///
  /// @return whether either queue accepted any work
  boolean retry() {
    boolean moved = false;
    while (!waitingForWal.isEmpty() && trySubmitToWal.test(waitingForWal.peekFirst())) {
      waitingForWal.removeFirst();
      moved = true;
    }
    while (!waitingForApply.isEmpty() && trySubmitToApplyLoop.test(waitingForApply.peekFirst())) {
      waitingForApply.removeFirst();
      moved = true;
    }
    return moved;
  }

  void handle(Ready ready) {
    guard.check();
    dispatch(ready.messages(), ready.mustSync());
  }

  /// Like [#handle], but sends no message and applies no entry until the hard state of `ready`,
  /// which includes the commit index, is durable. Only the WAL append is submitted immediately.
  void handleAfterSync(Ready ready) {
    guard.check();
    List<Message> rest = new ArrayList<>();
    for (Message message : ready.messages()) {
      if (message instanceof Message.StorageAppend work) {
        write(work, true);
      } else {
        rest.add(message);
      }
    }
    waitingForSync = rest;
  }

  private void dispatch(List<Message> messages, boolean mustSync) {
    for (Message message : messages) {
      switch (message) {
        case Message.StorageAppend work -> write(work, mustSync || work.snapshot() != null);
        case Message.StorageApply work -> apply(work);
        case Message.InstallSnapshot snapshot -> {
          onSnapshotSending.accept(snapshot.to());
          outgoing.add(snapshot);
        }
        case Message.Remote remote -> outgoing.add(remote);
        case Message.Local local ->
            throw new IllegalStateException("local message in a Ready: " + local);
      }
    }
    flushOutgoing();
  }

  /// Handles a completed WAL write: adds the written data to the in-memory log, and then sends the
  /// responses that waited for the write. If the write contains a snapshot, the snapshot goes to
  /// the apply loop before the responses go to Raft, so it is installed before later entries are
  /// applied.
  void written(Message.StorageAppend work, boolean durable) {
    guard.check();
    if (durable) {
      appendsAwaitingFsync--;
      waitingSinceNanos = iterationStartNanos;
    }
    Snapshot snapshot = work.snapshot();
    if (snapshot != null) {
      log.applySnapshot(snapshot);
      submit(new ApplyTask.Install(snapshot, () -> {}));
    }
    if (work.hardState() != null) {
      log.memory().setHardState(work.hardState());
    }
    log.memory().append(work.entries());
    if (!work.entries().isEmpty()) {
      times.durable(work.entries().getLast().index(), iterationStartNanos);
    }
    unwrittenBytes -= MemoryLog.heapBytesOf(work.entries());
    sendResponses(work.responses());
    if (waitingForSync != null && isDurable()) {
      dispatch(waitingForSync, false);
      waitingForSync = null;
    }
    flushOutgoing();
  }

  private void sendResponses(List<Message> responses) {
    for (Message response : responses) {
      if (response.to() == self) {
        step.accept(response);
      } else {
        outgoing.add(response);
      }
    }
  }

  /// Writes a snapshot record for `checkpoint` to the WAL. The WAL writer runs the callback
  /// `durable` once the record is durable.
  void writeSnapshotRecord(Checkpoint checkpoint, Runnable durable) {
    guard.check();
    WalSnapshot snapshot =
        new WalSnapshot(checkpoint.index(), checkpoint.term(), checkpoint.confState());
    submit(new WalAppend(snapshot, List.of(), null, WalAppend.Promise.DURABLE, durable));
  }

  /// Submits `work` to the WAL writer. Its responses normally wait until the write has completed.
  /// They are sent immediately if neither this append nor an earlier one is waiting for an fsync,
  /// because everything that they acknowledge is then already durable. This happens, for example,
  /// when a follower only learns a new commit index, which is written to the WAL later.
  private void write(Message.StorageAppend work, boolean mustSync) {
    if (!mustSync && appendsAwaitingFsync == 0) {
      sendResponses(work.responses());
      work = work.withoutResponses();
    }
    Snapshot snapshot = work.snapshot();
    WalSnapshot snapshotRecord =
        snapshot == null
            ? null
            : new WalSnapshot(snapshot.index(), snapshot.term(), snapshot.confState());
    if (mustSync && appendsAwaitingFsync++ == 0) {
      waitingSinceNanos = iterationStartNanos;
    }
    unwrittenBytes += MemoryLog.heapBytesOf(work.entries());
    WalAppend.Promise promise =
        mustSync
            ? WalAppend.Promise.DURABLE
            : work.responses().isEmpty() ? WalAppend.Promise.NONE : WalAppend.Promise.ORDERED;
    if (!work.entries().isEmpty()) {
      times.appended(work.entries().getLast().index(), iterationStartNanos);
    }
    Input.Written written = new Input.Written(work, mustSync);
    submit(
        new WalAppend(
            snapshotRecord,
            work.entries(),
            work.hardState(),
            promise,
            () -> notifyRaftLoop(written)));
  }

  private void apply(Message.StorageApply work) {
    EntryTimes entryTimes =
        work.entries().isEmpty()
            ? EntryTimes.UNKNOWN
            : times.committed(work.entries().getLast().index(), iterationStartNanos);
    submit(
        new ApplyTask.Entries(
            work.entries(), entryTimes, () -> notifyRaftLoop(new Input.Applied(work))));
  }

  private void submit(WalAppend append) {
    if (!waitingForWal.isEmpty() || !trySubmitToWal.test(append)) {
      waitingForWal.addLast(append);
    }
  }

  private void submit(ApplyTask task) {
    if (!waitingForApply.isEmpty() || !trySubmitToApplyLoop.test(task)) {
      waitingForApply.addLast(task);
    }
  }

  private void flushOutgoing() {
    if (!outgoing.isEmpty()) {
      peers.send(List.copyOf(outgoing));
      outgoing.clear();
    }
  }

  private void notifyRaftLoop(Input input) {
    Consumer<Input> to = raftLoop;
    if (to == null) {
      throw new IllegalStateException("not connected");
    }
    to.accept(input);
  }
}
