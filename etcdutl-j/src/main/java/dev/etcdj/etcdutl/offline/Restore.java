package dev.etcdj.etcdutl.offline;

import dev.etcdj.server.config.ServerConfig;
import dev.etcdj.server.durable.DataDir;
import dev.etcdj.server.durable.InitialCluster;
import dev.etcdj.server.durable.RestoredDataDir;
import dev.etcdj.server.durable.StartException;
import dev.etcdj.server.durable.joinfiles.AutoJoinFiles;
import dev.etcdj.wal.Wal;
import dev.etcdj.wal.io.FileStore;
import dev.etcdj.wal.io.RealFileStore;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Makes the data directory of a member out of a backup. Each member of the new cluster is made so
/// from the same file; they find each other as members whose log begins behind a snapshot.
public final class Restore {
  private static final Logger LOG = LoggerFactory.getLogger(Restore.class);

  private final ServerConfig config;
  private final Path backup;
  private final long bump;
  private final FileStore files = new RealFileStore();
  private Progress progress = (_, _) -> {};
  private boolean expiresLeases;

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

  /// Lets the leases of the backup run out; see [dev.etcdj.server.durable.InheritedLeases].
  public Restore expiringLeases(boolean value) {
    expiresLeases = value;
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
    try (RestoredDataDir restored = new RestoredDataDir(config.storage())) {
      fill(cluster, restored.begin(), checkDigest);
      restored.finish(cluster);
    } catch (IOException e) {
      throw new OfflineException("cannot write " + target.root() + ": " + e.getMessage(), e);
    }
    log("restored snapshot", target);
    if (bump == 0) {
      LOG.warn(
          "the revision was not raised, so clients that have seen a later one miss changes; if there"
              + " are any, restore with --raise-revision, or --bump-revision and --mark-compacted");
    }
  }

  private void requireFree(DataDir target) throws OfflineException {
    if (Files.exists(target.root())) {
      try (Stream<Path> contents = Files.list(target.root())) {
        if (contents.anyMatch(path -> !mayStay(path.getFileName().toString()))) {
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

  private static boolean mayStay(String name) {
    return FileStore.belongsToVolume(name) || AutoJoinFiles.isLeftover(name);
  }

  private void fill(InitialCluster cluster, DataDir parts, boolean checkDigest)
      throws OfflineException, IOException {
    SpentParts spent =
        new SpentParts(Files.size(backup), checkDigest ? 2 : 1, PageCache.forgetting(backup));
    RestoredStore store = new RestoredStore(parts, backup, spent, progress);
    if (checkDigest) {
      DigestCheck digest = new DigestCheck(backup, spent);
      try {
        store.fill(cluster.members(), bump, expiresLeases);
      } finally {
        // A damaged backup may fail in any way: this one says best what is wrong.
        digest.finish();
      }
    } else {
      store.fill(cluster.members(), bump, expiresLeases);
    }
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
