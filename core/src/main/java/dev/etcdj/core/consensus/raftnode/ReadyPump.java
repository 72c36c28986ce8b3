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

/// Dispatches the contents of a `Ready`: storage work to the WAL writer, committed entries to the
/// apply loop, and all other messages to the peers.
///
/// Storage work keeps the order in which Raft produced it, even when a downstream queue is full.
@OwnedBy("raft-loop")
public final class ReadyPump {
  /// The maximum number of appends that wait here while the WAL writer's queue is full. No
  /// proposals are accepted then, so they contain only terms, votes, and one commit index per
  /// in-flight append.
  private static final int MAX_WAITING = 1024;

  private final long self;
  private final WalLog log;
  private final Predicate<WalAppend> walWriter;
  private final Runnable flushLog;
  private final Predicate<ApplyTask> applyLoop;
  private final PeerTransport peers;
  private final Deque<WalAppend> waitingForLog = new ArrayDeque<>();

  /// This queue is bounded, because Raft limits the committed entries that it releases before they
  /// are applied.
  private final Deque<ApplyTask> waitingForApply = new ArrayDeque<>();
  private final List<Message> outgoing = new ArrayList<>();
  private final AppendTimes times = new AppendTimes();

  /// The remaining messages of a `Ready` whose commit index is not durable yet. No other `Ready` is
  /// accepted until they are dispatched.
  private @Nullable List<Message> waitingForSync;

  /// The start time of the loop's current iteration, which is the timestamp of its appends.
  private long iterationStartNanos;
  private AgentGuard guard = new AgentGuard("raft-loop");
  private @Nullable Consumer<Input> raftLoop;
  private Consumer<Message> step = _ -> {};

  /// The number of appends that need an fsync and have not been confirmed yet.
  private int undurable;

  /// When the current wait for an fsync started. Each completed fsync resets it.
  private long waitingSinceNanos;

  /// The size of the entries that were submitted to the WAL and are not in the in-memory log yet.
  private long unwrittenBytes;
  private LongConsumer onSnapshotSending = _ -> {};

  /// @param walWriter submits an append, and returns false if the WAL writer's queue is full
  /// @param flushLog makes the WAL writer write the buffered records that need no fsync
  /// @param applyLoop submits a task, and returns false if the apply loop's queue is full
  public ReadyPump(
      long self,
      WalLog log,
      Predicate<WalAppend> walWriter,
      Runnable flushLog,
      Predicate<ApplyTask> applyLoop,
      PeerTransport peers) {
    this.self = self;
    this.log = log;
    this.walWriter = walWriter;
    this.flushLog = flushLog;
    this.applyLoop = applyLoop;
    this.peers = peers;
  }

  /// @param owner the guard of the Raft loop, on which all other methods are called
  /// @param step receives the responses that Raft has addressed to this member
  /// @param onSnapshotSending is called with the receiver's ID for every outgoing snapshot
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

  /// Records the start time of an iteration of the loop.
  void startIteration(long nanos) {
    iterationStartNanos = nanos;
  }

  /// Returns whether the pump can accept another `Ready`. The apply backlog does not count, because
  /// Raft already limits it. The apply loop may be blocked for minutes by a leader's snapshot or a
  /// full disk, and the member must still vote and respond to heartbeats.
  boolean acceptsReady() {
    return waitingForLog.size() < MAX_WAITING && waitingForSync == null;
  }

  /// Returns whether the loop may take client proposals, which it may not while storage is behind.
  boolean acceptsProposals() {
    return !isLogBehind() && waitingForApply.isEmpty() && waitingForSync == null;
  }

  /// Returns whether the WAL writer's queue is full.
  boolean isLogBehind() {
    return !waitingForLog.isEmpty();
  }

  /// Returns whether all appends that need an fsync are durable.
  boolean isDurable() {
    return undurable == 0;
  }

  /// Returns how long appends have waited for an fsync without any completing, or 0 if none waits.
  long syncStallNanos(long now) {
    return undurable == 0 ? 0 : now - waitingSinceNanos;
  }

  long unwrittenBytes() {
    return unwrittenBytes;
  }

  /// Returns whether committed entries wait because the apply loop's queue is full.
  boolean awaitsApply() {
    return !waitingForApply.isEmpty();
  }

  /// Flushes the WAL, so that a commit index without entries is written within one tick.
  void tick() {
    flushLog.run();
  }

  /// Resubmits the work that found a queue full.
  ///
  /// @return whether any work was accepted
  boolean retry() {
    boolean moved = false;
    while (!waitingForLog.isEmpty() && walWriter.test(waitingForLog.peekFirst())) {
      waitingForLog.removeFirst();
      moved = true;
    }
    while (!waitingForApply.isEmpty() && applyLoop.test(waitingForApply.peekFirst())) {
      waitingForApply.removeFirst();
      moved = true;
    }
    return moved;
  }

  void handle(Ready ready) {
    guard.check();
    dispatch(ready.messages(), ready.mustSync());
  }

  /// Like [#handle], but sends and applies nothing before the hard state of `ready` is durable.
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

  /// Handles a completed WAL write: adds its contents to the in-memory log, and then sends the
  /// responses that waited for it. A snapshot goes to the apply loop before Raft can release later
  /// entries.
  void written(Message.StorageAppend work, boolean durable) {
    guard.check();
    if (durable) {
      undurable--;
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

  /// Writes a snapshot record to the WAL, and runs `durable` once the record is durable.
  void writeSnapshotRecord(Checkpoint checkpoint, Runnable durable) {
    guard.check();
    WalSnapshot snapshot =
        new WalSnapshot(checkpoint.index(), checkpoint.term(), checkpoint.confState());
    submit(new WalAppend(snapshot, List.of(), null, WalAppend.Promise.DURABLE, durable));
  }

  /// Submits `work` to the WAL writer. Responses that acknowledge only durable data are sent
  /// immediately, such as when a follower learns a new commit index. That commit index is written
  /// with the next append.
  private void write(Message.StorageAppend work, boolean mustSync) {
    if (!mustSync && undurable == 0) {
      sendResponses(work.responses());
      work = work.withoutResponses();
    }
    Snapshot snapshot = work.snapshot();
    WalSnapshot snapshotRecord =
        snapshot == null
            ? null
            : new WalSnapshot(snapshot.index(), snapshot.term(), snapshot.confState());
    if (mustSync && undurable++ == 0) {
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
    if (!waitingForLog.isEmpty() || !walWriter.test(append)) {
      waitingForLog.addLast(append);
    }
  }

  private void submit(ApplyTask task) {
    if (!waitingForApply.isEmpty() || !applyLoop.test(task)) {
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
