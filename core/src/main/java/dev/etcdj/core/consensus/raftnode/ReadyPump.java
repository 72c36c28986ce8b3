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

/// Takes a `Ready` apart: storage work to the log writer, committed entries to the apply loop,
/// the rest to the peers.
///
/// The order of storage work is the order raft gave it, whatever the queues behind it accept.
@OwnedBy("raft-loop")
public final class ReadyPump {
  /// Storage work that may wait here while the log writer's queue is full. No proposal is taken
  /// then, so it has to carry only terms, votes, and a commit for each append that is in flight.
  private static final int MAX_WAITING = 1024;

  private final long self;
  private final WalLog log;
  private final Predicate<WalAppend> walWriter;
  private final Runnable flushLog;
  private final Predicate<ApplyTask> applyLoop;
  private final PeerTransport peers;
  private final Deque<WalAppend> waitingForLog = new ArrayDeque<>();

  /// Bounded by what raft hands out before anything of it is applied.
  private final Deque<ApplyTask> waitingForApply = new ArrayDeque<>();
  private final List<Message> outgoing = new ArrayList<>();
  private final AppendTimes times = new AppendTimes();

  /// The rest of one `Ready`, until its commit index is durable. No other is taken meanwhile.
  private @Nullable List<Message> waitingForSync;

  /// When the loop's turn began: by this its appends are timed.
  private long turnNanos;
  private AgentGuard guard = new AgentGuard("raft-loop");
  private @Nullable Consumer<Input> answers;
  private Consumer<Message> step = _ -> {};

  /// Appends that must be durable and are not yet known to be.
  private int undurable;

  /// Since when the first of these waits, or when the one before it became durable.
  private long waitingSinceNanos;

  /// Weight of the entries that the log writer has and the log in memory does not.
  private long unwrittenBytes;
  private LongConsumer snapshotLeaves = _ -> {};

  /// @param walWriter takes an append, or refuses it while its queue is full
  /// @param flushLog has the log writer write what need not be synced
  /// @param applyLoop takes a task, or refuses it while its queue is full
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

  /// @param owner the loop, inside which all else here is called
  /// @param step receives raft's promises to itself
  /// @param snapshotLeaves told the receiver of every snapshot that is handed to the peers
  void connect(
      AgentGuard owner,
      Consumer<Input> answers,
      Consumer<Message> step,
      LongConsumer snapshotLeaves) {
    this.guard = owner;
    this.answers = answers;
    this.step = step;
    this.snapshotLeaves = snapshotLeaves;
  }

  /// Where messages to others go.
  PeerTransport peers() {
    return peers;
  }

  /// A turn of the loop begins.
  void turnBegins(long nanos) {
    turnNanos = nanos;
  }

  /// Whether another `Ready` may be taken. What waits to be applied has no say: raft itself hands
  /// out only so many bytes that are not applied. A member whose apply loop is busy for minutes,
  /// with a leader's snapshot or a full disk, has to go on voting and answering heartbeats.
  boolean accepts() {
    return waitingForLog.size() < MAX_WAITING && waitingForSync == null;
  }

  /// Whether client proposals may be taken: not while the disk is behind.
  boolean acceptsProposals() {
    return !isLogBehind() && waitingForApply.isEmpty() && waitingForSync == null;
  }

  /// Whether the log writer's queue is full.
  boolean isLogBehind() {
    return !waitingForLog.isEmpty();
  }

  /// Whether everything that must be durable is.
  boolean isDurable() {
    return undurable == 0;
  }

  /// How long nothing has become durable although something must; 0 when nothing must.
  long syncStallNanos(long now) {
    return undurable == 0 ? 0 : now - waitingSinceNanos;
  }

  long unwrittenBytes() {
    return unwrittenBytes;
  }

  /// Whether committed entries wait for a place in the apply loop's queue.
  boolean awaitsApply() {
    return !waitingForApply.isEmpty();
  }

  /// Bounds how long a commit index that came alone waits to be written.
  void tick() {
    flushLog.run();
  }

