package dev.etcdj.server.durable;

import static java.nio.charset.StandardCharsets.US_ASCII;

import dev.etcdj.core.membership.PeerDirectory;
import dev.etcdj.core.statemachine.apply.EntryReplay;
import dev.etcdj.core.statemachine.state.ClusterMembership;
import dev.etcdj.core.statemachine.state.LeaseStore;
import dev.etcdj.core.statemachine.state.ReplicatedState;
import dev.etcdj.mvcc.KvStore;
import dev.etcdj.mvcc.StoreMetrics;
import dev.etcdj.mvcc.backend.Backend;
import dev.etcdj.mvcc.backend.ReadView;
import dev.etcdj.mvcc.schema.Meta;
import dev.etcdj.proto.check.InvariantViolation;
import dev.etcdj.proto.check.StorageException;
import dev.etcdj.proto.text.ShellWords;
import dev.etcdj.raft.log.ConfState;
import dev.etcdj.raft.log.Entry;
import dev.etcdj.server.config.Feature;
import dev.etcdj.server.config.ServerConfig;
import dev.etcdj.server.config.Urls;
import dev.etcdj.server.durable.snapshot.DemandingCommit;
import dev.etcdj.server.durable.snapshot.LeaseCheckpoints;
import dev.etcdj.wal.WalRecovery;
import dev.etcdj.wal.io.FileStore;
import dev.etcdj.wal.io.StoredFile;
import dev.etcdj.wal.record.WalSnapshot;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;

/// Carries out `recover-quorum` and `--force-new-cluster` while the member starts. Both write
/// [MarkerFile#RECOVERING]. [LoneMember] then removes the other members, the revision is raised and
/// marked compacted, and the leases expire.
///
/// The committed entries are applied first, so that they keep the revisions that clients were told.
/// No entry describes the new revision. The log therefore begins anew behind a snapshot record, and
/// every member that joins gets a copy of the store. Each step may be repeated after a crash.
public final class QuorumRecovery {
  private static final int MAX_REQUEST_BYTES = 64;

  /// Release 0.6.0 expires the leases only if the request says so.
  private static final String EXPIRE_LEASES = " expire-leases";

  private static final KvStore.Options REPLAY =
      new KvStore.Options(1_000, 0, () -> 0, () -> {}, StoreMetrics.NONE, Long.MAX_VALUE, 0);

  private final ServerConfig config;
  private final Backend backend;
  private final FileStore files;
  private final DataDir dir;
  private final MemberStorage.Revisions revisions;

  /// @param backend has no thread that commits yet
  QuorumRecovery(
      ServerConfig config, FileStore files, Backend backend, MemberStorage.Revisions revisions) {
    this.revisions = revisions;
    this.config = config;
    this.backend = backend;
    this.files = files;
    this.dir = DataDir.of(config.storage());
  }

  /// Makes the next start recover the quorum. The request is durable on return. Its file holds
  /// `revision` in decimal, followed by ` expire-leases`.
  ///
  /// @param revision the member continues above this revision and its own
  /// @throws StorageException if the disk fails
  public static void request(FileStore files, DataDir dir, long revision) {
    try {
      MarkerFile.RECOVERING.write(files, dir, revision + EXPIRE_LEASES + "\n");
    } catch (IOException e) {
      throw failure(dir, "cannot be written", e);
    }
  }

  /// Does nothing unless a recovery was asked for.
  ///
  /// @return the log as it is afterwards
  /// @throws StartException if this member cannot continue alone; nothing was changed then
  WalRecovery run(WalRecovery log) throws StartException {
    if (!config.cluster().forceNew() && !isRequested()) {
      return log;
    }
    LoneMember lone;
    long applied;
    long appliedTerm;
    try (ReadView view = backend.read()) {
      applied = Meta.consistentIndex(view);
      appliedTerm = Meta.term(view);
      lone =
          LoneMember.plan(
              log,
              ClusterMembership.members(view),
              applied,
              Urls.texts(config.identity().peerUrls()));
      if (lone.wasRemoved() || ClusterMembership.isRemoved(log.metadata().nodeId(), view)) {
        throw refusal("the cluster has removed this member, so its ID cannot be used again");
      }
    }
    long lastIndex = log.snapshot().index() + log.entries().size();
    if (applied > lastIndex) {
      throw refusal(
          "its WAL ends at index %d, but its store has applied index %d"
              .formatted(lastIndex, applied));
    }
    // A flag that was left on must not raise the revision at every start.
    if (!isRequested()
        && lone.changesMembers()
        && config.features().has(Feature.FORCE_NEW_CLUSTER_BUMP)) {
      request(files, dir, 0);
    }
    // Without a new revision the log stays, and a member that joins would be sent this entry.
    if (!isRequested()
        && applied > log.hardState().commit()
        && log.entries().stream()
            .anyMatch(entry -> entry.index() == applied && entry.term() != appliedTerm)) {
      throw refusal("its WAL and its store have different terms at index " + applied);
    }
    WalRecovery forced = lone.write();
    return isRequested() ? raiseRevision(forced, applied) : forced;
  }

