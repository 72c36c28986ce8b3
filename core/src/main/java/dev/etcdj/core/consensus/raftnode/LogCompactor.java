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

/// Decides how long an entry stays in memory, in the log that followers can catch up from, and in
/// the WAL.
///
/// - **Memory.** An entry is evicted once it is applied and has been sent to the followers that
///   keep up.
/// - **The log** keeps `catchupEntries` applied entries (RAFT-150). It keeps more for the receiver
///   of a snapshot until it has caught up (RAFT-153), and for any follower if the store is large.
/// - **The WAL.** Every `snapshotCount` entries the store is made durable (a [Checkpoint]), a
///   snapshot record is written, and the segments before it are released (RAFT-151). A leader
///   retains those that a follower needs.
///
/// An entry that [LearnerAdditions] finds must not be replayed once it is applied. A follower that
/// lacks it gets a snapshot. A checkpoint is also made immediately, so that any server that starts
/// from this WAL begins after that entry.
///
/// Invariant: the index of a snapshot record or of a released entry never exceeds the index that
/// the store has durably committed.
@OwnedBy("raft-loop")
public final class LogCompactor {
  private static final Logger LOG = LoggerFactory.getLogger(LogCompactor.class);

  /// For a store of at least this size, sending a snapshot costs more than sending any number of
  /// entries. Retained segments may use this much disk, or twice the store's size if that is more.
  static final long LARGE_STORE_BYTES = 1L << 30;

  /// The maximum size of the in-memory log while it keeps applied entries that have not been sent.
  /// A distant follower's in-flight window is often full for a moment, and without these entries
  /// each of its responses would start a WAL read.
  private static final long MAX_UNSENT_BYTES = 4 << 20;

  /// The log keeps entries for the receiver of a snapshot until the receiver has been nearly caught
  /// up or inactive for this long (LIM-31). The delay is needed because the receiver acknowledges
  /// the snapshot before installing it, and falls behind again during the installation.
  private static final long RECEIVER_RETENTION_NANOS = 30_000_000_000L;

  /// @param index a log index that the snapshot covers
  private record Receiver(long index, long keptUntilNanos) {}

  /// Limits how much of the log is kept.
  ///
  /// @param snapshotCount the number of applied entries between two checkpoints
  /// @param checkpointBytes the bytes of applied entries that also trigger a checkpoint
  /// @param catchupEntries the number of applied entries that a follower can get instead of a
  ///     snapshot
  /// @param compactionInterval the number of applied entries between two log compactions (LIM-30)
  /// @param memoryBytes the base of the memory limit: unapplied entries may use 3 times this value
  ///     on a leader, and 1.5 times on a follower
  public record Limits(
      long snapshotCount,
      long checkpointBytes,
      long catchupEntries,
      long compactionInterval,
      long memoryBytes) {}

  /// The operations that the compactor needs from the store and the WAL writer.
  ///
  /// @param storeBytes returns the number of bytes that the store uses
  /// @param release releases the segments that hold only entries up to an index
  /// @param retain keeps released segments on disk for followers
  public record Storage(
      Checkpointer checkpointer,
      LongSupplier storeBytes,
      LongConsumer release,
      Consumer<Retention> retain) {}

  private final RawNode node;
  private final WalLog log;
  private final Storage storage;
  private final Limits limits;

  /// The followers that were recently sent a snapshot, by member ID.
  private final Map<Long, Receiver> receivers = new HashMap<>();

  private Consumer<Input> raftLoop = _ -> {};

  /// The index of the last applied entry that must not be replayed, or 0 if there is none.
  private long lastUnreplayable;

  private long lastCheckpoint;
  private boolean checkpointing;

