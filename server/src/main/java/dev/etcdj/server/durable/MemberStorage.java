package dev.etcdj.server.durable;

import dev.etcdj.core.membership.Member;
import dev.etcdj.core.membership.MemberIds;
import dev.etcdj.core.statemachine.state.ClusterMembership;
import dev.etcdj.core.statemachine.wire.RaftpbConfChangeCodec;
import dev.etcdj.mvcc.backend.Backend;
import dev.etcdj.mvcc.backend.BackendListener;
import dev.etcdj.mvcc.backend.BackendOptions;
import dev.etcdj.mvcc.backend.BackendSpace;
import dev.etcdj.mvcc.backend.Bucket;
import dev.etcdj.mvcc.backend.CommitTimes;
import dev.etcdj.mvcc.backend.LmdbBackend;
import dev.etcdj.mvcc.backend.LmdbOptions;
import dev.etcdj.mvcc.backend.ReadView;
import dev.etcdj.mvcc.backend.StoreFormat;
import dev.etcdj.mvcc.schema.Meta;
import dev.etcdj.proto.check.StorageException;
import dev.etcdj.raft.log.Entry;
import dev.etcdj.raft.log.EntryType;
import dev.etcdj.raft.log.HardState;
import dev.etcdj.server.config.ClusterConfig;
import dev.etcdj.server.config.ServerConfig;
import dev.etcdj.server.durable.defrag.Defragmentation;
import dev.etcdj.server.durable.snapshot.SnapshotFiles;
import dev.etcdj.server.durable.snapshot.SnapshotInstall;
import dev.etcdj.wal.Wal;
import dev.etcdj.wal.WalConfig;
import dev.etcdj.wal.WalRecovery;
import dev.etcdj.wal.io.FileStore;
import dev.etcdj.wal.io.RealFileStore;
import dev.etcdj.wal.record.WalMetadata;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// The store and the log of a member, opened and found to belong together.
///
/// @param install takes over what leaders send
/// @param bootstrap the members of a cluster that is being made; null when there is one
public record MemberStorage(
    Backend backend,
    MemberLog log,
    SnapshotInstall install,
    Watermarks watermarks,
    Fence fence,
    @Nullable InitialCluster bootstrap) {

  private static final Logger LOG = LoggerFactory.getLogger(MemberStorage.class);

  /// Chooses the revision of a member that recovers the quorum. It may block.
  @FunctionalInterface
  public interface Revisions {
    /// For a member without a backup.
    Revisions BY_CLOCK =
        (known, _) -> RecoveryRevision.above(known, InstantSource.system().millis());

    long above(long highestKnown, long clusterId);
  }

  /// Finds the members that the settings name. It may block.
  @FunctionalInterface
  public interface Discovery {
    InitialCluster listed(ServerConfig config) throws StartException;
  }

  /// Asks the members that may be running already.
  public interface Joining extends Discovery {
    /// Who this member is in a running cluster (CLUS-14).
    ///
    /// @throws StartException when no listed peer tells, or what they tell does not fit
    InitialCluster join(ServerConfig config) throws StartException;

    /// @throws StartException when the cluster knows this member as one that has run (CLUS-12)
    void requireNew(InitialCluster cluster) throws StartException;

    /// For a member that begins anew.
    RunningCluster running();

    /// For a member that recovers the quorum.
    default Revisions revisions() {
      return Revisions.BY_CLOCK;
    }
  }

  /// @param logBytes how much of the entries that the store lacks is loaded at once
  /// @throws StartException with one line for the operator
  public static MemberStorage open(
      ServerConfig config, BackendOptions backendOptions, long logBytes, Joining joining)
      throws StartException {
    DataDir dir = DataDir.of(config.storage());
    dir.requireFolder();
    dir.requireOwnStore(config);
    FileStore files = new RealFileStore();
    WalConfig walConfig =
        new WalConfig(
            config.storage().walSegmentBytes(),
            config.storage().unsafeNoFsync(),
            config.storage().walFiles());
    try {
      if (MarkerFile.REFETCH.exists(files, dir)) {
        requireNotForced(config);
        dir.prepare();
        new Refetch(config, dir, files, walConfig, joining.running()).run();
      }
      boolean known = Wal.exists(files, dir.wal());
      if (!known) {
        SecondClusterCheck.requireNothingSetAside(config, files);
      }
      InitialCluster cluster = known ? null : initialCluster(config, joining);
      removeLeftovers(dir);
      dir.requireRoom(files, known ? 0 : walConfig.segmentBytes());
      dir.prepare();
      if (!known && !config.storage().unsafeNoFsync()) {
        dir.syncParents(files);
      }
      LmdbOptions lmdb =
          StoreMap.forMember(dir.db(), config.limits().quotaBackendBytes())
              .withUnsafeNoFsync(config.storage().unsafeNoFsync())
              .withCompression(config.storage().compressValues());
      LmdbBackend backend =
          LmdbBackend.open(
              dir.snap(),
              lmdb,
              backendOptions.withListener(recordingDamage(files, dir, backendOptions.listener())));
      SnapshotInstall install =
          new SnapshotInstall(backend, new SnapshotFiles(dir.snap()), () -> {});
      try {
        verifyIfDamaged(files, dir, backend);
        new Defragmentation(
                backend, dir.db(), backendOptions.nanoClock(), Defragmentation.Listener.NONE)
            .runIfWorthwhile(config.storage().defragThresholdBytes());
        if (backend.format() != StoreFormat.V3) {
          LOG.atInfo()
              .addKeyValue("format", backend.format().text())
              .log(
                  "the store has an older format without compression; a defragmentation converts it");
        }
        return open(
            config,
            cluster,
            files,
            walConfig,
            logBytes,
            backend,
            install,
            joining.revisions(),
            joining);
      } catch (StartException | RuntimeException e) {
        backend.close();
        throw e;
      }
    } catch (StorageException e) {
      throw new StartException(e.getMessage() + MemberLog.remedy(e), e);
    }
  }

  /// It would take the data of a majority that runs, and then serve them beside it. The flag may be
  /// left from long ago, when a member begins anew by itself.
  private static void requireNotForced(ServerConfig config) throws StartException {
    if (config.cluster().forceNew()) {
      throw new StartException(
          "this member is marked to refetch its data from the cluster: start it without --force-new-cluster");
    }
  }

  /// Before the disk is asked for room: they may be what has filled it, and would keep the member
  /// from starting for ever.
  private static void removeLeftovers(DataDir dir) throws StartException {
    if (!Files.isWritable(dir.snap())) {
      return; // there is none yet, or preparing it will tell what is wrong
    }
    try (LmdbBackend.Hold _ = LmdbBackend.holdOwn(dir.snap())) {
      dir.removeLeftovers();
    }
  }

  /// A listener that writes [MarkerFile#DAMAGED] before it notifies `next`, which exits the
  /// process.
  private static BackendListener recordingDamage(
      FileStore files, DataDir dir, BackendListener next) {
    return new BackendListener() {
      @Override
      public void failed(StorageException failure) {
        if (!MemberLog.remedy(failure).isEmpty()) {
          try {
            MarkerFile.DAMAGED.write(files, dir, "");
          } catch (IOException e) {
            LOG.atWarn().setCause(e).log("cannot record that the store is damaged");
          }
        }
        next.failed(failure);
      }

      @Override
      public void committed(CommitTimes times) {
        next.committed(times);
      }

      @Override
      public void spaceChanged(BackendSpace space) {
        next.spaceChanged(space);
      }
    };
  }

  /// If [MarkerFile#DAMAGED] exists, reads all values and then deletes it.
  ///
  /// @throws StorageException when a value is damaged; the marker file stays
  private static void verifyIfDamaged(FileStore files, DataDir dir, Backend backend) {
    if (!MarkerFile.DAMAGED.exists(files, dir)) {
      return;
    }
    LOG.atInfo()
        .addKeyValue("path", MarkerFile.DAMAGED.path(dir))
        .log("the member has found damage in its store before; verifying all values");
    try (ReadView view = backend.read()) {
      view.scanLent(Bucket.KEY, new byte[0], null, (_, _, _) -> true);
    }
    try {
      MarkerFile.DAMAGED.delete(files, dir);
    } catch (IOException e) {
      LOG.atWarn().setCause(e).log("the store is intact, but its mark cannot be removed");
    }
  }

  /// The same over a store that is open already, on whatever disk.
  ///
  /// @param cluster whom a new log is made for; null when there is a log
  /// @throws StartException with one line for the operator
  public static MemberStorage open(
      ServerConfig config,
      @Nullable InitialCluster cluster,
      FileStore files,
      WalConfig walConfig,
      long logBytes,
      Backend backend,
      SnapshotInstall install)
      throws StartException {
    return open(
        config,
        cluster,
        files,
        walConfig,
        logBytes,
        backend,
        install,
        Revisions.BY_CLOCK,
        InitialCluster::of);
  }

  /// The same with other sources for the revision after a recovery, and for the initial members.
  public static MemberStorage open(
      ServerConfig config,
      @Nullable InitialCluster cluster,
      FileStore files,
      WalConfig walConfig,
      long logBytes,
      Backend backend,
      SnapshotInstall install,
      Revisions revisions,
      Discovery discovery)
      throws StartException {
    DataDir dir = DataDir.of(config.storage());
    if (cluster != null) {
      return create(config, files, dir, walConfig, backend, install, cluster);
    }
    boolean recovers = config.cluster().forceNew() || MarkerFile.RECOVERING.exists(files, dir);
    Fence fence = Fence.open(files, dir, recovers);
    // A recovery applies the rest of the log before the member runs.
    long loadedBytes = recovers ? Long.MAX_VALUE : logBytes;
    MemberLog log = recover(config, files, walConfig, loadedBytes, backend, install, revisions);
    if (log.promised() || config.cluster().state() == ClusterConfig.State.EXISTING) {
      Watermarks watermarks = Watermarks.read(files, dir.snap());
      return new MemberStorage(backend, log, install, watermarks, fence, null);
    }
    InitialCluster again = again(discovery.listed(config), log.metadata());
    log.wal().discard();
    return create(config, files, dir, walConfig, backend, install, again);
  }

  static InitialCluster initialCluster(ServerConfig config, Joining joining) throws StartException {
    return switch (config.cluster().state()) {
      case NEW -> {
        if (config.cluster().replica()) {
          throw new StartException(
              "a replica cannot form a cluster: run `etcdctl-j member add --learner`, and start it with the --initial-cluster and --initial-cluster-state that this prints");
        }
        InitialCluster cluster = joining.listed(config);
        joining.requireNew(cluster);
        yield cluster;
      }
      case EXISTING -> joining.join(config);
    };
  }

  /// Nothing can have come of a log from which nothing was promised, so the making of the cluster
  /// begins again, with the same ids.
  private static InitialCluster again(InitialCluster again, WalMetadata metadata)
      throws StartException {
    if (again.clusterId() != metadata.clusterId() || again.self() != metadata.nodeId()) {
      throw new StartException(
          "the data directory was made for member %s of cluster %s, --initial-cluster makes this member %s of cluster %s"
              .formatted(
                  MemberIds.hex(metadata.nodeId()),
                  MemberIds.hex(metadata.clusterId()),
                  MemberIds.hex(again.self()),
                  MemberIds.hex(again.clusterId())));
    }
    return again;
  }

  /// Makes the log. That of a new cluster's member has its first entries from the beginning, so
  /// that no crash can leave a member that knows neither a cluster nor that it has to make one.
  private static MemberStorage create(
      ServerConfig config,
      FileStore files,
      DataDir dir,
      WalConfig walConfig,
      Backend backend,
      SnapshotInstall install,
      InitialCluster cluster)
      throws StartException {
    try (ReadView view = backend.read()) {
      if (Meta.consistentIndex(view) > 0) {
        throw new StartException(
            "%s holds data but %s holds no WAL".formatted(dir.db(), dir.wal()));
      }
    }
    boolean founds = config.cluster().state() == ClusterConfig.State.NEW;
    List<Entry> entries = founds ? cluster.firstEntries() : List.of();
    HardState state = founds ? new HardState(1, 0, entries.size()) : HardState.EMPTY;
    WalMetadata metadata = new WalMetadata(cluster.self(), cluster.clusterId());
    Watermarks watermarks = Watermarks.anew(files, dir.snap());
    Fence fence = Fence.anew(files, dir);
    Wal wal = Wal.create(files, dir.wal(), metadata, walConfig, entries, state);
    return new MemberStorage(
        backend,
        MemberLog.fresh(wal, metadata, entries, state),
        install,
        watermarks,
        fence,
        founds ? cluster : null);
  }

  private static MemberLog recover(
      ServerConfig config,
      FileStore files,
      WalConfig walConfig,
      long logBytes,
      Backend backend,
      SnapshotInstall install,
      Revisions revisions)
      throws StartException {
    DataDir dir = DataDir.of(config.storage());
    long stored;
    try (ReadView view = backend.read()) {
      stored = Meta.consistentIndex(view);
    }
    WalRecovery recovery = Wal.open(files, dir.wal(), walConfig, stored, logBytes);
    try {
      if (!install.finish(recovery.snapshot().index(), recovery.snapshot().term())) {
        throw missing(dir.snap(), recovery.snapshot().index(), backend);
      }
      try (ReadView view = backend.read()) {
        requireWhole(view, dir);
        List<Member> members = ClusterMembership.members(view);
        requireSameMember(recovery, members, view, dir);
      }
      WalRecovery log = new QuorumRecovery(config, files, backend, revisions).run(recovery);
      try (ReadView view = backend.read()) {
        return MemberLog.recovered(
            dir.wal(),
            log,
            Meta.consistentIndex(view),
            Meta.term(view),
            ClusterMembership.confState(ClusterMembership.members(view)));
      }
    } catch (StartException | RuntimeException e) {
      recovery.wal().close();
      throw e;
    }
  }

  /// Rows without a consistent index are left by an install that was cut off. The log names that
  /// snapshot, and it has been installed again by now, unless the disk has lost a write that it had
  /// synced. The log must not be applied to them.
  private static void requireWhole(ReadView view, DataDir dir) throws StartException {
    if (Meta.consistentIndex(view) > 0) {
      return;
    }
    List<byte[]> found = new ArrayList<>();
    for (Bucket bucket : EnumSet.complementOf(EnumSet.of(Bucket.META))) {
      view.scan(bucket, new byte[0], null, (key, _) -> !found.add(key));
    }
    if (!found.isEmpty()) {
      throw new StartException(
          "%s was being replaced by a snapshot whose record is missing from the WAL in %s; %s"
              .formatted(dir.db(), dir.wal(), MemberLog.REPAIR_MEMBER));
    }
  }

  /// For a member that joins or converts a directory. It replays additions that may carry no limit,
  /// and with too low a flag it would refuse what the others have applied (CLUS-23).
  public static void requireFewLearners(List<Member> members, ServerConfig config)
      throws StartException {
    requireFewLearners(members, 0, config);
  }

  /// @param replicas how many of the learners do not count
  public static void requireFewLearners(List<Member> members, int replicas, ServerConfig config)
      throws StartException {
    long learners = members.stream().filter(Member::learner).count() - replicas;
    if (learners > config.cluster().maxLearners()) {
      throw new StartException(
          "membership: too many learner members in cluster: %d, --max-learners is %d"
              .formatted(learners, config.cluster().maxLearners()));
    }
  }

  private static StartException missing(Path dir, long snapshotIndex, Backend backend) {
    try (ReadView view = backend.read()) {
      return new StartException(
          "failed to find database snapshot file: %s/%016x.snap.db is missing, the store ends at index %d; %s"
              .formatted(dir, snapshotIndex, Meta.consistentIndex(view), MemberLog.REPAIR_MEMBER));
    }
  }

  /// A member that joins applies the cluster's log from its beginning, and is in its own store only
  /// from the entry on that added it (`FirstStartTest`). Until then its log names the others alone,
  /// except in an addition that apply refused. The founders' entries, of term 1, are never refused.
  private static boolean isJoining(WalRecovery log, List<Member> members, long applied) {
    long self = log.metadata().nodeId();
    Set<Long> named = new HashSet<>(log.snapshot().confState().voters());
    named.addAll(log.snapshot().confState().learners());
    RaftpbConfChangeCodec codec = new RaftpbConfChangeCodec();
    for (Entry entry : log.entries()) {
      if (entry.type() != EntryType.NORMAL && entry.index() <= applied && !entry.data().isEmpty()) {
        codec.decode(entry).changes().stream()
            .filter(change -> change.nodeId() != self || entry.term() == 1)
            .forEach(change -> named.add(change.nodeId()));
      }
    }
    return !named.contains(self)
        && members.stream().anyMatch(member -> named.contains(member.id()));
  }

  /// Log and store of different members can come together by a copied or mixed-up directory.
  private static void requireSameMember(
      WalRecovery log, List<Member> members, ReadView view, DataDir dir) throws StartException {
    WalMetadata metadata = log.metadata();
    if (!members.isEmpty()
        && members.stream().noneMatch(m -> m.id() == metadata.nodeId())
        && !ClusterMembership.isRemoved(metadata.nodeId(), view)
        && !isJoining(log, members, Meta.consistentIndex(view))) {
      throw new StartException(
          "%s was written by member %s, which the store beside it does not know: it is the data of another cluster"
              .formatted(dir.wal(), MemberIds.hex(metadata.nodeId())));
    }
  }
}
