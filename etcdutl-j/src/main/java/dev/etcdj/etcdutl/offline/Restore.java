package dev.etcdj.etcdutl.offline;

import dev.etcdj.raft.log.ConfState;
import dev.etcdj.raft.log.HardState;
import dev.etcdj.server.config.ServerConfig;
import dev.etcdj.server.durable.DataDir;
import dev.etcdj.server.durable.Folders;
import dev.etcdj.server.durable.InitialCluster;
import dev.etcdj.server.durable.StartException;
import dev.etcdj.server.membership.Member;
import dev.etcdj.server.membership.MemberIds;
import dev.etcdj.server.statemachine.state.ClusterMembership;
import dev.etcdj.wal.Wal;
import dev.etcdj.wal.WalConfig;
import dev.etcdj.wal.io.FileStore;
import dev.etcdj.wal.io.RealFileStore;
import dev.etcdj.wal.record.WalMetadata;
import dev.etcdj.wal.record.WalSnapshot;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Makes the data directory of a member out of a backup. Each member of the new cluster is made so
/// from the same file; they find each other as members whose log begins behind a snapshot.
///
/// All is built in `<data-dir>/restoring` and put in place by one rename, so that a member never
/// starts on half of it.
public final class Restore {
  private static final Logger LOG = LoggerFactory.getLogger(Restore.class);
  private static final long TERM = 1;

  private final ServerConfig config;
  private final Path backup;
  private final long bump;
  private final FileStore files = new RealFileStore();
  private Progress progress = (_, _) -> {};

  /// Is told every few megabytes. The store ends up about as large as the backup.
  public interface Progress {
    void at(long storeBytes, long backupBytes);
  }

  /// @param config names the member, its cluster and its folders
  /// @param bump how much the revision grows, the history up to there being compacted, so that
  ///     clients which have seen newer revisions than the backup's notice; 0: not at all
  public Restore(ServerConfig config, Path backup, long bump) {
    this.config = config;
    this.backup = backup;
    this.bump = bump;
  }

  /// Has `listener` told how far it is.
  public Restore onProgress(Progress listener) {
    progress = listener;
    return this;
  }

  /// Returns when everything is durable. After a failure nothing is left that was not there.
  ///
  /// @param checkDigest whether the backup must have a digest that fits
  /// @throws StartException when the settings contradict each other
  /// @throws OfflineException when the folders are in use, or the backup cannot be
  /// @throws dev.etcdj.proto.check.StorageException when the backup is damaged, or the disk fails
  public void run(boolean checkDigest) throws StartException, OfflineException {
    InitialCluster cluster = InitialCluster.of(config);
    DataDir target = DataDir.of(config.storage());
    requireFree(target);
    log("restoring snapshot", target);
    BackupFile.require(backup, "open");
    boolean made = !Files.exists(target.root());
    Path building = target.restoring();
    try {
      build(cluster, target, building, checkDigest);
    } catch (IOException e) {
      throw new OfflineException("cannot write " + target.root() + ": " + e.getMessage(), e);
    } finally {
      Folders.delete(building);
      if (made && !Files.exists(target.snap())) {
        Folders.delete(target.root());
      }
    }
    log("restored snapshot", target);
  }

  private void requireFree(DataDir target) throws OfflineException {
    if (Files.exists(target.root())) {
      try (Stream<Path> contents = Files.list(target.root())) {
        if (contents.anyMatch(path -> !FileStore.belongsToVolume(path.getFileName().toString()))) {
          throw new OfflineException(
              "data-dir \"%s\" not empty or could not be read".formatted(target.root()));
        }
      } catch (IOException e) {
        throw new OfflineException(
            "data-dir \"%s\" not empty or could not be read".formatted(target.root()), e);
      }
    }
    if (Files.isRegularFile(target.wal()) || !Wal.otherFiles(files, target.wal()).isEmpty()) {
      throw new OfflineException("wal-dir \"%s\" exists".formatted(target.wal()));
    }
  }

  private void build(InitialCluster cluster, DataDir target, Path building, boolean checkDigest)
      throws OfflineException, StartException, IOException {
    DataDir parts = new DataDir(building);
    files.createDirectories(parts.snap());
    // A point that all members agree on: as if each had joined by an entry of the log.
    long index = cluster.members().size();
    ConfState confState = ClusterMembership.confState(cluster.members());
    SpentParts spent =
        new SpentParts(Files.size(backup), checkDigest ? 2 : 1, PageCache.forgetting(backup));
    RestoredStore store = new RestoredStore(parts, backup, spent, progress);
    if (checkDigest) {
      DigestCheck digest = new DigestCheck(backup, spent);
      try {
        store.fill(cluster.members(), index, TERM, bump);
      } finally {
        // A damaged backup may fail in any way: this one says best what is wrong.
        digest.finish();
      }
    } else {
      store.fill(cluster.members(), index, TERM, bump);
    }
    for (Member member : cluster.members()) {
      LOG.atInfo()
          .addKeyValue("cluster-id", MemberIds.hex(cluster.clusterId()))
          .addKeyValue("local-member-id", MemberIds.hex(cluster.self()))
          .addKeyValue("added-peer-id", MemberIds.hex(member.id()))
          .addKeyValue("added-peer-peer-urls", member.peerUrls())
          .addKeyValue("added-peer-is-learner", member.learner())
          .log("added member");
    }
    boolean walInside =
        target
            .wal()
            .toAbsolutePath()
            .normalize()
            .equals(new DataDir(target.root()).wal().toAbsolutePath().normalize());
    Path walDir = walInside ? parts.wal() : target.wal();
    boolean makesWalDir = !Files.exists(walDir);
    Wal wal =
        Wal.create(
            files,
            walDir,
            new WalMetadata(cluster.self(), cluster.clusterId()),
            new WalConfig(config.storage().walSegmentBytes(), false));
    try {
      try (wal) {
        wal.append(
            new WalSnapshot(index, TERM, confState), List.of(), new HardState(TERM, 0, index));
        wal.sync();
      }
      files.syncDirectory(building.resolve("member"));
      files.rename(building.resolve("member"), target.root().resolve("member"));
    } catch (IOException | RuntimeException e) {
      // Only a log that was made here: one that `create` refuses is somebody else's.
      if (makesWalDir) {
        Folders.delete(walDir);
      } else {
        wal.discard();
      }
      throw e;
    }
    target.syncParents(files);
  }

  private void log(String what, DataDir target) {
    LOG.atInfo()
        .addKeyValue("path", backup.toString())
        .addKeyValue("wal-dir", target.wal().toString())
        .addKeyValue("data-dir", target.root().toString())
        .addKeyValue("snap-dir", target.snap().toString())
        .log(what);
  }
}