  /// The size of the entries applied since the last checkpoint started.
  private long bytesSinceCheckpoint;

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
    this.lastUnreplayable = LearnerAdditions.lastWithCustomLimit(appliedChanges);
    compactUnreplayable();
  }

  /// @param raftLoop submits an input to the Raft loop, from any thread
  void connect(Consumer<Input> raftLoop) {
    this.raftLoop = raftLoop;
    log.connect(() -> raftLoop.accept(new Input.EntriesLoaded()), () -> node.status().confState());
  }

  /// Frees memory, and starts a checkpoint or a compaction if one is due. Call it when `entries`
  /// and all earlier entries have been applied. The list must not be empty.
  void applied(List<Entry> entries) {
    long index = entries.getLast().index();
    log.appliedTo(index);
    freeMemory();
    lastUnreplayable = Math.max(lastUnreplayable, LearnerAdditions.lastWithCustomLimit(entries));
    compactUnreplayable();
    bytesSinceCheckpoint += MemoryLog.weightOf(entries);
    if (index - lastCheckpoint > limits.snapshotCount
        || bytesSinceCheckpoint > limits.checkpointBytes
        || lastCheckpoint < lastUnreplayable) {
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
          boolean isBehind = member.match() < index || !isNearlyCaughtUp(member.match());
          if (index > 0 && isBehind && member.recentActive()) {
            receivers.put(id, new Receiver(index, nowNanos + RECEIVER_RETENTION_NANOS));
          }
        });
    receivers.values().removeIf(receiver -> nowNanos - receiver.keptUntilNanos >= 0);
  }

  /// Evicts applied entries from memory. Below the size limit, it evicts nothing during a WAL read.
  /// That read ends at the first entry in memory, so the follower finds the later entries there.
  private void freeMemory() {
    MemoryLog memory = log.memory();
    if (memory.bytes() > Math.min(MAX_UNSENT_BYTES, limits.memoryBytes)) {
      memory.compact(log.applied());
    } else if (!log.isReading()) {
      memory.compact(Math.min(log.applied(), node.firstUnsent() - 1));
    }
  }

  /// Compacts the log up to the last entry that must not be replayed. The first entry is always
  /// compacted, so a new member always starts from a snapshot.
  ///
  /// The log keeps entries for a follower that is receiving entries or a snapshot. That is safe,
  /// because the proposer has checked which server version the follower runs. Otherwise, a script
  /// that repeats a refused addition would restart the follower's catch-up forever.
  private void compactUnreplayable() {
    if (lastUnreplayable < log.firstIndex()) {
      return;
    }
    long through = lastUnreplayable;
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
    bytesSinceCheckpoint = 0;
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
                raftLoop.accept(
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
    pump.writeSnapshotRecord(
        checkpoint,
        () -> {
          LOG.atInfo()
              .addKeyValue("snapshot-index", checkpoint.index())
              .log("saved snapshot to disk");
          storage.release.accept(checkpoint.index());
        });
  }

  /// Handles a failed checkpoint. No segment was released, and a later applied entry triggers a
  /// retry.
  void checkpointFailed() {
    checkpointing = false;
  }

  /// Records that a snapshot is being sent to a follower.
  void snapshotSending(long to, long nowNanos) {
    receivers.put(to, new Receiver(log.applied(), nowNanos + RECEIVER_RETENTION_NANOS));
  }

  void snapshotFailed(long to) {
    receivers.remove(to);
  }

  /// Tells the WAL which released segments to keep. It repeats the request at each tick, because
  /// the WAL then checks the free disk space again.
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

  /// Returns the first index to keep for any follower, or `Long.MAX_VALUE` if there is none.
  private long firstNeededIndex(Map<Long, ProgressView> progress) {
    long first = Long.MAX_VALUE;
    for (Map.Entry<Long, ProgressView> member : progress.entrySet()) {
      long followerIndex = Math.max(member.getValue().match(), snapshotIndex(member.getKey()));
      if (followerIndex + 1 >= log.firstIndex()
          && (isNearlyCaughtUp(followerIndex)
              || receivers.containsKey(member.getKey())
              || storage.storeBytes.getAsLong() >= LARGE_STORE_BYTES)) {
        first = Math.min(first, followerIndex + 1);
      }
    }
    return first;
  }

  private boolean isNearlyCaughtUp(long match) {
    return match >= log.applied() - limits.catchupEntries;
  }

  /// Returns an index that the follower's recent snapshot covers, or 0 if it was not sent one.
  private long snapshotIndex(long id) {
    Receiver receiver = receivers.get(id);
    return receiver == null ? 0 : receiver.index;
  }

  /// Returns whether a leader must apply entries before it accepts more proposals.
  ///
  /// @param unwrittenBytes the size of the entries that are not in the log yet
  boolean isFull(long unwrittenBytes) {
    return log.memory().bytes() + unwrittenBytes > 3 * limits.memoryBytes;
  }

  /// Like [#isFull], but for a follower. The limit is lower, because nothing else throttles the
  /// entries that a follower receives while it catches up.
  boolean isFullAsFollower(long unwrittenBytes) {
    return log.memory().bytes() + unwrittenBytes > limits.memoryBytes + limits.memoryBytes / 2;
  }
}
