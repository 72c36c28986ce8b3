package dev.etcdj.core.consensus.raftnode;

import dev.etcdj.proto.check.OwnedBy;
import dev.etcdj.raft.RawNode;
import dev.etcdj.raft.Status.ProgressView;
import dev.etcdj.raft.log.Entry;
import dev.etcdj.raft.log.MemoryLog;
import dev.etcdj.wal.Retention;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Decides how long an entry stays in memory, in the log that followers get, and in the WAL.
///
/// - **Memory.** An entry leaves when it is applied, and sent to the followers that keep up.
/// - **The log** keeps `catchupEntries` applied entries (RAFT-150). It keeps more for the receiver
///   of a snapshot until that has caught up (RAFT-153), and for any follower of a large store.
/// - **The WAL.** Every `snapshotCount` entries the store is made durable (a [Checkpoint]), a
///   snapshot record is written, and the segments before it are released (RAFT-151). A leader
///   retains those that a follower needs.
///
/// An entry that [LearnerAdditions] finds is not replayed once it is applied. A follower that lacks
/// it gets a snapshot, and a checkpoint follows at once, so that any program that starts on this
/// WAL begins behind it.
///
/// Invariant: no snapshot record and no release lies past the index that the store has durably
/// committed.
@OwnedBy("raft-loop")
public final class LogCompactor {
  private static final Logger LOG = LoggerFactory.getLogger(LogCompactor.class);

  /// From this size of the store on, a snapshot costs more than any number of entries. Retained
  /// segments may take this much, or twice the size of the store.
  static final long LARGE_STORE_BYTES = 1L << 30;

  /// The most memory that the log takes while applied entries wait to be sent. A distant follower's
  /// window is often full for a moment, and each response would otherwise start a read.
  private static final long MAX_UNSENT_BYTES = 4 << 20;

  /// The receiver of a snapshot keeps its place until it has been near or silent for this long
  /// (LIM-31). It acknowledges the snapshot before the install, during which it falls behind again.
  private static final long RECEIVER_NANOS = 30_000_000_000L;

  /// @param index one that the snapshot contains
  private record Receiver(long index, long keptUntilNanos) {}

  /// How much of the log is kept.
  ///
  /// @param snapshotCount applied entries between two checkpoints
  /// @param checkpointBytes and their weight
  /// @param catchupEntries applied entries that a follower can get instead of a snapshot
  /// @param compactionInterval applied entries between two compactions of the log (LIM-30)
  /// @param memoryBytes entries that wait to be applied may take three times this on a leader, and
  ///     one and a half times on a follower
  public record Limits(
      long snapshotCount,
      long checkpointBytes,
      long catchupEntries,
      long compactionInterval,
      long memoryBytes) {}

  /// The store and the WAL's writer.
  ///
  /// @param storeBytes gives the size of the store in use
  /// @param release releases the segments that hold only entries up to an index
  /// @param retain keeps released segments
  public record Storage(
      Checkpointer checkpointer,
      LongSupplier storeBytes,
      LongConsumer release,
      Consumer<Retention> retain) {}

  private final RawNode node;
  private final WalLog log;
  private final Storage storage;
  private final Limits limits;

  /// The followers that were sent a snapshot lately, by their IDs.
  private final Map<Long, Receiver> receivers = new HashMap<>();

  private Consumer<Input> answers = _ -> {};

  /// The last applied entry that must not be replayed; 0 for none.
  private long unreplayable;

  private long lastCheckpoint;
  private boolean checkpointing;

  /// Weight of the entries applied since a checkpoint was last begun.
  private long uncheckedBytes;

  private long lastCompaction;
  private Retention retention = Retention.NONE;

  /// @param appliedChanges the applied configuration changes after the newest snapshot record
  public LogCompactor(
      RawNode node, WalLog log, Storage storage, Limits limits, List<Entry> appliedChanges) {
    this.node = node;
    this.log = log;
    this.storage = storage;
    this.limits = limits;
    this.lastCheckpoint = log.memory().snapshot().index();
    this.lastCompaction = log.firstIndex() - 1;
    this.unreplayable = LearnerAdditions.lastWithOwnLimit(appliedChanges);
    compactUnreplayable();
  }

  /// @param answers hands an input to the raft loop, from any thread
  void connect(Consumer<Input> answers) {
    this.answers = answers;
    log.connect(() -> answers.accept(new Input.EntriesLoaded()), () -> node.status().confState());
  }

  /// `entries`, of which there is at least one, and everything before them is applied.
  void applied(List<Entry> entries) {
    long index = entries.getLast().index();
    log.appliedTo(index);
    freeMemory();
    unreplayable = Math.max(unreplayable, LearnerAdditions.lastWithOwnLimit(entries));
    compactUnreplayable();
    uncheckedBytes += MemoryLog.weightOf(entries);
    if (index - lastCheckpoint > limits.snapshotCount
        || uncheckedBytes > limits.checkpointBytes
        || lastCheckpoint < unreplayable) {
      beginCheckpoint(index);
    }
    // As in etcd, a small --snapshot-count also makes followers need a snapshot sooner.
    if (index - lastCompaction > Math.min(limits.compactionInterval, limits.snapshotCount)) {
      lastCompaction = index;
      log.compact(
          Math.min(index - limits.catchupEntries, firstNeededIndex(node.status().progress()) - 1));
    }
  }

  void tick(long nowNanos) {
    log.tick();
    freeMemory();
    compactUnreplayable();
    Map<Long, ProgressView> progress = node.status().progress();
    expireReceivers(progress, nowNanos);
    retainSegments(progress);
  }

