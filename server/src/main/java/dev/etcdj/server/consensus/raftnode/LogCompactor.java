package dev.etcdj.server.consensus.raftnode;

import dev.etcdj.proto.check.OwnedBy;
import dev.etcdj.raft.log.Bytes;
import dev.etcdj.raft.log.ConfState;
import dev.etcdj.raft.log.Entry;
import dev.etcdj.raft.log.MemoryLog;
import dev.etcdj.server.agent.AgentGuard;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Decides when the log may be cut.
///
/// Every `snapshotCount` applied entries it has the store made durable (a [Checkpoint]), writes a
/// snapshot mark to the log on disk and lets go of the segments before it (RAFT-151). In memory,
/// entries stay for followers that are a little behind (RAFT-150), and all of them while a
/// snapshot is on its way, so that its receiver finds the entries after it (RAFT-153).
///
/// Both are bounded in bytes as well, because ten thousand entries can be some kilobytes or many
/// gigabytes. For a follower that lags, the log borrows free memory. Entries that leave the memory
/// go to the [CatchUpLog] for a follower within `catchupEntries`, for the receiver of a snapshot,
/// and for any follower of a large store. Any other follower that needs one gets a snapshot.
///
/// Below these bounds, an applied entry leaves the memory after a few seconds, unless this member
/// leads and a follower lacks it. A follower does not know what the others lack, so it keeps a
/// reserve in case it becomes the leader.
///
/// An entry that [LearnerAdditions] finds is not replayed once it is applied. A follower that lacks
/// it gets a snapshot, and a checkpoint follows at once, so that any program that starts on this
/// WAL begins behind it.
///
/// Invariant: no mark and no release lies past the index that the store has durably committed.
@OwnedBy("raft-loop")
public final class LogCompactor {
  private static final Logger LOG = LoggerFactory.getLogger(LogCompactor.class);

  /// After a snapshot was sent the log stays this long (LIM-31).
  private static final long KEEP_AFTER_SNAPSHOT_NANOS = 30_000_000_000L;

  /// A snapshot that takes longer than this holds the log in memory no more: its receiver may need
  /// another one, but the log stays bounded.
  private static final long SEND_LIMIT_NANOS = 600_000_000_000L;

  /// An applied entry stays for one to two such intervals, even if no follower lacks it.
  private static final long EXPIRY_INTERVAL_NANOS = 3_000_000_000L;

  private static final long MIN_RESERVE_BYTES = 4 << 20;

  /// How much of the log is kept.
  ///
  /// @param snapshotCount applied entries between two checkpoints
  /// @param checkpointBytes and their weight
  /// @param catchupEntries applied entries that stay in memory for followers
  /// @param memoryCutInterval applied entries between two cuts of the log in memory (LIM-30)
  /// @param memoryBytes most that the log takes in memory; twice as much while a snapshot is on its
  ///     way, and three times as much when entries wait to be applied
  /// @param cacheBytes how much more it may borrow at the moment
  public record Limits(
      long snapshotCount,
      long checkpointBytes,
      long catchupEntries,
      long memoryCutInterval,
      long memoryBytes,
      LongSupplier cacheBytes) {}

  private final CatchUpLog catchUp;
  private final MemoryLog log;
  private final Checkpointer checkpointer;
  private final LongConsumer releaseSegments;
  private final Limits limits;

  /// Receiver of a snapshot to the time until which the log is kept for it.
  private final Map<Long, Long> keptUntilNanos = new HashMap<>();

  /// Receiver of a snapshot to an index that the snapshot contains, until it acknowledges that.
  private final Map<Long, Long> snapshotIndexes = new HashMap<>();

  private Supplier<Map<Long, Long>> matches = Map::of;
  private Supplier<Map<Long, Long>> replicating = Map::of;
  private long lastApplied;

  /// The last applied entry that must not be replayed; 0 for none.
  private long unreplayable;

  private AgentGuard guard = new AgentGuard("raft-loop");
  private @Nullable Consumer<Input> answers;
  private @Nullable Supplier<ConfState> inForce;
  private long lastCheckpoint;

  /// Weight of the entries applied since a checkpoint was last begun.
  private long uncheckedBytes;

  /// What the log held beyond its own memory after the last cut, for followers that lag.
  private long borrowedBytes;

  /// Whether the file of the [CatchUpLog] has entries for the receiver of a snapshot.
  private boolean fileFollowsSnapshot;

  private long lastMemoryCut;
  private boolean checkpointing;

  private long lastExpiryNanos;
  private long appliedAtLastExpiry;

