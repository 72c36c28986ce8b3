package dev.etcdj.wal.io;

import dev.etcdj.proto.check.StorageException;
import dev.etcdj.proto.files.DurableFiles;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.channels.FileChannel;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.FileAttribute;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/// The files of this machine. Files are made with mode 0600, directories with 0700.
public final class RealFileStore implements FileStore {
  private static final FileAttribute<?> OWNER_FILE =
      PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------"));
  private static final FileAttribute<?> OWNER_DIRECTORY =
      PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwx------"));

  @Override
  public boolean exists(Path path) {
    try {
      path.getFileSystem().provider().checkAccess(path);
      return true;
    } catch (NoSuchFileException | AccessDeniedException absent) {
      return false;
    } catch (IOException e) {
      // The JDK has no exception type for ENOTDIR.
      Path parent = path.getParent();
      if (parent != null && (!exists(parent) || Files.isRegularFile(parent))) {
        return false;
      }
      throw new StorageException(path, -1, "cannot be examined", e);
    }
  }

  @Override
  public List<String> list(Path directory) throws IOException {
    try (Stream<Path> paths = Files.list(directory)) {
      return paths.map(path -> path.getFileName().toString()).sorted().toList();
    } catch (NoSuchFileException absent) {
      return List.of();
    } catch (UncheckedIOException e) {
      throw e.getCause();
    }
  }

  @Override
  public void createDirectories(Path directory) throws IOException {
    Files.createDirectories(directory, OWNER_DIRECTORY);
  }

  @Override
  public StoredFile open(Path file, Access access) throws IOException {
    FileChannel channel =
        switch (access) {
          case READ -> FileChannel.open(file, StandardOpenOption.READ);
          case WRITE -> FileChannel.open(file, StandardOpenOption.READ, StandardOpenOption.WRITE);
          case CREATE ->
              FileChannel.open(
                  file,
                  Set.of(
                      StandardOpenOption.READ,
                      StandardOpenOption.WRITE,
                      StandardOpenOption.CREATE_NEW),
                  OWNER_FILE);
        };
    try {
      // Later, the path may name another file.
      return new RealFile(channel, access == Access.READ ? null : NativeFile.open(file));
    } catch (IOException e) {
      channel.close();
      throw e;
    }
  }

  @Override
  public void rename(Path from, Path to) throws IOException {
    Files.move(from, to, StandardCopyOption.ATOMIC_MOVE, StandardCopyOption.REPLACE_EXISTING);
  }

  @Override
  public void delete(Path path) throws IOException {
    Files.deleteIfExists(path);
  }

  @Override
  public long usableBytes(Path directory) throws IOException {
    Path present = directory.toAbsolutePath();
    while (!Files.exists(present)) {
      present = present.resolveSibling(".").normalize();
    }
    var disk = present.toFile(); // Files.getFileStore needs /proc/mounts
    long usable = disk.getUsableSpace();
    return usable == 0 && disk.getTotalSpace() == 0 ? Long.MAX_VALUE : usable;
  }

  @Override
  public boolean isMountPoint(Path directory) throws IOException {
    Path parent = directory.toAbsolutePath().getParent();
    return parent == null
        || !Files.getAttribute(directory, "unix:dev", LinkOption.NOFOLLOW_LINKS)
            .equals(Files.getAttribute(parent, "unix:dev"));
  }

  @Override
  public void syncDirectory(Path directory) throws IOException {
    DurableFiles.syncDirectory(directory);
  }
}
