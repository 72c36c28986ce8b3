package dev.etcdj.core.statemachine.space;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.etcdj.core.statemachine.space.IndexSpace.Shortage;
import dev.etcdj.core.statemachine.state.ReplicatedState;
import dev.etcdj.mvcc.backend.BackendSpace;
import dev.etcdj.proto.check.StorageException;
import dev.etcdj.proto.etcdserverpb.AlarmType;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Checks that there is capacity for new data: in the quota (KV-119..122), in the memory of the key
/// index, in the store's file, and on the disks of the store and the WAL. Every request that adds
/// data is checked here first. This class also raises NOSPACE when the quota is exceeded.
///
/// The index fills its memory in the same way as values fill the quota, and the same operations
/// shrink both. A full index therefore counts as an exceeded quota, unless a quorum has more memory
/// ([IndexSpace]).
///
/// Free pages do not count against the quota, because the store reuses them. When a disk or the
/// file is full, the same requests fail with the same error as when the quota is exceeded. Data
/// that is already applied stays readable, and is written to disk once there is space.
///
/// Thread-safe, unless a method says otherwise.
public final class StoreSpace {
  /// The quota that applies when 0 is configured: 2 GiB.
  public static final long DEFAULT_QUOTA_BYTES = 2L << 30;

  private static final Logger LOG = LoggerFactory.getLogger(StoreSpace.class);

  private final ReplicatedState state;
  private final Path store;
  private final LogDisk logDisk;
  private final long quotaBytes;
  private final IndexSpace index;
  private final EtcdQuota etcdQuota;
  private final NoSpaceAlarm alarm;
  private final Runnable wakeApply;

  /// Whether the store or the WAL was out of space at the last [#poll].
  @GuardedBy("this")
  private boolean hadShortage;

  /// The disk that holds the WAL.
  public interface LogDisk {
    /// Returns a message if the WAL is out of space or soon will be, or else null. Does not block.
    @Nullable String shortage();

    /// Triggers a background check of whether space has become available.
    default void recheck() {}
  }

  /// Set by the apply loop when it pauses, and cleared by the thread that wakes it.
  private volatile boolean applyPaused;

  /// @param store the store's path, for messages
  /// @param configuredQuotaBytes 0 for the default, negative for no limit
  /// @param wakeApply wakes the apply loop, so that it calls [#mayApply] again
  public StoreSpace(
      ReplicatedState state,
      Path store,
      LogDisk logDisk,
      long configuredQuotaBytes,
      IndexSpace index,
      NoSpaceAlarm alarm,
      Runnable wakeApply) {
    this.state = state;
    this.store = store;
    this.logDisk = logDisk;
    this.quotaBytes = configuredQuotaBytes == 0 ? DEFAULT_QUOTA_BYTES : configuredQuotaBytes;
    this.index = index;
    this.etcdQuota = new EtcdQuota(state, quotaBytes);
    this.alarm = alarm;
    this.wakeApply = wakeApply;
  }

  /// The effective quota; negative if there is no limit.
  public long quotaBytes() {
    return quotaBytes;
  }

  /// Whether a request of `cost` bytes may be proposed (KV-120). It must fit in the quota, and the
  /// store's file and the disks must not be full.
  public boolean allows(long cost) {
    return fitsQuota(cost) && (cost == 0 || (!isFull() && index.shortage() != Shortage.UNDECIDED));
  }

  /// Whether `cost` bytes fit in the quota, and the index has enough memory. This is the only check
  /// for a committed entry (KV-122), because a full disk only delays its write.
  ///
  /// Always true on a replica, because its alarm would stop writes on the voters.
  public boolean fitsQuota(long cost) {
    if (state.membership().isReplica()) {
      return true;
    }
    boolean fits = quotaBytes < 0 || state.backend().sizeInUseBytes() + cost < quotaBytes;
    return cost == 0 || (fits && index.shortage() != Shortage.SHARED);
  }

  /// The quota that etcd would need for the same data.
  public EtcdQuota etcdQuota() {
    return etcdQuota;
  }

  /// The memory for the key index.
  public IndexSpace index() {
    return index;
  }

