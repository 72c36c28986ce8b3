package dev.etcdj.server.backup.archive;

import dev.etcdj.core.agent.AgentThreads;
import dev.etcdj.core.agent.FunctionAgent;
import dev.etcdj.core.agent.Wakeup;
import dev.etcdj.core.membership.MemberJson;
import dev.etcdj.mvcc.StoreEvent;
import dev.etcdj.mvcc.backend.Backend;
import dev.etcdj.mvcc.backend.BackendOptions;
import dev.etcdj.mvcc.backend.Bucket;
import dev.etcdj.mvcc.backend.LmdbBackend;
import dev.etcdj.mvcc.backend.LmdbOptions;
import dev.etcdj.mvcc.backend.ReadView;
import dev.etcdj.mvcc.bbolt.BboltReader;
import dev.etcdj.mvcc.bbolt.BboltWriter;
import dev.etcdj.proto.files.DurableFiles;
import dev.etcdj.server.backup.archive.RestorePlan.Restored;
import dev.etcdj.server.config.ServerConfig;
import dev.etcdj.server.durable.DataDir;
import dev.etcdj.server.durable.Folders;
import dev.etcdj.server.durable.InheritedLeases;
import dev.etcdj.server.durable.InitialCluster;
import dev.etcdj.server.durable.RestoredDataDir;
import dev.etcdj.server.durable.StartException;
import dev.etcdj.server.durable.StoreMap;
import dev.etcdj.server.durable.snapshot.DemandingCommit;
import dev.etcdj.server.durable.snapshot.FileDigest;
import dev.etcdj.server.durable.snapshot.SnapshotFiles;
import dev.etcdj.server.durable.snapshot.StoreReplacement;
import dev.etcdj.server.durable.snapshot.StoreSnapshot;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.BiPredicate;
import org.jspecify.annotations.Nullable;

/// Carries out a [RestorePlan] on disk: it downloads a snapshot, loads it into a new store and
/// replays the log. If it fails, it leaves nothing behind.
public final class BackupRestore {
  /// Commits cost no sync here, and small ones need less memory.
  private static final long BATCH_BYTES = 2 << 20;

  private final Backup backup;
  private final RestoreTarget target;
  private BackupProgress progress = (_, _, _) -> {};
  private boolean isTokenUnique;
  private boolean expiresLeases;
  private boolean takesOver;
  private boolean isCopy;
  private boolean restoresUsers;

  /// Decides how much the revision of a restored cluster grows.
  @FunctionalInterface
  public interface Bump {
    /// Is called once, after the replay. The history is marked compacted unless it returns 0.
    long after(BackupPoint restored) throws IOException;
  }

  /// The result of a trial restore.
  ///
  /// @param hash of the restored state
  /// @param compared a hash by the cluster that the replay has reproduced; null if the backup has
  ///     none of the replayed states
  public record Trial(Restored restored, StateHash hash, @Nullable StateHash compared) {}

  public BackupRestore(Backup backup, RestoreTarget target) {
    this.backup = backup;
    this.target = target;
  }

  public BackupRestore onProgress(BackupProgress listener) {
    progress = listener;
    return this;
  }

  /// Makes the restored cluster the replacement of the backup's: it records a [TakeOver], at which
  /// the old cluster stops, and lets the leases run out. The restore fails if it cannot.
  public BackupRestore takingOver() {
    takesOver = true;
    return this;
  }

  /// Makes the restored cluster a copy, which never writes to this backup; see [CopyIds].
  public BackupRestore asCopy() {
    isCopy = true;
    return this;
  }

  /// Takes users and roles back to the target too. Otherwise they are the [NewestUsers].
  public BackupRestore restoringUsers(boolean value) {
    restoresUsers = value;
    return this;
  }

  /// Lets the restored leases run out; see [InheritedLeases].
  public BackupRestore expiringLeases(boolean value) {
    expiresLeases = value;
    return this;
  }

  /// Appends the new revision and what was restored to the cluster's token. Members whose restores
  /// differ then have different cluster IDs, and do not meet.
  public BackupRestore withUniqueToken() {
    isTokenUnique = true;
    return this;
  }

  /// Makes the data directory of one member of the new cluster that `config` lists. It is durable
  /// on return.
  ///
  /// @throws StartException if the directory holds a member
  public Restored intoDataDir(ServerConfig config, Bump bump) throws IOException, StartException {
    InitialCluster cluster = InitialCluster.of(config);
    DataDir dir = DataDir.of(config.storage());
    dir.requireFolder();
    if (Files.exists(dir.root().resolve("member"))) {
      throw new StartException("data-dir \"%s\" holds a member".formatted(dir.root()));
    }
    try (RestoredDataDir made = new RestoredDataDir(config.storage())) {
      DataDir parts = made.begin();
      Restored restored;
      long revision;
      try (NewStore store = new NewStore(parts.snap(), parts.root(), StateHash.NONE)) {
        restored = store.restore();
        long added = bump.after(restored.point());
        revision = restored.point().revision() + added;
        store.endReplay(restored, takesOver ? revision : Long.MAX_VALUE);
        if (isTokenUnique) {
          cluster =
              cluster.withToken(
                  "%s-%s-%s-%x-%s"
                      .formatted(
                          config.cluster().token(),
                          revision,
                          restored.point().index(),
                          NewestUsers.checksum(store.backend()),
                          expiresLeases || takesOver));
        }
        cluster = isCopy ? CopyIds.mark(cluster) : cluster;
        RestoredDataDir.resetCluster(store.backend(), cluster.members(), added);
        store.commit();
      }
      DurableFiles.sync(parts.db());
      if (takesOver) {
        // As late as possible, but while a failure still leaves nothing behind.
        ClaimFiles.create(parts, recordTakeOver(revision, cluster.clusterId()));
      }
      made.finish(cluster);
      return restored;
    }
  }

