package dev.etcdj.server.durable;

import dev.etcdj.core.membership.PeerDirectory;
import dev.etcdj.core.statemachine.state.AlarmStore;
import dev.etcdj.core.statemachine.state.ClusterMembership;
import dev.etcdj.core.statemachine.state.Executor;
import dev.etcdj.core.statemachine.state.LeaseStore;
import dev.etcdj.core.statemachine.state.ReplicatedState;
import dev.etcdj.core.statemachine.wire.EntryDecoder;
import dev.etcdj.core.statemachine.wire.RaftpbConfChangeCodec;
import dev.etcdj.mvcc.KvStore;
import dev.etcdj.mvcc.StoreMetrics;
import dev.etcdj.mvcc.backend.Backend;
import dev.etcdj.mvcc.backend.ReadView;
import dev.etcdj.mvcc.schema.Meta;
import dev.etcdj.proto.check.InvariantViolation;
import dev.etcdj.raft.log.ConfState;
import dev.etcdj.raft.log.Entry;
import dev.etcdj.raft.log.EntryType;
import dev.etcdj.server.config.Feature;
import dev.etcdj.server.config.ServerConfig;
import dev.etcdj.server.config.Urls;
import dev.etcdj.server.durable.snapshot.DemandingCommit;
import dev.etcdj.server.durable.snapshot.LeaseCheckpoints;
import dev.etcdj.wal.WalRecovery;
import dev.etcdj.wal.io.FileStore;
import dev.etcdj.wal.record.WalSnapshot;
import java.io.IOException;
import java.util.List;

/// Carries out `recover-quorum` and `--force-new-cluster` while the member starts. Both write a
/// [RecoveryMark]. [LoneMember] then removes the other members, and the revision is raised and
/// marked compacted.
///
/// The committed entries are applied first, so that they keep the revisions that clients were told.
/// No entry describes the new revision. The log therefore begins anew behind a snapshot record, and
/// every member that joins gets a copy of the store. Each step may be repeated after a crash.
final class QuorumRecovery {
  private static final KvStore.Options REPLAY =
      new KvStore.Options(1_000, 0, () -> 0, () -> {}, StoreMetrics.NONE, Long.MAX_VALUE, 0);

  private final ServerConfig config;
  private final Backend backend;
  private final RecoveryMark mark;
  private final MemberStorage.Revisions revisions;

  /// @param backend has no thread that commits yet
  QuorumRecovery(
      ServerConfig config, FileStore files, Backend backend, MemberStorage.Revisions revisions) {
    this.revisions = revisions;
    this.config = config;
    this.backend = backend;
    this.mark = new RecoveryMark(files, DataDir.of(config.storage()));
  }

  /// Does nothing unless a recovery was asked for.
  ///
  /// @return the log as it is afterwards
  /// @throws StartException if this member cannot continue alone; nothing was changed then
  WalRecovery run(WalRecovery log) throws StartException {
    if (!config.cluster().forceNew() && !mark.exists()) {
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
    if (!mark.exists()
        && lone.changesMembers()
        && config.features().has(Feature.FORCE_NEW_CLUSTER_BUMP)) {
      mark.write(0);
    }
    // Without a new revision the log stays, and a member that joins would be sent this entry.
    if (!mark.exists()
        && applied > log.hardState().commit()
        && log.entries().stream()
            .anyMatch(entry -> entry.index() == applied && entry.term() != appliedTerm)) {
      throw refusal("its WAL and its store have different terms at index " + applied);
    }
    WalRecovery forced = lone.write();
    return mark.exists() ? raiseRevision(forced, applied) : forced;
  }

  private StartException refusal(String reason) {
    // A mark that stayed would refuse every later start too.
    if (mark.exists()) {
      mark.remove();
    }
    return new StartException(
        ("cannot force a new cluster: %s. Keep this data directory, which may be the last copy. If no"
                + " other member has the data, run `etcdutl-j snapshot restore %s --skip-hash-check"
                + " --raise-revision` with a new --data-dir")
            .formatted(reason, DataDir.of(config.storage()).db()));
  }

  private WalRecovery raiseRevision(WalRecovery log, long applied) {
    long revision = apply(log, applied);
    RecoveryMark.Contents asked = mark.read();
    LeaseCheckpoints.removeAll(backend);
    if (asked.expiresLeases()) {
      InheritedLeases.expire(backend, this::commit);
      commit();
    }
    RestoredDataDir.bumpTo(
        revision, revisions.above(Math.max(revision, asked.revision())), backend);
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
    mark.remove();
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
            new NoPeers());
    ReplicatedState state =
        new ReplicatedState(
            backend,
            leases,
            new AlarmStore(),
            membership,
            () -> KvStore.open(backend, leases, (_, _) -> {}, REPLAY));
    try {
      Executor executor = new Executor(state);
      executor.resume(applied);
      for (Entry entry : log.entries()) {
        if (!backend.hasRoom()) {
          commit();
        }
        if (entry.index() > applied) {
          apply(entry, executor, membership);
        }
      }
      return state.revision();
    } finally {
      state.kv().close();
    }
  }

  private static void apply(Entry entry, Executor executor, ClusterMembership membership) {
    if (entry.type() != EntryType.NORMAL) {
      var _ = executor.beginConfChange(new RaftpbConfChangeCodec().decode(entry));
      ConfState members = ClusterMembership.confState(membership.members());
      var _ = executor.finishConfChange(members, entry.index(), entry.term());
    } else if (entry.data().isEmpty()) {
      executor.moveIndex(entry.index(), entry.term());
    } else {
      byte[] data = entry.data().unsafeArray();
      try {
        var _ =
            executor.execute(
                EntryDecoder.command(data),
                EntryDecoder.header(data).who(),
                entry.index(),
                entry.term());
      } catch (IOException e) {
        throw new InvariantViolation("entry " + entry.index() + " does not decode: " + e);
      }
    }
  }

  private void commit() {
    DemandingCommit.onThisThread(backend).run();
  }

  private static final class NoPeers implements PeerDirectory {
    @Override
    public void memberAt(long id, List<String> peerUrls) {}

    @Override
    public void memberRemoved(long id) {}
  }
}