  /// Stops the member if it lacks the memory to keep up with its cluster. Runs on the apply loop
  /// after an entry has added data.
  ///
  /// @throws StorageException if so; the message names a sufficient memory limit
  public void requireIndexMemory() {
    if (index.isExhausted()) {
      throw new StorageException(store, -1, index.describe());
    }
  }

  /// Runs `sendError`, which refuses a request for lack of space. If the quota is exceeded, it
  /// first raises NOSPACE for this member, unless that alarm is already active (KV-120).
  ///
  /// A full disk or file raises no alarm. An alarm stops writes on all members until an operator
  /// disarms it, whereas this member recovers by itself as soon as there is space.
  ///
  /// @param cost the request's cost in bytes
  public void refuse(long cost, Runnable sendError) {
    if (isFull()
        || fitsQuota(cost)
        || state.alarms().isActive(state.membership().self(), AlarmType.NOSPACE)) {
      sendError.run();
    } else {
      index.poll(); // Logs a full index before the alarm is raised.
      alarm.raise(sendError);
    }
  }

  /// Whether the apply loop can apply another entry. If it cannot, [#poll] wakes it later.
  ///
  /// While the store cannot commit for lack of space, write batches accumulate in memory. When no
  /// more fit, the apply loop pauses instead of blocking inside the backend, so that it can still
  /// be stopped and its thread can still do Raft's work. It also pauses while
  /// [IndexSpace#awaitsShares] is true.
  public boolean mayApply() {
    boolean allowed = hasApplyCapacity();
    if (!allowed) {
      applyPaused = true;
    }
    return allowed;
  }

  /// Like [#mayApply], but does not record a pause. For callers other than the apply loop.
  public boolean hasApplyCapacity() {
    return (!isStoreStuck() || state.backend().hasRoom()) && !index.awaitsShares();
  }

  /// Whether the store's file, the store's disk or the WAL's disk is full.
  public boolean isFull() {
    return state.backend().space().shortage() != null || logDisk.shortage() != null;
  }

  /// Whether this member cannot keep up with members that have space, because its store or its WAL
  /// cannot write any more, or its disk is nearly full.
  public boolean isStuck() {
    BackendSpace.Shortage found = state.backend().space().shortage();
    return (found != null && found.kind() != BackendSpace.Kind.MAP_NEARLY_FULL)
        || logDisk.shortage() != null;
  }

  /// How long the store has accepted no writes because a commit has not finished; 0 while it
  /// accepts writes.
  public long stallNanos() {
    return state.backend().stallNanos();
  }

  /// A number that changes while a commit of the store makes progress.
  public long commitProgress() {
    return state.backend().commitProgress();
  }

  /// Returns the reason why this member refuses new data although the rest of the cluster may have
  /// space for it, or null if there is no such reason.
  public @Nullable String localShortage() {
    String diskShortage = shortage();
    return diskShortage == null && index.shortage() == Shortage.UNDECIDED
        ? index.describe()
        : diskShortage;
  }

  private boolean isStoreStuck() {
    BackendSpace.Shortage found = state.backend().space().shortage();
    return found != null && found.kind().stopsCommits();
  }

  /// Returns a message for operators, with the path and the sizes, if the store or the WAL is out
  /// of space. Otherwise returns null.
  public @Nullable String shortage() {
    BackendSpace.Shortage storeShortage = state.backend().space().shortage();
    if (storeShortage != null) {
      return "the store %s has no room: %s".formatted(store, storeShortage.reason());
    }
    String walShortage = logDisk.shortage();
    return walShortage == null ? null : "the WAL has no room: " + walShortage;
  }

  /// Checks whether a disk or the store has become full or has space again, and logs each change
  /// once. It is called when the backend reports a change, and also periodically, so that it can
  /// wake a paused apply loop.
  public synchronized void poll() {
    index.poll();
    etcdQuota.poll();
    String found = shortage();
    boolean before = hadShortage;
    hadShortage = found != null;
    if (hadShortage && !before) {
      LOG.atError()
          .addKeyValue("reason", found)
          .log("no room on disk, requests that add data are refused until there is some");
    } else if (before && !hadShortage) {
      LOG.info("there is room on disk again, all requests are served");
    }
    logDisk.recheck();
    if (applyPaused && hasApplyCapacity()) {
      applyPaused = false;
      wakeApply.run();
    }
  }
}
