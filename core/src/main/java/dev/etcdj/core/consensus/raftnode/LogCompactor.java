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

/// Decides how long an entry is kept in each of three places:
///
/// - **In memory.** An entry is evicted once it has been applied and has been sent to the followers
///   that are not lagging. If memory is short, it is evicted as soon as it has been applied.
/// - **In the Raft log**, from which followers catch up without a snapshot. The log keeps the last
///   `catchupEntries` applied entries (RAFT-150). It keeps older entries for a follower that was
///   sent a snapshot, until that follower has caught up (RAFT-153), and for any follower if the
///   store is large.
/// - **In the WAL.** Every `snapshotCount` entries, the store is made durable (a [Checkpoint]), a
///   snapshot record is written to the WAL, and the older segments are released for deletion
///   (RAFT-151). A leader retains the released segments that a follower still needs.
///
/// Some entries that add a learner are a special case, because etcd and older releases of etcd-j
/// could apply them with a different result ([LearnerAdditions]). Once such an entry is applied, it
/// must not be replayed. The log is therefore compacted up to the entry, so that a follower that
/// lacks it gets a snapshot. A checkpoint is also made immediately, so that any server that starts
/// from this WAL begins after the entry.
///
/// Invariant: the index of a snapshot record, or of an entry in a released segment, never exceeds
/// the index up to which the store is durable.
@OwnedBy("raft-loop")
public final class LogCompactor {
  private static final Logger LOG = LoggerFactory.getLogger(LogCompactor.class);

  /// The size from which a store counts as large. Sending a snapshot of a large store is assumed to
  /// cost more than sending any number of entries, so the log keeps all entries that followers
  /// need. This value also limits the disk space of the WAL segments that are retained for
  /// followers, unless twice the store's size is more.
  static final long LARGE_STORE_BYTES = 1L << 30;

  /// Up to this size, the in-memory log keeps applied entries that have not been sent to a follower
  /// yet. A distant follower often has the maximum number of appends in flight, so its next entries
  /// wait for a moment. If they were evicted, each response from that follower would start a WAL
  /// read.
  private static final long MAX_UNSENT_BYTES = 4 << 20;

  /// After a follower was sent a snapshot, the log keeps the entries that the follower needs. It
  /// stops doing so when the follower has been nearly caught up, or inactive, for this long
  /// (LIM-31). The delay is needed because a follower acknowledges a snapshot before installing it,
  /// and falls behind again during the installation.
  private static final long RECEIVER_RETENTION_NANOS = 30_000_000_000L;

  /// A follower that was recently sent a snapshot.
  ///
  /// @param index a lower bound for the index of the snapshot
  /// @param keptUntilNanos the time until which the log keeps entries for this follower
  private record Receiver(long index, long keptUntilNanos) {}

  /// Limits how much of the log is kept.
  ///
  /// @param snapshotCount the number of applied entries after which the store is made durable and a
  ///     snapshot record is written (a checkpoint)
  /// @param checkpointBytes the total size of applied entries that triggers a checkpoint earlier
  /// @param catchupEntries the number of applied entries that the log keeps, so that a lagging
  ///     follower can catch up without a snapshot
  /// @param compactionInterval the number of applied entries between two log compactions (LIM-30)
  /// @param memoryBytes determines the size limit of the in-memory log, which is 3 times this value
  ///     for new proposals, and 1.5 times for the appends that a follower receives
  public record Limits(
      long snapshotCount,
      long checkpointBytes,
      long catchupEntries,
      long compactionInterval,
      long memoryBytes) {}

  /// The operations that the compactor needs from the store and the WAL writer.
  ///
  /// @param storeBytes returns the number of bytes that the store uses
  /// @param release lets the WAL delete the segments that hold only entries up to the given index
  /// @param retain tells the WAL which released segments to keep on disk for followers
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

  /// The index of the last applied entry that etcd or an older release of etcd-j must not replay
  /// ([LearnerAdditions]), or 0 if there is none.
  private long lastUnreplayable;

  private long lastCheckpoint;
  private boolean checkpointing;

  /// The size of the entries applied since the last checkpoint started.
  private long bytesSinceCheckpoint;

  private long lastCompaction;
  private Retention retention = Retention.NONE;

  /// @param appliedChanges the configuration change entries that follow the WAL's newest snapshot
  ///     record and that the store has already applied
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

  /// Evicts applied entries from memory, and starts a checkpoint or a log compaction if either is
  /// due. Call it when `entries` and all earlier entries have been applied. `entries` must not be
  /// empty.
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
    // As in etcd, a small --snapshot-count also makes the log be compacted more often, so a lagging
    // follower needs a snapshot sooner.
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

  /// Evicts applied entries from memory. If the in-memory log is above its size limit for unsent
  /// entries, all applied entries are evicted. Otherwise the entries that have yet to be sent to a
  /// follower stay, and nothing is evicted while a WAL read is pending. A WAL read stops at the
  /// first entry that is in memory, so evicting that entry would force the follower to wait for
  /// another read.
  private void freeMemory() {
    MemoryLog memory = log.memory();
    if (memory.bytes() > Math.min(MAX_UNSENT_BYTES, limits.memoryBytes)) {
      memory.compact(log.applied());
    } else if (!log.isReading()) {
      memory.compact(Math.min(log.applied(), node.firstUnsent() - 1));
    }
  }

  /// Compacts the log up to `lastUnreplayable`, so that a follower that lacks that entry gets a
  /// snapshot instead of replaying it.
  ///
  /// The compaction stops earlier if a follower that is currently receiving entries or a snapshot
  /// still needs the entries. That is safe, because the member that proposed the entry has checked
  /// the follower's server version. Without this exception, a script that keeps retrying a refused
  /// learner addition would cause a compaction each time, and the follower would never catch up.
  ///
  /// Entry 1 is compacted even then, so that a new member always starts from a snapshot.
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

  /// Handles a failure to make the store durable. No WAL segment has been released, and [#applied]
  /// starts another checkpoint after later entries have been applied.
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

  /// Tells the WAL which released segments to keep for lagging followers. While any are needed, the
  /// request is repeated at each tick even if it has not changed, because each request makes the
  /// WAL check the free disk space again.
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

  /// Returns the lowest log index to keep for followers, or `Long.MAX_VALUE` if no entries are kept
  /// for them. A follower counts only if the log still has its next entry. In addition, it must be
  /// nearly caught up or have been sent a snapshot recently, unless the store is large.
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

  /// Returns a lower bound for the index of the snapshot recently sent to follower `id`, or 0 if
  /// none was sent.
  private long snapshotIndex(long id) {
    Receiver receiver = receivers.get(id);
    return receiver == null ? 0 : receiver.index;
  }

  /// Returns whether the in-memory log is too large to accept more proposals. It shrinks when
  /// entries are applied.
  ///
  /// @param unwrittenBytes the size of the entries that are still being written to the WAL, and
  ///     will then be added to the in-memory log
  boolean isFull(long unwrittenBytes) {
    return log.memory().bytes() + unwrittenBytes > 3 * limits.memoryBytes;
  }

  /// Like [#isFull], but for the appends that a follower receives. The limit is lower, because
  /// nothing else throttles these appends while the follower catches up.
  boolean isFullAsFollower(long unwrittenBytes) {
    return log.memory().bytes() + unwrittenBytes > limits.memoryBytes + limits.memoryBytes / 2;
  }
}
