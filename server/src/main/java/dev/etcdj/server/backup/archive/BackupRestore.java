package dev.etcdj.server.backup.archive;

import dev.etcdj.mvcc.backend.Backend;
import dev.etcdj.mvcc.backend.BackendOptions;
import dev.etcdj.mvcc.backend.LmdbBackend;
import dev.etcdj.mvcc.backend.LmdbOptions;
import dev.etcdj.mvcc.backend.ReadView;
import dev.etcdj.mvcc.bbolt.BboltReader;
import dev.etcdj.mvcc.bbolt.BboltWriter;
import dev.etcdj.server.config.ServerConfig;
import dev.etcdj.server.durable.DataDir;
import dev.etcdj.server.durable.Folders;
import dev.etcdj.server.durable.InitialCluster;
import dev.etcdj.server.durable.RestoredDataDir;
import dev.etcdj.server.durable.StartException;
import dev.etcdj.server.durable.StoreMap;
import dev.etcdj.server.durable.snapshot.DemandingCommit;
import dev.etcdj.server.durable.snapshot.FileDigest;
import dev.etcdj.server.durable.snapshot.SnapshotFiles;
import dev.etcdj.server.durable.snapshot.StoreReplacement;
import dev.etcdj.server.durable.snapshot.StoreSnapshot;
import dev.etcdj.server.statemachine.agent.AgentThreads;
import dev.etcdj.server.statemachine.agent.FunctionAgent;
import dev.etcdj.server.statemachine.agent.Wakeup;
import dev.etcdj.wal.io.RealFileStore;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Restores one state of a backup: it downloads a snapshot, loads it into a new store and replays
/// the log. It restores exactly the target or fails, and then leaves nothing behind.
public final class BackupRestore {
  private static final Logger LOG = LoggerFactory.getLogger(BackupRestore.class);

  /// Commits cost no sync here, and small ones need less memory.
  private static final long BATCH_BYTES = 2 << 20;

  private final Backup backup;
  private final RestoreTarget target;
  private final List<DamagedObjectException> damage = new ArrayList<>();
  private BackupProgress progress = (_, _, _) -> {};

  public BackupRestore(Backup backup, RestoreTarget target) {
    this.backup = backup;
    this.target = target;
  }

  public BackupRestore onProgress(BackupProgress listener) {
    progress = listener;
    return this;
  }

  /// As [#intoDataDir(ServerConfig, InitialCluster, long)], for the cluster that `config` lists.
  public BackupPoint intoDataDir(ServerConfig config, long bump)
      throws IOException, StartException {
    return intoDataDir(config, InitialCluster.of(config), bump);
  }

  /// Makes the data directory of one member of a new cluster, which may continue the backup with a
  /// new timeline. It is durable on return.
  ///
  /// @param bump how much the revision grows, with the history marked compacted; 0: not at all
  /// @return the state that was restored
  /// @throws StartException if the directory holds a member
  public BackupPoint intoDataDir(ServerConfig config, InitialCluster cluster, long bump)
      throws IOException, StartException {
    DataDir dir = DataDir.of(config.storage());
    dir.requireFolder();
    if (Files.exists(dir.root().resolve("member"))) {
      throw new StartException("data-dir \"%s\" holds a member".formatted(dir.root()));
    }
    Folders.delete(dir.restoring());
    try (RestoredDataDir restored = new RestoredDataDir(config.storage(), cluster)) {
      DataDir parts = restored.begin();
      BackupPoint point =
          build(
              parts.snap(),
              parts.root().resolve("snapshot"),
              backend -> RestoredDataDir.resetCluster(backend, cluster.members(), bump));
      sync(parts.db());
      LogHeader head = backup.newestHeader();
      if (head != null) {
        TimelineClaim.successor(head.timelineId()).write(parts);
      }
      restored.finish();
      return point;
    }
  }

  /// Writes a file as `etcdctl snapshot save` does. It is durable on return.
  ///
  /// @return the state that was restored
  public BackupPoint intoSnapshotFile(Path file) throws IOException {
    if (Files.exists(file)) {
      throw new IOException(file + " exists");
    }
    Path folder = file.toAbsolutePath().getParent();
    if (folder == null || !Files.isDirectory(folder)) {
      throw new IOException(folder + " is not a directory");
    }
    Path work = Files.createTempDirectory(folder, file.getFileName() + ".restoring");
    try {
      Path made = work.resolve("restored");
      BackupPoint point =
          build(
              work,
              work.resolve("snapshot"),
              backend -> {
                try (ReadView view = backend.read()) {
                  StoreSnapshot.copy(view, BboltWriter.create(made));
                }
              });
      byte[] digest;
      try (InputStream in = Files.newInputStream(made)) {
        digest = FileDigest.of(in, Files.size(made), (_, _) -> {});
      }
      Files.write(made, digest, StandardOpenOption.APPEND);
      Files.setPosixFilePermissions(made, PosixFilePermissions.fromString("rw-------"));
      sync(made);
      Files.move(made, file);
      new RealFileStore().syncDirectory(folder);
      return point;
    } finally {
      Folders.delete(work);
    }
  }