  private StartException refusal(String reason) {
    // A request that stayed would make every later start fail too.
    if (isRequested()) {
      deleteRequest();
    }
    return new StartException(
        ("cannot force a new cluster: %s. Keep this data directory, which may be the last copy. If no"
                + " other member has the data, run `etcdutl-j snapshot restore %s --skip-hash-check"
                + " --raise-revision` with a new --data-dir")
            .formatted(reason, ShellWords.quote(dir.db().toString())));
  }

  private WalRecovery raiseRevision(WalRecovery log, long applied) {
    long revision = apply(log, applied);
    long asked = readRequest();
    LeaseCheckpoints.removeAll(backend);
    InheritedLeases.expire(backend, this::commit);
    commit();
    long raised = revisions.above(Math.max(revision, asked), log.metadata().clusterId());
    RestoredDataDir.bumpTo(revision, raised, backend);
    commit();
    WalSnapshot begin = log.snapshot();
    if (!log.entries().isEmpty()) {
      Entry last = log.entries().getLast();
      try (ReadView view = backend.read()) {
        ConfState members = ClusterMembership.confState(ClusterMembership.members(view));
        begin = new WalSnapshot(last.index(), last.term(), members);
      }
      log.wal().append(begin, List.of(), log.hardState());
      log.wal().sync();
    }
    deleteRequest();
    return new WalRecovery(
        log.wal(),
        log.metadata(),
        begin,
        log.hardState(),
        List.of(),
        0,
        begin.index(),
        log.repaired());
  }

  /// Applies the entries above `applied`, and returns the revision that they lead to.
  private long apply(WalRecovery log, long applied) {
    LeaseStore leases = new LeaseStore(LeaseStore.minTtlSeconds(config.timing().electionMillis()));
    ClusterMembership membership =
        new ClusterMembership(
            log.metadata().nodeId(),
            log.metadata().clusterId(),
            config.cluster().maxLearners(),
            PeerDirectory.NONE);
    ReplicatedState state =
        ReplicatedState.forReplay(backend, leases, membership, (_, _) -> {}, REPLAY);
    try {
      EntryReplay replay = new EntryReplay(state, applied);
      for (Entry entry : log.entries()) {
        if (!backend.hasRoom()) {
          commit();
        }
        if (entry.index() > applied) {
          apply(entry, replay);
        }
      }
      return state.revision();
    } finally {
      state.kv().close();
    }
  }

  private static void apply(Entry entry, EntryReplay replay) {
    try {
      replay.apply(entry);
    } catch (IOException e) {
      throw new InvariantViolation("entry " + entry.index() + " does not decode: " + e);
    }
  }

  private void commit() {
    DemandingCommit.onThisThread(backend).run();
  }

  private boolean isRequested() {
    return MarkerFile.RECOVERING.exists(files, dir);
  }

  private long readRequest() {
    try (StoredFile file = files.open(MarkerFile.RECOVERING.path(dir), FileStore.Access.READ)) {
      ByteBuffer bytes = ByteBuffer.allocate(MAX_REQUEST_BYTES);
      var _ = file.read(bytes, 0);
      String text = US_ASCII.decode(bytes.flip()).toString().strip();
      return Long.parseLong(text.replace(EXPIRE_LEASES, ""));
    } catch (IOException | NumberFormatException e) {
      throw failure(dir, "cannot be read", e);
    }
  }

  private void deleteRequest() {
    try {
      MarkerFile.RECOVERING.delete(files, dir);
    } catch (IOException e) {
      throw failure(dir, "cannot be deleted", e);
    }
  }

  private static StorageException failure(DataDir dir, String problem, Exception cause) {
    return new StorageException(
        MarkerFile.RECOVERING.path(dir), -1, problem + ": " + cause.getMessage(), cause);
  }
}