  private TimelineClaim recordTakeOver(long revision, long clusterId) throws IOException {
    try {
      return TakeOver.record(backup, revision, clusterId);
    } catch (IOException e) {
      throw new IOException(
          "cannot record the take-over in the backup: %s; allow writes to the object store"
              .formatted(e.getMessage()),
          e);
    }
  }

  /// Writes a file as `etcdctl snapshot save` does. It is durable on return.
  public Restored intoSnapshotFile(Path file) throws IOException {
    if (Files.exists(file)) {
      throw new IOException(file + " exists");
    }
    Path folder = Objects.requireNonNull(file.toAbsolutePath().getParent());
    Path work = newFolder(folder, file.getFileName() + ".restoring");
    try {
      Path made = work.resolve("restored");
      Restored restored;
      try (NewStore store = new NewStore(work, work, StateHash.NONE)) {
        restored = store.restore();
        store.endReplay(restored, Long.MAX_VALUE);
        try (ReadView view = store.backend().read()) {
          StoreSnapshot.copyForRestore(view, BboltWriter.create(made));
        }
        store.commit();
      }
      byte[] digest;
      try (InputStream in = Files.newInputStream(made)) {
        digest = FileDigest.of(in, Files.size(made), (_, _) -> {});
      }
      Files.write(made, digest, StandardOpenOption.APPEND);
      Files.setPosixFilePermissions(made, PosixFilePermissions.fromString("rw-------"));
      DurableFiles.sync(made);
      Files.move(made, file);
      DurableFiles.syncDirectory(folder);
      return restored;
    } finally {
      Folders.delete(work);
    }
  }

  /// Restores into a new folder in `scratch`, compares the newest hash that the cluster has
  /// recorded, and deletes the folder.
  ///
  /// @throws IOException also if the hash differs
  public Trial trial(Path scratch) throws IOException {
    LogHeader head = backup.newestHeader();
    StateHash expected =
        head != null && target.allowsTimelineOf(head.end()) ? head.hash() : StateHash.NONE;
    Path work = newFolder(scratch, "etcd-j-verify");
    try (NewStore store = new NewStore(work, work, expected)) {
      Restored restored = store.restore();
      StateHash hash = store.replay().hash(0);
      return new Trial(restored, hash, store.isCompared ? expected : null);
    } finally {
      Folders.delete(work);
    }
  }

  /// What [#readVersions] has read.
  ///
  /// @param oldest the first revision whose state it has passed on; all changes follow from there
  /// @param members the IDs of the snapshot's members, and of the backup's newest writer
  public record Versions(BackupPoint target, long oldest, long newest, Set<Long> members) {}

  /// Receives the versions of all keys in revision order.
  public interface VersionVisitor {
    /// Is called first. The versions up to this revision are only what a compaction has left.
    void begin(long oldest);

    /// @param timeMillis 0 if the backup does not have the time of the write
    void visit(StoreEvent version, long timeMillis);
  }

  /// Restores into a new folder in `scratch`, passes on every version on the way, and deletes the
  /// folder. It goes on beyond the target until the log ends or has a gap.
  ///
  /// @param goesOn is asked before each further log object, with the target and the state reached
  public Versions readVersions(
      Path scratch, BiPredicate<BackupPoint, BackupPoint> goesOn, VersionVisitor visitor)
      throws IOException {
    Path work = newFolder(scratch, "etcd-j-versions");
    try (NewStore store = new NewStore(work, work, StateHash.NONE)) {
      store.visitor = visitor;
      BackupPoint point = store.restore().point();
      BackupPoint reached = point;
      try (LogWalk walk = new LogWalk(backup, Objects.requireNonNull(store.loaded))) {
        List<BackupEntry> entries;
        while (goesOn.test(point, reached) && (entries = walk.next()) != null) {
          for (BackupEntry entry : entries) {
            if (entry.index() > point.index()) {
              reached =
                  new BackupPoint(
                      point.timeline(), entry.index(), store.apply(entry), entry.timeMillis());
            }
          }
          progress.at(BackupProgress.Step.REPLAY, reached.revision(), 0);
        }
      }
      LogHeader head = backup.newestHeader();
      try (ReadView view = store.backend().read()) {
        Set<Long> members = new HashSet<>(memberIds(view));
        if (head != null) {
          members.add(head.writer());
        }
        return new Versions(point, store.oldest, reached.revision(), members);
      }
    } finally {
      Folders.delete(work);
    }
  }