  /// Builds the store in `folder`, and passes it to `last` before it commits and closes it.
  ///
  /// @param download where the snapshot lies until it is loaded
  private BackupPoint build(Path folder, Path download, Consumer<Backend> last) throws IOException {
    SnapshotManifest snapshot = download(download);
    Wakeup wakeup = new Wakeup();
    BackendOptions options =
        BackendOptions.of(System::nanoTime, wakeup).withBatchBytes(BATCH_BYTES);
    LmdbOptions lmdb = StoreMap.forFile(download).withUnsafeNoFsync(true);
    try (Backend backend = LmdbBackend.open(folder, lmdb, options);
        // The next use of the backend throws what has ended a commit.
        AgentThreads threads = new AgentThreads(_ -> {})) {
      threads.drive(new FunctionAgent("commit", backend::doWork, backend::nanosUntilDue), wakeup);
      try (BboltReader reader = BboltReader.open(download)) {
        long total = snapshot.contents().bytes();
        new StoreReplacement(
                backend,
                SnapshotFiles.contents(reader),
                () -> progress.at(BackupProgress.Step.LOAD, backend.sizeBytes(), total))
            .run();
      }
      Files.delete(download);
      BackupPoint point = replay(backend, snapshot);
      last.accept(backend);
      new DemandingCommit(backend, () -> {}).run();
      return point;
    }
  }

  /// Downloads the newest intact snapshot from which a replay can lead to the target.
  private SnapshotManifest download(Path file) throws IOException {
    SnapshotManifest oldest = null;
    long timeline = 0;
    // Older manifests are read only when needed: their key may be gone.
    for (long sequence : backup.snapshotSequences().reversed()) {
      SnapshotManifest snapshot;
      try {
        snapshot = backup.manifest(sequence);
      } catch (DamagedObjectException e) {
        passOver(e);
        continue;
      }
      oldest = snapshot;
      if (!target.mayStartFrom(snapshot)) {
        continue;
      }
      if (timeline != 0 && snapshot.point().timeline() != timeline) {
        break;
      }
      timeline = snapshot.point().timeline();
      long total = snapshot.contents().bytes();
      try (OutputStream out = Files.newOutputStream(file)) {
        backup.download(
            snapshot, out, bytes -> progress.at(BackupProgress.Step.DOWNLOAD, bytes, total));
        return snapshot;
      } catch (DamagedObjectException e) {
        passOver(e);
      }
    }
    throw unreachable(
        oldest == null || timeline != 0
            ? "the backup has no intact snapshot that leads there"
            : "no snapshot leads there; the oldest one is at " + oldest.point());
  }

  private void passOver(DamagedObjectException problem) {
    damage.add(problem);
    LOG.atWarn().addKeyValue("error", problem.getMessage()).log("cannot use a snapshot");
  }

  private BackupPoint replay(Backend backend, SnapshotManifest snapshot) throws IOException {
    long total = target.unit() == RestoreTarget.Unit.REVISION ? target.value() : 0;
    try (BackupReplay replay = new BackupReplay(backend, snapshot);
        LogWalk walk = new LogWalk(backup, snapshot)) {
      while (!target.isReached(walk.end())) {
        List<BackupEntry> entries = walk.next();
        if (entries == null) {
          if (walk.obstacle() != null) {
            damage.add(walk.obstacle());
          }
          throw unreachable("the last point that can be reached is " + walk.end());
        }
        for (BackupEntry entry : entries) {
          if (target.stopsBefore(entry, replay.reached())) {
            // Later entries may have earlier times, because members' clocks differ.
            replay.finish();
            return replay.reached();
          }
          replay.apply(entry);
        }
        progress.at(BackupProgress.Step.REPLAY, replay.reached().revision(), total);
      }
      replay.finish();
      return replay.reached();
    }
  }

  private IOException unreachable(String why) {
    StringBuilder text = new StringBuilder("cannot restore " + target + ": ");
    damage.forEach(problem -> text.append(problem.getMessage()).append("; "));
    return new IOException(text + why);
  }

  private static void sync(Path file) throws IOException {
    try (FileChannel channel = FileChannel.open(file, StandardOpenOption.WRITE)) {
      channel.force(true);
    }
  }
}