  /// @param releaseSegments lets go of log segments that hold only entries up to an index
  /// @param lastCheckpoint index of the newest snapshot mark in the log
  /// @param applied index of the last entry that the store holds
  public LogCompactor(
      CatchUpLog catchUp,
      Checkpointer checkpointer,
      LongConsumer releaseSegments,
      Limits limits,
      long lastCheckpoint,
      long applied) {
    this.catchUp = catchUp;
    this.log = catchUp.memory();
    this.checkpointer = checkpointer;
    this.releaseSegments = releaseSegments;
    this.limits = limits;
    this.lastCheckpoint = lastCheckpoint;
    this.lastMemoryCut = log.firstIndex() - 1;
    this.lastApplied = applied;
    if (applied >= log.firstIndex()) {
      this.unreplayable =
          LearnerAdditions.lastWithOwnLimit(
              Objects.requireNonNull(log.entries(log.firstIndex(), applied + 1, Long.MAX_VALUE)));
    }
  }

  /// @param owner the loop, inside which all else here is called
  /// @param inForce the configuration as of the last applied entry
  /// @param matches the match index of each member; empty unless this one leads
  /// @param replicating the same for the members to which entries are flowing
  void connect(
      AgentGuard owner,
      Consumer<Input> answers,
      Supplier<ConfState> inForce,
      Supplier<Map<Long, Long>> matches,
      Supplier<Map<Long, Long>> replicating) {
    this.replicating = replicating;
    this.matches = matches;
    this.guard = owner;
    this.answers = answers;
    this.inForce = inForce;
    hideUnreplayable();
  }

  /// `entries`, of which there is at least one, and everything before them is applied.
  void applied(List<Entry> entries, long nowNanos) {
    guard.check();
    long index = entries.getLast().index();
    lastApplied = index;
    uncheckedBytes += MemoryLog.weightOf(entries);
    unreplayable = Math.max(unreplayable, LearnerAdditions.lastWithOwnLimit(entries));
    hideUnreplayable();
    boolean due =
        index - lastCheckpoint > limits.snapshotCount
            || uncheckedBytes > limits.checkpointBytes
            || lastCheckpoint < unreplayable;
    if (due && !checkpointing) {
      checkpointing = true;
      uncheckedBytes = 0;
      LOG.atInfo()
          .addKeyValue("local-member-applied-index", index)
          .addKeyValue("local-member-snapshot-index", lastCheckpoint)
          .addKeyValue("local-member-snapshot-count", limits.snapshotCount)
          .log("triggering snapshot");
      checkpointer
          .checkpoint()
          .whenComplete(
              (checkpoint, failure) ->
                  answer(
                      failure == null
                          ? new Input.Checkpointed(checkpoint)
                          : new Input.CheckpointFailed()));
    }
    cutMemory(index, nowNanos);
  }

  /// A follower that is receiving entries or a snapshot keeps its place: the proposer has seen
  /// which program it runs, and a script that repeats a refused addition would make it start over
  /// for ever. The first entry goes in any case, so a new member always begins with a snapshot.
  private void hideUnreplayable() {
    if (unreplayable < catchUp.firstIndex()) {
      return;
    }
    Map<Long, Long> places = new HashMap<>(replicating.get());
    Map<Long, Long> matched = matches.get();
    snapshotIndexes.forEach(
        (id, index) -> {
          if (matched.getOrDefault(id, index) < index) {
            places.put(id, index);
          }
        });
    long through = Math.max(1, places.values().stream().reduce(unreplayable, Math::min));
    if (through >= catchUp.firstIndex()) {
      log.createSnapshot(lastApplied, connected(inForce).get(), Bytes.EMPTY);
      catchUp.hideThrough(through);
    }
  }

  void checkpointed(Checkpoint checkpoint, ReadyPump pump) {
    guard.check();
    checkpointing = false;
    if (checkpoint.index() <= lastCheckpoint) {
      return;
    }
    lastCheckpoint = checkpoint.index();
    pump.mark(
        checkpoint,
        () -> {
          LOG.atInfo()
              .addKeyValue("snapshot-index", checkpoint.index())
              .log("saved snapshot to disk");
          releaseSegments.accept(checkpoint.index());
        });
  }

  /// Nothing was cut; the next applied entry asks again.
  void checkpointFailed() {
    checkpointing = false;
  }

  /// A snapshot is on its way to a follower.
  void snapshotLeaves(long to, long nowNanos) {
    keptUntilNanos.put(to, nowNanos + SEND_LIMIT_NANOS);
    snapshotIndexes.put(to, Math.max(lastApplied, log.firstIndex() - 1));
  }

  /// The sending of a snapshot has ended.
  void snapshotSent(long to, boolean failed, long nowNanos) {
    if (failed) {
      keptUntilNanos.remove(to);
      snapshotIndexes.remove(to);
    } else {
      keptUntilNanos.put(to, nowNanos + KEEP_AFTER_SNAPSHOT_NANOS);
    }
  }

  /// What raft would send in place of the entries is the store's contents, which are at least as
  /// new as what was applied.
  private void cutMemory(long applied, long nowNanos) {
    keptUntilNanos.values().removeIf(end -> nowNanos - end >= 0);
    boolean kept = !keptUntilNanos.isEmpty();
    long cut = 0;
    // As in etcd, a small --snapshot-count also makes followers need a snapshot sooner.
    long interval = Math.min(limits.memoryCutInterval, limits.snapshotCount);
    if (!kept && applied - lastMemoryCut > interval) {
      lastMemoryCut = applied;
      cut = applied - limits.catchupEntries;
    }
    cutThrough(cut);
    cutExcess();
  }

