package dev.etcdj.server.member;

import dev.etcdj.mvcc.backend.BackendOptions;
import dev.etcdj.server.autojoin.AutoJoin;
import dev.etcdj.server.autojoin.Joiner.Decision;
import dev.etcdj.server.autojoin.WantedSize;
import dev.etcdj.server.backup.archive.FoundingRestore;
import dev.etcdj.server.config.ServerConfig;
import dev.etcdj.server.durable.AutoJoinFiles;
import dev.etcdj.server.durable.InitialCluster;
import dev.etcdj.server.durable.MemberStorage;
import dev.etcdj.server.durable.RunningCluster;
import dev.etcdj.server.durable.StartException;
import dev.etcdj.server.member.RunningMember.StorageOpener;
import dev.etcdj.server.membership.MemberIds;
import java.io.IOException;
import java.util.List;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Opens the storage of a member with `--auto-join`. If the data directory is empty, it first waits
/// until the member may join or form a cluster. Runs on the starting thread.
final class AutoJoinStart implements StorageOpener {
  private static final Logger LOG = LoggerFactory.getLogger(AutoJoinStart.class);
  private static final long RESTORE_RETRY_NANOS = 5_000_000_000L;

  private final StorageOpener opener;
  private final AutoJoinFiles files;
  private final WantedSize size;

  /// Null if the member has data.
  private final @Nullable Decision decision;

  private boolean emptyLog;

  /// Blocks for as long as an empty member has to wait.
  AutoJoinStart(ServerConfig config, StorageOpener opener) throws StartException {
    this.opener = opener;
    this.files = new AutoJoinFiles(config.storage().dataDir());
    this.size = WantedSizeReader.of(config.cluster());
    discardRecoveryRequest(files);
    this.decision = files.hasData() ? null : awaitDecision(config, files, size);
  }

  /// A request to a stopped member may be of any age. If this member then started before the
  /// others, it would split off from a healthy cluster.
  private static void discardRecoveryRequest(AutoJoinFiles files) throws StartException {
    try {
      if (files.takeRecoveryRequest()) {
        LOG.warn(
            "auto-join: ignored the request to recover the quorum, because it was made before this"
                + " member started");
      }
    } catch (IOException e) {
      throw new StartException("auto-join cannot start: " + e, e);
    }
  }

  private static @Nullable Decision awaitDecision(
      ServerConfig config, AutoJoinFiles files, WantedSize size) throws StartException {
    try (EmptyMember empty = new EmptyMember(config, size)) {
      files.clear();
      files.requireWritable();
      empty.listen();
      Decision decision = empty.decide(0);
      if (files.hasData()) {
        return null;
      }
      files.beginJoining();
      while (decision instanceof Decision.Form form && !tryRestore(founding(config, form))) {
        // Members with data may appear while the object store is down, so all are asked again.
        files.endJoining();
        decision = empty.decide(RESTORE_RETRY_NANOS);
        if (files.hasData()) {
          return null;
        }
        files.beginJoining();
      }
      if (decision instanceof Decision.Join join) {
        LOG.atInfo()
            .addKeyValue("cluster-id", MemberIds.hex(join.clusterId()))
            .addKeyValue("local-member-id", MemberIds.hex(join.memberId()))
            .log("auto-join: joining the cluster as a learner");
      } else {
        LOG.info("auto-join: all wanted members are empty, so this member forms a cluster");
      }
      return decision;
    } catch (IOException e) {
      throw new StartException("auto-join cannot start: " + e, e);
    }
  }

  private static boolean tryRestore(ServerConfig founding) throws StartException {
    try {
      FoundingRestore.run(founding);
      return true;
    } catch (IOException e) {
      LOG.atError()
          .addKeyValue("error", e.getMessage())
          .log("auto-join: cannot read the backup, so no cluster forms yet");
      return false;
    }
  }

  private static ServerConfig founding(ServerConfig config, Decision.Form form) {
    return config.withCluster(config.cluster().founding(config.identity(), form.token()));
  }

  @Override
  public MemberStorage open(
      ServerConfig config, BackendOptions options, long logBytes, MemberStorage.Joining cluster)
      throws StartException {
    ServerConfig decided =
        decision instanceof Decision.Form form
            ? founding(config, form)
            : config.withCluster(config.cluster().existing());
    MemberStorage storage = opener.open(decided, options, logBytes, new Decided(decision, cluster));
    emptyLog = storage.log().memory().lastIndex() == 0;
    return storage;
  }

  /// The part of auto-join that runs with the member. Only after [#open].
  AutoJoinHost host(
      ServerConfig config, MemberParts parts, MemberLifecycle lifecycle, LongSupplier nanoClock) {
    AutoJoin.DataState data = new AutoJoin.DataState(files.isJoining(), emptyLog);
    return new AutoJoinHost(config, parts, lifecycle, files, size, data, nanoClock);
  }

  /// Gives the storage the decision that was made, so that it asks no peer.
  private record Decided(@Nullable Decision decision, MemberStorage.Joining peers)
      implements MemberStorage.Joining {
    @Override
    public InitialCluster join(ServerConfig config) throws StartException {
      if (decision instanceof Decision.Join join) {
        return new InitialCluster(join.memberId(), join.clusterId(), List.of());
      }
      throw new StartException(
          "%s holds a store but no WAL: if the other members have the data, empty the directory"
              .formatted(config.storage().dataDir()));
    }

    @Override
    public void requireNew(InitialCluster cluster) {
      // Its IDs are random, so no peer can know them.
    }

    @Override
    public RunningCluster running() {
      return peers.running();
    }
  }
}