  /// Returns the IDs of the members that a store or a snapshot lists.
  public static Set<Long> memberIds(ReadView view) {
    Set<Long> ids = new HashSet<>();
    view.scan(
        Bucket.MEMBERS,
        new byte[0],
        null,
        (_, value) -> {
          ids.add(MemberJson.decode(value).id());
          return true;
        });
    return ids;
  }

  private static Path newFolder(Path parent, String prefix) throws IOException {
    if (!Files.isDirectory(parent)) {
      throw new IOException(parent + " is not a directory");
    }
    return Files.createTempDirectory(parent, prefix);
  }

  /// The store that a restore builds.
  private final class NewStore implements RestorePlan.Sink, AutoCloseable {
    private final Path folder;
    private final Path download;
    private final StateHash expected;

    // The next use of the backend throws what has ended a commit.
    private final AgentThreads threads = new AgentThreads(_ -> {});
    private @Nullable Backend backend;
    private @Nullable BackupReplay replay;
    private boolean isCompared;
    private @Nullable VersionVisitor visitor;
    private @Nullable SnapshotManifest loaded;

    /// The oldest revision of the loaded snapshot.
    private long oldest;

    /// The time of the entry that is being applied; 0 if it is not known.
    private long entryMillis;

    /// @param work where the snapshot lies until it is loaded
    /// @param expected is compared when the replay passes its state
    NewStore(Path folder, Path work, StateHash expected) {
      this.folder = folder;
      this.download = work.resolve("snapshot");
      this.expected = expected;
    }

    Restored restore() throws IOException {
      Restored restored = new RestorePlan(backup, target).onProgress(progress).run(this);
      replay().finish();
      return restored;
    }

    @Override
    public OutputStream download(SnapshotManifest snapshot) throws IOException {
      return Files.newOutputStream(download);
    }

    @Override
    public void load(SnapshotManifest snapshot) throws IOException {
      Wakeup wakeup = new Wakeup();
      BackendOptions options =
          BackendOptions.of(System::nanoTime, wakeup).withBatchBytes(BATCH_BYTES);
      LmdbOptions lmdb = StoreMap.forFile(download).withUnsafeNoFsync(true);
      Backend store = LmdbBackend.open(folder, lmdb, options);
      backend = store;
      threads.drive(new FunctionAgent("commit", store::doWork, store::nanosUntilDue), wakeup);
      try (BboltReader reader = BboltReader.open(download)) {
        long total = snapshot.contents().bytes();
        new StoreReplacement(
                store,
                SnapshotFiles.contents(reader),
                () -> progress.at(BackupProgress.Step.LOAD, store.sizeBytes(), total))
            .run();
      }
      Files.delete(download);
      replay =
          new BackupReplay(store, snapshot, () -> {}, (_, events) -> events.forEach(this::visit));
      loaded = snapshot;
      oldest = Math.max(1, replay().kv().compactedRevision());
      if (visitor != null) {
        visitor.begin(oldest);
        replay()
            .kv()
            .history(
                0,
                Long.MAX_VALUE,
                version -> {
                  visit(version);
                  return true;
                });
      }
      compareHash();
    }

    private void visit(StoreEvent version) {
      if (visitor != null) {
        visitor.visit(version, entryMillis);
      }
    }

    @Override
    public long apply(BackupEntry entry) throws IOException {
      entryMillis = entry.revision() == 0 ? 0 : entry.timeMillis();
      long revision = replay().apply(entry);
      compareHash();
      return revision;
    }

    private void compareHash() throws IOException {
      if (isCompared || expected.equals(StateHash.NONE) || !replay().canHash(expected)) {
        return;
      }
      StateHash found = replay().hash(expected.revision());
      isCompared = found.compactRevision() == expected.compactRevision();
      if (isCompared && found.hash() != expected.hash()) {
        throw new IOException(
            "revision %d had the hash %d in the cluster, and has the hash %d when restored"
                .formatted(expected.revision(), expected.hash(), found.hash()));
      }
    }

    /// Ends the replay, and makes the changes that a restore adds to the replayed state.
    ///
    /// @param below see [NewestUsers#keep]
    void endReplay(Restored restored, long below) throws IOException {
      replay().close();
      if (!restoresUsers) {
        NewestUsers.keep(backup, restored.point(), below, download, backend(), this::commit);
      }
      if (expiresLeases || takesOver) {
        InheritedLeases.expire(backend(), this::commit);
      }
    }

    Backend backend() {
      return Objects.requireNonNull(backend);
    }

    BackupReplay replay() {
      return Objects.requireNonNull(replay);
    }

    void commit() {
      new DemandingCommit(backend(), () -> {}).run();
    }

    @Override
    public void close() {
      if (replay != null) {
        replay.close();
      }
      threads.close();
      if (backend != null) {
        backend.close();
      }
    }
  }
}
