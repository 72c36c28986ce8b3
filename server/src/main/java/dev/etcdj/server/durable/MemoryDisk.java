package dev.etcdj.server.durable;

import dev.etcdj.mvcc.backend.BackendOptions;
import dev.etcdj.mvcc.backend.MemoryBackend;
import dev.etcdj.proto.check.StorageException;
import dev.etcdj.server.config.ServerConfig;
import dev.etcdj.server.durable.snapshot.SnapshotFiles;
import dev.etcdj.server.durable.snapshot.SnapshotInstall;
import dev.etcdj.wal.Wal;
import dev.etcdj.wal.WalConfig;
import dev.etcdj.wal.io.MemoryFileStore;
import dev.etcdj.wal.io.RealFileStore;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/// The log and the store of one member, in memory. A member that is started on it again has its
/// data. Only snapshots on their way from or to others, and backups, pass through files, in a
/// temporary folder that the settings have to name. One member at a time.
public final class MemoryDisk implements AutoCloseable {
  /// Segments are allocated whole: as small as lets a large request fit several times.
  private static final long SEGMENT_BYTES = 1 << 18;

  private final MemoryFileStore files = new MemoryFileStore();
  private final Path folder;
  private @Nullable MemoryBackend backend;

  private MemoryDisk(Path folder) {
    this.folder = folder;
  }

  /// @throws StartException when there can be no temporary folder
  public static MemoryDisk create() throws StartException {
    try {
      String prefix = "etcd-j-" + ProcessHandle.current().pid() + "-";
      return new MemoryDisk(Files.createTempDirectory(prefix));
    } catch (IOException e) {
      throw new StartException("cannot make a temporary folder: " + e.getMessage(), e);
    }
  }

  /// To be the member's data directory.
  public Path folder() {
    return folder;
  }

  /// As [MemberStorage#open(ServerConfig, BackendOptions, long, MemberStorage.Joining)].
  public MemberStorage open(
      ServerConfig config,
      BackendOptions backendOptions,
      long logBytes,
      MemberStorage.Joining joining)
      throws StartException {
    DataDir dir = DataDir.of(config.storage());
    dir.prepare();
    boolean known = Wal.exists(files, dir.wal());
    InitialCluster cluster = known ? null : MemberStorage.initialCluster(config, joining);
    MemoryBackend opened =
        backend == null ? new MemoryBackend(backendOptions) : backend.reopen(backendOptions);
    backend = opened;
    return MemberStorage.open(
        config,
        cluster,
        files,
        new WalConfig(SEGMENT_BYTES, false, 1, logBytes),
        logBytes,
        opened,
        new SnapshotInstall(opened, new SnapshotFiles(dir.snap()), () -> {}),
        MemberStorage.Revisions.BY_CLOCK,
        joining);
  }

  /// Forgets everything. No member runs on it any more. A second call does nothing.
  @Override
  public void close() {
    try {
      Folders.delete(new RealFileStore(), folder);
    } catch (IOException e) {
      throw new StorageException(folder, -1, "cannot be deleted", e);
    }
  }
}
