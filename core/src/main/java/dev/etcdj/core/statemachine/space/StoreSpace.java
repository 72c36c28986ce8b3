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

/// The room for what clients add: the quota (KV-119..122), the memory for the index of keys, the
/// store's file and the disk below it, and the disk of the log. Whoever adds data asks here first;
/// whoever finds the quota used up has NOSPACE raised here.
///
/// The index uses up memory as values use up the quota, and is made smaller by the same means. So a
/// full index counts as a full quota, unless a quorum has more memory ([IndexSpace]).
///
/// Free pages count as free at once, because the store reuses them. A disk or a file that is full
/// refuses the same requests with the same error as the quota does: what is applied already stays
/// readable, and is written once there is room.
///
/// Any thread, unless a method says otherwise.
public final class StoreSpace {
  /// Quota in force when 0 is configured: 2 GiB.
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

  /// Whether something was short at the last [#look].
  @GuardedBy("this")
  private boolean wasShort;

  /// The disk below the log.
  public interface LogDisk {
    /// Why the log cannot go on for long, or null while it can. Never waits.
    @Nullable String shortage();

    /// Has somebody find out whether there is room again.
    default void lookAgain() {}
  }

  /// Written by the apply loop when it pauses, and by whoever then wakes it.
  private volatile boolean applyPaused;

  /// @param store where it lies, for messages
  /// @param configuredQuotaBytes 0: the default; negative: no limit
  /// @param wakeApply makes the apply loop look whether it may go on ([#mayApply])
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

  /// The quota in force, negative for none.
  public long quotaBytes() {
    return quotaBytes;
  }

  /// Whether a request of `cost` bytes may be proposed (KV-120): the quota has room for it, and so
  /// have the store's file and the disks.
  public boolean allows(long cost) {
    return fitsQuota(cost) && (cost == 0 || (!isFull() && index.shortage() != Shortage.UNDECIDED));
  }

  /// Whether something of `cost` bytes fits into the quota, and into the index. What is committed
  /// is asked this alone (KV-122): it will be written when there is room.
  ///
  /// A replica leaves this to the voters, because its alarm would stop them.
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

  /// Stops a member that cannot follow its cluster for lack of memory. Apply loop, after an entry
  /// has added data.
  ///
  /// @throws StorageException with the memory limit that would do
  public void requireIndexMemory() {
    if (index.isExhausted()) {
      throw new StorageException(store, -1, index.describe());
    }
  }

  /// Runs `answer`, which refuses a request for want of room. Over the quota it runs once NOSPACE
  /// of this member is up (KV-120), at once when it is already. A full disk or file raises no
  /// alarm: an alarm stops every member until somebody disarms it, and this member goes on by
  /// itself as soon as there is room.
  ///
  /// @param cost of the request
  public void refuse(long cost, Runnable answer) {
    if (isFull()
        || fitsQuota(cost)
        || state.alarms().isActive(state.membership().self(), AlarmType.NOSPACE)) {
      answer.run();
    } else {
      index.look(); // so that the log names a full index before the alarm
      alarm.raise(answer);
    }
  }

  /// Whether the apply loop can publish what it applies. While the store commits nothing for want
  /// of room, batches gather in memory; when no more fit, apply pauses instead of waiting inside
  /// the backend: it can still be ended, and its thread may have raft's work to do too. [#look]
  /// wakes it. It also pauses while the index [IndexSpace#awaitsShares].
  public boolean mayApply() {
    boolean may = storeTakesMore();
    if (!may) {
      applyPaused = true;
    }
    return may;
  }

  /// As [#mayApply], for a caller that is not the apply loop.
  public boolean storeTakesMore() {
    return (!isStoreStuck() || state.backend().hasRoom()) && !index.awaitsShares();
  }

  /// Whether the store's file, its disk or the log's is full.
  public boolean isFull() {
    return state.backend().space().shortage() != null || logDisk.shortage() != null;
  }

  /// Whether this member cannot keep up with others that have room: its store or its log is at the
  /// end of its disk, or soon will be.
  public boolean isStuck() {
    BackendSpace.Shortage found = state.backend().space().shortage();
    return (found != null && found.kind() != BackendSpace.Kind.MAP_NEARLY_FULL)
        || logDisk.shortage() != null;
  }

  /// For how long the store has taken nothing, because a commit does not end; 0 while it does.
  public long stallNanos() {
    return state.backend().stallNanos();
  }

  /// A number that changes while a commit of the store makes progress.
  public long commitProgress() {
    return state.backend().commitProgress();
  }

  /// Why this member refuses new data that the cluster may have space for; null if it does not.
  public @Nullable String localShortage() {
    String ofDisk = shortage();
    return ofDisk == null && index.shortage() == Shortage.UNDECIDED ? index.describe() : ofDisk;
  }

  private boolean isStoreStuck() {
    BackendSpace.Shortage found = state.backend().space().shortage();
    return found != null && found.kind().stopsCommits();
  }

  /// What is short, as a sentence for operators with path and bytes, or null while there is room.
  public @Nullable String shortage() {
    BackendSpace.Shortage ofStore = state.backend().space().shortage();
    if (ofStore != null) {
      return "the store %s has no room: %s".formatted(store, ofStore.reason());
    }
    String ofLog = logDisk.shortage();
    return ofLog == null ? null : "the WAL has no room: " + ofLog;
  }

  /// Finds out whether a disk or the store has become full, or is no longer, and says so once.
  /// Called when the backend tells of a change, and now and then so that a paused apply loop looks
  /// again.
  public synchronized void look() {
    index.look();
    etcdQuota.look();
    String found = shortage();
    boolean before = wasShort;
    wasShort = found != null;
    if (wasShort && !before) {
      LOG.atError()
          .addKeyValue("reason", found)
          .log("no room on disk, requests that add data are refused until there is some");
    } else if (before && !wasShort) {
      LOG.info("there is room on disk again, all requests are served");
    }
    logDisk.lookAgain();
    if (applyPaused && storeTakesMore()) {
      applyPaused = false;
      wakeApply.run();
    }
  }
}