  /// Offers again what did not fit.
  ///
  /// @return whether anything fitted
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
          snapshotLeaves.accept(snapshot.to());
          outgoing.add(snapshot);
        }
        case Message.Remote remote -> outgoing.add(remote);
        case Message.Local local ->
            throw new IllegalStateException("local message in a Ready: " + local);
      }
    }
    flushOutgoing();
  }

  /// The log writer is done: what it wrote becomes the durable log, then the promises that waited
  /// for it are kept. A snapshot goes to the apply loop before raft may hand out later entries.
  void written(Message.StorageAppend work, boolean durable) {
    guard.check();
    if (durable) {
      undurable--;
      waitingSinceNanos = turnNanos;
    }
    Snapshot snapshot = work.snapshot();
    if (snapshot != null) {
      log.applySnapshot(snapshot);
      hand(new ApplyTask.Install(snapshot, () -> {}));
    }
    if (work.hardState() != null) {
      log.memory().setHardState(work.hardState());
    }
    log.memory().append(work.entries());
    if (!work.entries().isEmpty()) {
      times.durable(work.entries().getLast().index(), turnNanos);
    }
    unwrittenBytes -= MemoryLog.heapBytesOf(work.entries());
    promise(work.responses());
    if (waitingForSync != null && isDurable()) {
      dispatch(waitingForSync, false);
      waitingForSync = null;
    }
    flushOutgoing();
  }

  private void promise(List<Message> responses) {
    for (Message response : responses) {
      if (response.to() == self) {
        step.accept(response);
      } else {
        outgoing.add(response);
      }
    }
  }

  /// Writes a snapshot mark, then lets go of the log before it.
  void mark(Checkpoint checkpoint, Runnable durable) {
    guard.check();
    WalSnapshot snapshot =
        new WalSnapshot(checkpoint.index(), checkpoint.term(), checkpoint.confState());
    hand(new WalAppend(snapshot, List.of(), null, WalAppend.Promise.DURABLE, durable));
  }

  /// A promise about what is durable already, as a follower's when it learns a commit index, waits
  /// for no disk: it is kept at once, and the commit index is written with whatever comes next.
  private void write(Message.StorageAppend work, boolean mustSync) {
    if (!mustSync && undurable == 0) {
      promise(work.responses());
      work = work.withoutResponses();
    }
    Snapshot snapshot = work.snapshot();
    WalSnapshot mark =
        snapshot == null
            ? null
            : new WalSnapshot(snapshot.index(), snapshot.term(), snapshot.confState());
    if (mustSync && undurable++ == 0) {
      waitingSinceNanos = turnNanos;
    }
    unwrittenBytes += MemoryLog.heapBytesOf(work.entries());
    WalAppend.Promise promise =
        mustSync
            ? WalAppend.Promise.DURABLE
            : work.responses().isEmpty() ? WalAppend.Promise.NONE : WalAppend.Promise.ORDERED;
    if (!work.entries().isEmpty()) {
      times.appended(work.entries().getLast().index(), turnNanos);
    }
    Input.Written written = new Input.Written(work, mustSync);
    hand(new WalAppend(mark, work.entries(), work.hardState(), promise, () -> answer(written)));
  }

  private void apply(Message.StorageApply work) {
    EntryTimes passed =
        work.entries().isEmpty()
            ? EntryTimes.UNKNOWN
            : times.committed(work.entries().getLast().index(), turnNanos);
    hand(new ApplyTask.Entries(work.entries(), passed, () -> answer(new Input.Applied(work))));
  }

  private void hand(WalAppend append) {
    if (!waitingForLog.isEmpty() || !walWriter.test(append)) {
      waitingForLog.addLast(append);
    }
  }

  private void hand(ApplyTask task) {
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

  private void answer(Input input) {
    Consumer<Input> to = answers;
    if (to == null) {
      throw new IllegalStateException("not connected");
    }
    to.accept(input);
  }
}