  private void expireReceivers(Map<Long, ProgressView> progress, long nowNanos) {
    receivers.keySet().retainAll(progress.keySet());
    progress.forEach(
        (id, member) -> {
          long index = snapshotIndex(id);
          boolean isBehind = member.match() < index || !isNear(member.match());
          if (index > 0 && isBehind && member.recentActive()) {
            receivers.put(id, new Receiver(index, nowNanos + RECEIVER_NANOS));
          }
        });
    receivers.values().removeIf(receiver -> nowNanos - receiver.keptUntilNanos >= 0);
  }

  /// A read ends where the memory began, so the follower that waits for it finds the rest there.
  private void freeMemory() {
    MemoryLog memory = log.memory();
    if (memory.bytes() > Math.min(MAX_UNSENT_BYTES, limits.memoryBytes)) {
      memory.compact(log.applied());
    } else if (!log.isReading()) {
      memory.compact(Math.min(log.applied(), node.firstUnsent() - 1));
    }
  }

  /// A follower that is receiving entries or a snapshot keeps its place: the proposer has seen
  /// which program it runs, and a script that repeats a refused addition would make it start over
  /// for ever. The first entry goes in any case, so a new member always begins with a snapshot.
  private void compactUnreplayable() {
    if (unreplayable < log.firstIndex()) {
      return;
    }
    long through = unreplayable;
    for (Map.Entry<Long, ProgressView> member : node.status().progress().entrySet()) {
      long match = member.getValue().match();
      long snapshotIndex = snapshotIndex(member.getKey());
      if (match < snapshotIndex || member.getValue().isReplicating()) {
        through = Math.min(through, Math.max(match, snapshotIndex));
      }
    }
    log.compact(Math.max(1, through));
  }

  private void beginCheckpoint(long index) {
    if (checkpointing) {
      return;
    }
    checkpointing = true;
    uncheckedBytes = 0;
    LOG.atInfo()
        .addKeyValue("local-member-applied-index", index)
        .addKeyValue("local-member-snapshot-index", lastCheckpoint)
        .addKeyValue("local-member-snapshot-count", limits.snapshotCount)
        .log("triggering snapshot");
    storage
        .checkpointer
        .checkpoint()
        .whenComplete(
            (checkpoint, failure) ->
                answers.accept(
                    failure == null
                        ? new Input.Checkpointed(checkpoint)
                        : new Input.CheckpointFailed()));
  }

  void checkpointed(Checkpoint checkpoint, ReadyPump pump) {
    checkpointing = false;
    if (checkpoint.index() <= lastCheckpoint) {
      return;
    }
    lastCheckpoint = checkpoint.index();
    retainSegments(node.status().progress());
    pump.mark(
        checkpoint,
        () -> {
          LOG.atInfo()
              .addKeyValue("snapshot-index", checkpoint.index())
              .log("saved snapshot to disk");
          storage.release.accept(checkpoint.index());
        });
  }

  /// Nothing was released; the next applied entry asks again.
  void checkpointFailed() {
    checkpointing = false;
  }

  /// A snapshot is on its way to a follower.
  void snapshotLeaves(long to, long nowNanos) {
    receivers.put(to, new Receiver(log.applied(), nowNanos + RECEIVER_NANOS));
  }

  void snapshotFailed(long to) {
    receivers.remove(to);
  }

  /// Repeats a retention at each tick, because the WAL then checks the free disk space again.
  private void retainSegments(Map<Long, ProgressView> progress) {
    long needed = firstNeededIndex(progress);
    Retention before = retention;
    retention =
        needed < lastCheckpoint
            ? new Retention(needed, Math.max(LARGE_STORE_BYTES, 2 * storage.storeBytes.getAsLong()))
            : Retention.NONE;
    if (Math.min(before.fromIndex(), retention.fromIndex()) < Long.MAX_VALUE) {
      storage.retain.accept(retention);
    }
  }

  /// The first entry that is worth keeping for a follower; `Long.MAX_VALUE` for none.
  private long firstNeededIndex(Map<Long, ProgressView> progress) {
    long first = Long.MAX_VALUE;
    for (Map.Entry<Long, ProgressView> member : progress.entrySet()) {
      long held = Math.max(member.getValue().match(), snapshotIndex(member.getKey()));
      if (held + 1 >= log.firstIndex()
          && (isNear(held)
              || receivers.containsKey(member.getKey())
              || storage.storeBytes.getAsLong() >= LARGE_STORE_BYTES)) {
        first = Math.min(first, held + 1);
      }
    }
    return first;
  }

  private boolean isNear(long match) {
    return match >= log.applied() - limits.catchupEntries;
  }

  /// An index of the snapshot that the follower was sent lately; 0 for none.
  private long snapshotIndex(long id) {
    Receiver receiver = receivers.get(id);
    return receiver == null ? 0 : receiver.index;
  }

  /// Whether a leader must apply entries before it takes more proposals.
  ///
  /// @param unwrittenBytes of entries that are not in the log yet
  boolean isFull(long unwrittenBytes) {
    return log.memory().bytes() + unwrittenBytes > 3 * limits.memoryBytes;
  }

  /// The same for a follower. Its bound is lower, because nothing else slows the entries of a
  /// follower that catches up.
  boolean isFullAsFollower(long unwrittenBytes) {
    return log.memory().bytes() + unwrittenBytes > limits.memoryBytes + limits.memoryBytes / 2;
  }
}
