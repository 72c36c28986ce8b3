package dev.etcdj.server.durable.convert;

import dev.etcdj.core.membership.Member;
import dev.etcdj.core.membership.PeerDirectory;
import dev.etcdj.core.statemachine.apply.EntryReplay;
import dev.etcdj.core.statemachine.space.IndexMemory;
import dev.etcdj.core.statemachine.state.ClusterMembership;
import dev.etcdj.core.statemachine.state.Command;
import dev.etcdj.core.statemachine.state.LeaseStore;
import dev.etcdj.core.statemachine.state.ReplicatedState;
import dev.etcdj.core.statemachine.wire.EntryDecoder;
import dev.etcdj.mvcc.KvStore;
import dev.etcdj.mvcc.StoreMetrics;
import dev.etcdj.mvcc.backend.Backend;
import dev.etcdj.proto.check.StorageException;
import dev.etcdj.proto.etcdserverpb.InternalRaftRequest;
import dev.etcdj.raft.log.Entry;
import dev.etcdj.raft.log.EntryType;
import dev.etcdj.server.config.ServerConfig;
import dev.etcdj.server.durable.DataDir;
import dev.etcdj.server.durable.MarkerFile;
import dev.etcdj.server.durable.StartException;
import dev.etcdj.server.durable.snapshot.DemandingCommit;
import dev.etcdj.server.durable.snapshot.SnapshotFiles;
import dev.etcdj.wal.Wal;
import dev.etcdj.wal.WalContents;
import dev.etcdj.wal.io.FileStore;
import dev.etcdj.wal.io.RealFileStore;
import java.io.IOException;
import java.nio.file.Files;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/// Rebuilds a lost store from a WAL that still has all entries. etcd 3.5 and 3.6 do that when the
/// `.snap` files are lost too; etcd 3.7 and a member of ours go by the WAL's last snapshot record,
/// and refuse.
///
/// @param index that of the last snapshot record. A start applies the later entries
/// @param version the cluster version
/// @param damagedWalEnd see [WalContents#damagedEnd]
record StoreRebuild(DataDir dir, long index, StorageVersion version, boolean damagedWalEnd) {
  private static final FileStore FILES = new RealFileStore();

  /// Nobody reads the results, and the member resumes the compactions.
  private static final KvStore.Options OPTIONS =
      new KvStore.Options(1_000, 0, () -> 0, () -> {}, StoreMetrics.NONE, Long.MAX_VALUE, 0);

  /// Whether the directory has a WAL, and no store or an empty file in its place.
  static boolean isStoreLost(DataDir dir) {
    return (Files.notExists(dir.db())
            || (Files.isRegularFile(dir.db()) && dir.db().toFile().length() == 0))
        && Wal.exists(FILES, dir.wal())
        && !MarkerFile.REFETCH.exists(dir);
  }

  /// The index of the snapshot that a start would lack, or 0 if it can do without the lost store.
  static long missingSnapshot(DataDir dir) {
    long index = Wal.read(FILES, dir.wal(), Long.MAX_VALUE, _ -> false).snapshot().index();
    return new SnapshotFiles(dir.snap()).has(index) ? 0 : index;
  }

  /// Changes nothing.
  ///
  /// @return null unless a store of etcd 3.5 or 3.6 is lost, has to be rebuilt, and can be
  static @Nullable StoreRebuild find(DataDir dir) {
    try {
      long index = isStoreLost(dir) ? missingSnapshot(dir) : 0;
      if (index == 0) {
        return null;
      }
      WalContents log = Wal.read(FILES, dir.wal(), 0, StoreRebuild::maySetVersion);
      StorageVersion version = null;
      for (Entry entry : log.entries()) {
        if (!entry.data().isEmpty()
            && V2Membership.command(entry) instanceof Command.ClusterVersion(var request)) {
          version = StorageVersion.parse(request.getVer());
        }
      }
      boolean rebuilds =
          version != null
              && StorageVersion.NEWEST.isAfter(version)
              && !StorageVersion.OLDEST.isAfter(version);
      return version != null && rebuilds && !isRestored(dir, log.entries())
          ? new StoreRebuild(dir, index, version, log.damagedEnd())
          : null;
    } catch (StartException | IOException | StorageException | IllegalArgumentException e) {
      return null; // The start names what is missing or damaged.
    }
  }

  private static boolean maySetVersion(Entry entry) {
    if (entry.type() != EntryType.NORMAL || entry.data().isEmpty()) {
      return false;
    }
    try {
      return EtcdDirectory.isV2(entry)
          || EntryDecoder.header(entry.data().unsafeArray()).requestField()
              == InternalRaftRequest.CLUSTER_VERSION_SET_FIELD_NUMBER;
    } catch (IOException e) {
      throw new IllegalArgumentException("entry " + entry.index() + " does not decode", e);
    }
  }

  /// A restored WAL also begins at index 1, but lacks the backup's data. It has a snapshot record
  /// in term 1, before any leader was elected.
  private static boolean isRestored(DataDir dir, List<Entry> entries) {
    long founding = entries.stream().filter(entry -> entry.term() == 1).count();
    return Wal.read(FILES, dir.wal(), founding, _ -> false).snapshot().index() > 0;
  }

  /// Applies the entries up to [#index] to an empty store, and commits them.
  ///
  /// @param backend has a thread that commits
  /// @return the members
  List<Member> run(Backend backend, ServerConfig config, long heapBytes)
      throws StartException, IOException {
    LeaseStore leases = new LeaseStore(LeaseStore.minTtlSeconds(config.timing().electionMillis()));
    int maxLearners =
        version.equals(StorageVersion.OLDEST)
            ? V2Membership.MAX_LEARNERS
            : config.cluster().maxLearners();
    ClusterMembership membership = new ClusterMembership(0, 0, maxLearners, PeerDirectory.NONE);
    ReplicatedState state =
        ReplicatedState.forReplay(backend, leases, membership, (_, _) -> {}, OPTIONS);
    DemandingCommit commit = new DemandingCommit(backend, () -> {});
    try (KvStore kv = state.kv()) {
      EntryReplay replay = new EntryReplay(state, 0);
      for (long applied = 0; applied < index; ) {
        Window window = new Window(applied, heapBytes / 8);
        List<Entry> entries = Wal.read(FILES, dir.wal(), 0, window).entries();
        for (; applied < Math.min(index, window.last); applied++) {
          if (!backend.hasRoom()) {
            commit.run();
          }
          apply(entries.get(Math.toIntExact(applied)), replay);
          DirectoryImport.requireMemory(
              new IndexMemory(kv.indexBytes() + leases.heapBytes()), heapBytes);
        }
      }
      commit.run();
      return membership.members();
    }
  }

  private static void apply(Entry entry, EntryReplay replay) throws StartException, IOException {
    if (entry.type() == EntryType.NORMAL && !entry.data().isEmpty()) {
      replay.apply(entry, V2Membership.command(entry));
    } else {
      replay.apply(entry);
    }
  }

  /// Chooses the next entries whose data fits into a number of bytes, and those that replace them.
  private static final class Window implements Predicate<Entry> {
    private final long after;
    private long freeBytes;
    private long last;

    Window(long after, long bytes) {
      this.after = after;
      this.freeBytes = bytes;
    }

    @Override
    public boolean test(Entry entry) {
      if (entry.index() <= after || (entry.index() > last && freeBytes <= 0)) {
        return false;
      }
      last = Math.max(last, entry.index());
      freeBytes -= entry.data().length();
      return true;
    }
  }
}
