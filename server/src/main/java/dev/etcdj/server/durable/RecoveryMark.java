package dev.etcdj.server.durable;

import static java.nio.charset.StandardCharsets.US_ASCII;

import dev.etcdj.proto.check.StorageException;
import dev.etcdj.wal.io.FileStore;
import dev.etcdj.wal.io.StoredFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Objects;

/// The file `member/snap/recovering`, which holds a revision in decimal. The member that starts
/// with it becomes the only one of its cluster, and continues above that revision and its own.
/// ` expire-leases` after the number asks for [InheritedLeases] to expire.
///
/// The file is durable before the log or the store changes, and is deleted when both are durable.
/// So no crash leaves a member that has removed the others but kept its revision, or the reverse.
public final class RecoveryMark {
  private static final int MAX_BYTES = 64;
  private static final String EXPIRE_LEASES = " expire-leases";

  private final FileStore files;
  private final Path folder;
  private final Path path;

  public RecoveryMark(FileStore files, DataDir dir) {
    this.files = files;
    this.folder = dir.snap();
    this.path = folder.resolve("recovering");
  }

  public boolean exists() {
    return files.exists(path);
  }

  /// Writes a mark that keeps the leases.
  public void write(long revision) {
    write(revision, false);
  }

  /// It is durable on return.
  ///
  /// @throws StorageException if the disk fails
  public void write(long revision, boolean expiresLeases) {
    String text = revision + (expiresLeases ? EXPIRE_LEASES : "") + "\n";
    Path temporary = folder.resolve("tmp-recovering");
    try {
      // A store in memory has no durable folder.
      files.createDirectories(folder);
      Path member = Objects.requireNonNull(folder.getParent());
      files.syncDirectory(member);
      // The operator may just have renamed data that was set aside.
      files.syncDirectory(Objects.requireNonNull(member.toAbsolutePath().getParent()));
      files.delete(temporary);
      try (StoredFile file = files.open(temporary, FileStore.Access.CREATE)) {
        var _ = file.write(US_ASCII.encode(text), 0);
        var _ = file.sync();
      }
      files.rename(temporary, path);
      files.syncDirectory(folder);
    } catch (IOException e) {
      throw new StorageException(path, -1, "cannot be written: " + e.getMessage(), e);
    }
  }

  record Contents(long revision, boolean expiresLeases) {}

  Contents read() {
    try (StoredFile file = files.open(path, FileStore.Access.READ)) {
      ByteBuffer bytes = ByteBuffer.allocate(MAX_BYTES);
      var _ = file.read(bytes, 0);
      String text = US_ASCII.decode(bytes.flip()).toString().strip();
      return new Contents(
          Long.parseLong(text.replace(EXPIRE_LEASES, "")), text.endsWith(EXPIRE_LEASES));
    } catch (IOException | NumberFormatException e) {
      throw new StorageException(path, -1, "cannot be read: " + e.getMessage(), e);
    }
  }

  void remove() {
    try {
      files.delete(path);
      files.syncDirectory(folder);
    } catch (IOException e) {
      throw new StorageException(path, -1, "cannot be deleted: " + e.getMessage(), e);
    }
  }
}
