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

/// Checks that there is capacity for new data: in the storage quota (KV-119..122), in the memory of
/// the key index, in the store's file, and on the disks of the store and the WAL. Every request
/// that adds data is checked here before it is proposed. This class also raises the NOSPACE alarm
/// when the quota is exceeded.
///
/// Writes grow both the key index and the store, and deletes and compactions shrink both. A key
/// index that has reached its memory limit is therefore treated like an exceeded quota, unless a
/// quorum of other voters has more memory (see [IndexSpace]).
///
/// Free pages in the store's file do not count against the quota, because the store reuses them.
/// When a disk or the store's file is full, requests that add data fail with the same error as when
/// the quota is exceeded. Data that is already applied stays readable in memory, and is written to
/// disk once there is space.
///
/// Thread-safe, unless a method says otherwise.
public final class StoreSpace {
  /// The storage quota that applies when the configured value is 0: 2 GiB.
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

  /// Whether the store or the WAL was out of disk space at the last [#poll].
  @GuardedBy("this")
  private boolean hadShortage;

  /// Reports whether the disk that holds the WAL has free space.
  public interface LogDisk {
    /// Returns a message for the operator if the WAL is out of disk space or soon will be.
    /// Otherwise returns null. Does not block.
    @Nullable String shortage();

    /// Starts a background check of whether disk space has become available.
    default void recheck() {}
  }

  /// Whether the apply loop has paused because [#mayApply] returned false. The apply loop sets this
  /// flag, and the thread that runs [#poll] clears it.
  private volatile boolean applyPaused;

  /// @param store the path of the store, which is used in error and log messages
  /// @param configuredQuotaBytes the storage quota; 0 for the default, negative for no limit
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

  /// The storage quota that this member enforces; negative if there is no limit.
  public long quotaBytes() {
    return quotaBytes;
  }

  /// Whether a request that adds `cost` bytes may be proposed (KV-120). A request that adds nothing
  /// is always allowed. Any other request is refused if [#fitsQuota] is false, or if the store's
  /// file or a disk is full. It is also refused if the key index has reached its memory limit and
  /// this member does not yet know whether a quorum has more memory.
  public boolean allows(long cost) {
    return fitsQuota(cost) && (cost == 0 || (!isFull() && index.shortage() != Shortage.UNDECIDED));
  }

  /// Whether `cost` more bytes fit in the storage quota. Also returns false if the key index has
  /// reached its memory limit and no quorum of voters has more memory. Always true if `cost` is 0.
  ///
  /// The apply loop checks a committed entry only with this method (KV-122) and ignores full disks,
  /// because a full disk only delays the entry's write.
  ///
  /// Always true on a learner that runs with `--replica`. Otherwise the replica would raise
  /// NOSPACE, and that alarm would also stop writes on the voters.
  public boolean fitsQuota(long cost) {
    if (state.membership().isReplica()) {
      return true;
    }
    boolean fits = quotaBytes < 0 || state.backend().sizeInUseBytes() + cost < quotaBytes;
    return cost == 0 || (fits && index.shortage() != Shortage.CLUSTER_WIDE);
  }

  /// Returns the estimator of the quota that an etcd member would need to store this member's data.
  public EtcdQuota etcdQuota() {
    return etcdQuota;
  }

  /// Returns the tracker of the key index's memory use and memory limit.
  public IndexSpace index() {
    return index;
  }

  /// Stops the member, by throwing, if the key index has grown far above its memory limit while a
  /// quorum of other voters keeps accepting writes. Runs on the apply loop after an entry has added
  /// data.
  ///
  /// @throws StorageException if the member must stop; the message names a `--memory-limit` that
  ///     would be enough
  public void requireIndexMemory() {
    if (index.isExhausted()) {
      throw new StorageException(store, -1, index.describe());
    }
  }

  /// Refuses a request for lack of space, by running `sendError`. If [#fitsQuota] is false, first
  /// raises NOSPACE for this member, unless that alarm is already active (KV-120).
  ///
  /// No alarm is raised while a disk or the store's file is full. An alarm would stop writes on all
  /// members until an operator disarms it, whereas this member recovers by itself as soon as there
  /// is space.
  ///
  /// @param cost the bytes that the request counts against the quota
  public void refuse(long cost, Runnable sendError) {
    if (isFull()
        || fitsQuota(cost)
        || state.alarms().isActive(state.membership().self(), AlarmType.NOSPACE)) {
      sendError.run();
    } else {
      index.poll(); // Logs a lack of key index memory before the alarm is raised.
      alarm.raise(sendError);
    }
  }

  /// Whether the apply loop may apply another entry. If not, the apply loop must pause, and [#poll]
  /// wakes it later.
  ///
  /// While the store cannot write to disk for lack of space, write batches accumulate in memory.
  /// When the backend's memory for write batches is full, this method returns false. The apply loop
  /// then pauses instead of blocking inside the backend, so that the loop can still be stopped and
  /// its thread can still do Raft's work. This method also returns false while
  /// [IndexSpace#awaitsVoterLimits] is true.
  public boolean mayApply() {
    boolean allowed = hasApplyCapacity();
    if (!allowed) {
      applyPaused = true;
    }
    return allowed;
  }

  /// Whether the apply loop could apply another entry. Unlike [#mayApply], this method does not
  /// record that the loop has paused, so other threads may call it.
  public boolean hasApplyCapacity() {
    return (!isStoreStuck() || state.backend().hasRoom()) && !index.awaitsVoterLimits();
  }

  /// Whether the store's file, the store's disk or the WAL's disk is full.
  public boolean isFull() {
    return state.backend().space().shortage() != null || logDisk.shortage() != null;
  }

  /// Whether this member is too short of space to keep up with the other members. That is the case
  /// if the store's file is full, or if the disk of the store or of the WAL is full or nearly full.
  public boolean isStuck() {
    BackendSpace.Shortage found = state.backend().space().shortage();
    return (found != null && found.kind() != BackendSpace.Kind.MAP_NEARLY_FULL)
        || logDisk.shortage() != null;
  }

  /// Returns how long the backend has been unable to accept write batches, because earlier batches
  /// are still being written to disk. Returns 0 while the backend accepts write batches.
  public long stallNanos() {
    return state.backend().stallNanos();
  }

  /// Returns a number that keeps changing while the backend is writing rows to disk. Callers
  /// compare two readings to distinguish a slow write from a write that hangs.
  public long commitProgress() {
    return state.backend().commitProgress();
  }

  /// Returns the reason why this member refuses new data although other members may have space, or
  /// null if there is no such reason. Either the store or the WAL is out of space, or the key index
  /// has reached its memory limit and the limits of the other voters are not yet known.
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

  /// Returns a message for the operator, with the path and the sizes, if the store or the WAL is
  /// out of space. Otherwise returns null.
  public @Nullable String shortage() {
    BackendSpace.Shortage storeShortage = state.backend().space().shortage();
    if (storeShortage != null) {
      return "the store %s has no room: %s".formatted(store, storeShortage.reason());
    }
    String walShortage = logDisk.shortage();
    return walShortage == null ? null : "the WAL has no room: " + walShortage;
  }

  /// Checks whether a disk, the store's file or the memory of the key index has become full or has
  /// space again, and logs each change once. Wakes the apply loop if the loop has paused and can
  /// continue. Called periodically, and whenever the backend reports a change of its space.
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
