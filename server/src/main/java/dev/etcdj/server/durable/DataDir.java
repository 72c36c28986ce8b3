package dev.etcdj.server.durable;

import dev.etcdj.mvcc.bbolt.BboltReader;
import dev.etcdj.proto.files.FileErrors;
import dev.etcdj.server.config.ServerConfig;
import dev.etcdj.server.config.StorageConfig;
import dev.etcdj.wal.io.FileStore;
import dev.etcdj.wal.io.FullDisk;
import java.io.IOException;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.DirectoryStream;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;

/// Layout of a data directory, which has etcd's names:
///
/// ```
/// <root>/fence                          the member is empty and was replaced, see [Fence]
/// <root>/removed                        the member is empty and was removed
/// <root>/refetch                        the data is to be replaced, see [MarkerFile]
/// <root>/member/wal/<seq>-<index>.wal   the log
/// <root>/member/history                 the last hour, for `etcdctl-j doctor`
/// <root>/member/snap/db                 the store
/// <root>/member/snap/<index>.snap.db    a leader's snapshot that is to replace the store
/// <root>/member/snap/watermarks         how far the other members were, see [Watermarks]
/// <root>/member/snap/damaged            the store was found damaged, see [MarkerFile]
/// <root>/member/snap/recovering         a recovery is not finished, see [MarkerFile]
/// <root>/member/snap/fence              the member was replaced or removed, see [Fence]
/// <root>/member/snap/tmp*               leftovers, deleted at start
/// ```
///
/// @param wal folder of the log; it may lie elsewhere
public record DataDir(Path root, Path wal) {
  /// The least with which a store can commit anything.
  private static final long STORE_BYTES = 2 << 20;

  /// All in one place.
  public DataDir(Path root) {
    this(root, root.resolve("member").resolve("wal"));
  }

  /// Where the settings want it.
  public static DataDir of(StorageConfig config) {
    return config.walDir() == null
        ? new DataDir(config.dataDir())
        : new DataDir(config.dataDir(), config.walDir());
  }

  /// Folder of the store and of snapshots.
  public Path snap() {
    return root.resolve("member").resolve("snap");
  }

  /// The store.
  public Path db() {
    return snap().resolve("db");
  }

  /// The member's history. etcd warns of unknown files beside the store or the WAL, but not here.
  public Path history() {
    return root.resolve("member").resolve("history");
  }

  /// An empty file. It says that a cluster has removed this member, whose data is set aside.
  public Path removed() {
    return root.resolve("removed");
  }

  /// The directory in which a restore builds `member`, before it renames it into place.
  public Path restoring() {
    return root.resolve("restoring");
  }

  /// Refuses a data directory in which a restore was interrupted. A member would find no data there
  /// and start a new, empty cluster.
  ///
  /// @throws StartException saying what to remove
  public void requireRestoreFinished() throws StartException {
    if (Files.exists(restoring()) && !Files.exists(root.resolve("member"))) {
      boolean walElsewhere = !wal.startsWith(root) && Files.exists(wal);
      throw new StartException(
          "data directory \"%s\" holds a restore that was cut off: remove \"%s\"%s and restore again"
              .formatted(root, restoring(), walElsewhere ? " and \"" + wal + "\"" : ""));
    }
  }

  /// @throws StartException when something else than a folder lies there
  public void requireFolder() throws StartException {
    if (Files.exists(root) && !Files.isDirectory(root)) {
      throw new StartException(
          "cannot access data directory \"%s\": not a directory".formatted(root));
    }
  }

  /// Refuses the data directory of an etcd member before anything is written into it.
  ///
  /// @throws StartException when the store is etcd's own
  public void requireOwnStore(ServerConfig config) throws StartException {
    if (BboltReader.isBbolt(db())) {
      throw new StartException(
          "\"%s\" is the data directory of an etcd member, and %s"
              .formatted(
                  root,
                  config.storage().convertDataDir()
                      ? "it was not converted"
                      : "--convert-data-dir=false forbids its conversion"));
    }
  }

  /// Finds out whether there is room to begin with, so that a full disk ends the start and not what
  /// comes after it.
  ///
  /// @throws StartException naming the full disk
  public void requireRoom(FileStore files, long logBytes) throws StartException {
    FullDisk full = FullDisk.look(files, snap(), STORE_BYTES);
    if (full == null) {
      full = FullDisk.look(files, wal(), STORE_BYTES + logBytes);
    }
    if (full != null) {
      throw new StartException(full + ". Free some space and start again");
    }
  }

  /// Makes what is missing, and finds out whether it can be written.
  ///
  /// @throws StartException when it cannot
  public void prepare() throws StartException {
    try {
      createPrivate(root);
      createPrivate(snap());
      Path probe = Files.createTempFile(snap(), "tmp", "");
      Files.delete(probe);
    } catch (FileSystemException e) {
      throw new StartException(
          "cannot access data directory \"%s\": %s: %s".formatted(root, e.getFile(), reason(e)), e);
    } catch (IOException e) {
      throw new StartException(
          "cannot access data directory \"%s\": %s".formatted(root, e.getMessage()), e);
    }
  }

  /// Makes the path to the store's directory durable, up to the root of its file system. A member
  /// that lost that path in a crash of the machine would start as a new one.
  ///
  /// @throws StartException when the disk fails
  public void syncParents(FileStore files) throws StartException {
    try {
      Path store = snap().toRealPath();
      Object device = Files.getAttribute(store, "unix:dev");
      for (Path parent = store.getParent();
          parent != null && Files.getAttribute(parent, "unix:dev").equals(device);
          parent = parent.getParent()) {
        if (Files.isReadable(parent) && Files.isWritable(parent)) { // else we made nothing in it
          files.syncDirectory(parent);
        }
      }
    } catch (IOException e) {
      throw new StartException(
          "cannot sync data directory \"%s\": %s".formatted(root, e.getMessage()), e);
    }
  }

  /// A directory cannot be created where a file has its name.
  private static String reason(FileSystemException e) {
    return e instanceof FileAlreadyExistsException ? "not a directory" : FileErrors.reason(e);
  }

  /// Removes what a member that was killed left. Only for who holds the folder: the files may be
  /// those of a member that runs.
  ///
  /// @throws StartException when something cannot be removed
  public void removeLeftovers() throws StartException {
    try (DirectoryStream<Path> leftovers = Files.newDirectoryStream(snap(), "{tmp*,db.tmp*}")) {
      for (Path leftover : leftovers) {
        if (Files.isDirectory(leftover, LinkOption.NOFOLLOW_LINKS)) {
          try (DirectoryStream<Path> contents = Files.newDirectoryStream(leftover)) {
            for (Path file : contents) {
              Files.deleteIfExists(file);
            }
          }
        }
        Files.deleteIfExists(leftover);
      }
    } catch (IOException | DirectoryIteratorException e) {
      throw new StartException("cannot remove leftovers in \"%s\": %s".formatted(snap(), e), e);
    }
  }

  private static void createPrivate(Path folder) throws IOException {
    if (!Files.isDirectory(folder)) {
      Files.createDirectories(
          folder,
          PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwx------")));
    }
  }
}