  private void cutExcess() {
    borrowedBytes = 0;
    long allowed = allowedBytes();
    if (log.bytes() <= allowed) {
      return;
    }
    long unneeded = Math.min(lastApplied, firstNeededIndex() - 1);
    if (unneeded >= log.firstIndex()) {
      cutThrough(Math.min(unneeded, log.excessThrough(allowed)));
    }
    if (unneeded < lastApplied) {
      // The file must be able to take the whole loan at once.
      long loan = Math.min(limits.cacheBytes.getAsLong(), 2 * limits.memoryBytes);
      cutThrough(Math.min(lastApplied, log.excessThrough(allowed + loan)));
      borrowedBytes = Math.clamp(log.bytes() - allowed, 0, loan);
    }
  }

  private long allowedBytes() {
    return keptUntilNanos.isEmpty() ? limits.memoryBytes : 2 * limits.memoryBytes;
  }

  private void cutThrough(long index) {
    if (index >= log.firstIndex()) {
      log.createSnapshot(lastApplied, connected(inForce).get(), Bytes.EMPTY);
      catchUp.compact(index, firstNeededIndex());
    }
  }

  /// Frees entries, in memory and on disk, also when nothing is applied.
  void tick(long nowNanos) {
    hideUnreplayable();
    if (appliedAtLastExpiry == 0 || nowNanos - lastExpiryNanos >= EXPIRY_INTERVAL_NANOS) {
      expireThrough(appliedAtLastExpiry);
      lastExpiryNanos = nowNanos;
      appliedAtLastExpiry = lastApplied;
    }
    if (borrowedBytes > 0) {
      cutExcess();
    }
    if (catchUp.keepsEntries()) {
      catchUp.release(firstNeededIndex());
    }
  }

  /// The receiver of a snapshot has a match index below the snapshot's, so its entries stay too.
  private void expireThrough(long index) {
    long reserve = reserveBytes();
    if (index < log.firstIndex() || log.bytes() <= reserve) {
      return;
    }
    long cut = Math.min(index, log.excessThrough(reserve));
    for (long match : matches.get().values()) {
      cut = Math.min(cut, match);
    }
    cutThrough(cut);
  }

  /// The newest entries that stay in memory at any age. They grow with the store, as does the cost
  /// of the snapshot that they may save.
  private long reserveBytes() {
    return Math.max(Math.min(MIN_RESERVE_BYTES, limits.memoryBytes / 4), catchUp.storeBytes() / 8);
  }

  /// The first entry that is worth keeping for a follower; `Long.MAX_VALUE` for none.
  private long firstNeededIndex() {
    fileFollowsSnapshot =
        catchUp.keepsEntries() && (fileFollowsSnapshot || !keptUntilNanos.isEmpty());
    boolean forAll = catchUp.isStoreLarge() || fileFollowsSnapshot;
    Map<Long, Long> matched = matches.get();
    snapshotIndexes
        .entrySet()
        .removeIf(sent -> matched.getOrDefault(sent.getKey(), Long.MAX_VALUE) >= sent.getValue());
    long first = Long.MAX_VALUE;
    for (Map.Entry<Long, Long> member : matched.entrySet()) {
      long next = snapshotIndexes.getOrDefault(member.getKey(), member.getValue()) + 1;
      boolean near = next > lastApplied - limits.catchupEntries;
      if (next >= catchUp.firstIndex()
          && (forAll || near || keptUntilNanos.containsKey(member.getKey()))) {
        first = Math.min(first, next);
      }
    }
    return first;
  }

  /// Whether the log takes more memory than a cut can free, because entries wait to be applied.
  ///
  /// @param unwrittenBytes of entries that are not in the log yet
  boolean isFull(long unwrittenBytes) {
    return log.bytes() - borrowedBytes + unwrittenBytes > 3 * limits.memoryBytes;
  }

  /// Drops applied entries if that lets a follower take more. The bound is lower than that of
  /// [#isFull], because nothing else slows the entries of a follower that catches up.
  ///
  /// @return false if entries that are not applied fill the log
  boolean makeRoomAsFollower(long unwrittenBytes) {
    long allowed = allowedBytes() + limits.memoryBytes / 2 - unwrittenBytes;
    if (log.bytes() > allowed) {
      cutThrough(Math.min(lastApplied, log.excessThrough(Math.max(0, allowed))));
    }
    return log.bytes() <= allowed;
  }

  private void answer(Input input) {
    connected(answers).accept(input);
  }

  private static <T> T connected(@Nullable T part) {
    if (part == null) {
      throw new IllegalStateException("not connected");
    }
    return part;
  }
}
