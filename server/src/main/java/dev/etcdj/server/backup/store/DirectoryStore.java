package dev.etcdj.server.backup.store;

import static dev.etcdj.proto.files.DurableFiles.directoryOf;

import dev.etcdj.proto.files.DurableFiles;
import dev.etcdj.proto.files.FileErrors;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.DirectoryStream;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Keeps objects as files. The file system must have hard links, which make [#create] atomic, also
/// on NFS.
///
/// A share that is not mounted looks like a missing or an empty directory. So once the directory is
/// known to have had folders, every call fails while it has none, and nothing is created in it.
public final class DirectoryStore implements ObjectStore {
  private static final Logger LOG = LoggerFactory.getLogger(DirectoryStore.class);

  /// Bounds the direct buffer that the JDK keeps for each thread that writes.
  private static final int WRITE_BYTES = 256 << 10;

  private final Path root;

  /// Read by every thread that calls the store.
  private volatile boolean hadFolders;

  public DirectoryStore(Path root) {
    this.root = root.toAbsolutePath();
  }

  @Override
  public void expectObjects() {
    hadFolders = true;
  }

  @Override
  public boolean create(String name, byte[] contents) throws IOException {
    return call("write", name, target -> link(target, contents));
  }

  private boolean link(Path target, byte[] contents) throws IOException {
    Path written = writeBeside(target, contents);
    boolean created = true;
    try {
      Files.createLink(target, written);
    } catch (FileAlreadyExistsException e) {
      created = false;
    } catch (FileSystemException | UnsupportedOperationException e) {
      requireMounted();
      throw new IOException("cannot make a hard link, which a backup directory needs: " + e, e);
    } finally {
      Files.deleteIfExists(written);
    }
    // An earlier attempt may have linked the object and ended before this sync.
    DurableFiles.syncDirectory(directoryOf(target));
    return created;
  }

  @Override
  public void put(String name, byte[] contents) throws IOException {
    call(
        "write",
        name,
        target -> {
          Path written = writeBeside(target, contents);
          try {
            DurableFiles.rename(written, target);
          } finally {
            Files.deleteIfExists(written);
          }
          return target;
        });
  }

  /// The temporary name begins with the target's, so that retention removes what a crash leaves.
  private Path writeBeside(Path target, byte[] contents) throws IOException {
    if (!Files.isDirectory(directoryOf(target)) || directoryOf(target).equals(root)) {
      requireMounted();
      createFolder(directoryOf(target));
    }
    saw(directoryOf(target));
    Path file = Files.createTempFile(directoryOf(target), target.getFileName() + ".", ".tmp");
    try (FileChannel out = FileChannel.open(file, StandardOpenOption.WRITE)) {
      for (int at = 0; at < contents.length; ) {
        at += out.write(ByteBuffer.wrap(contents, at, Math.min(WRITE_BYTES, contents.length - at)));
      }
      out.force(false);
      return file;
    } catch (IOException e) {
      Files.deleteIfExists(file);
      throw e;
    }
  }

  private void createFolder(Path folder) throws IOException {
    if (!Files.isDirectory(folder)) {
      createFolder(directoryOf(folder));
      Files.createDirectories(folder);
      try {
        DurableFiles.syncDirectory(directoryOf(folder));
      } catch (IOException e) {
        // The next write would take the folder for durable. This deletes it only if it is still
        // empty.
        var _ = folder.toFile().delete();
        throw e;
      }
      if (folder.equals(root)) {
        // A new member cannot tell a new backup from a share that is not mounted.
        LOG.atInfo().addKeyValue("path", root).log("created the backup directory");
      }
    }
  }

  @Override
  public byte @Nullable [] get(String name, int maxBytes) throws IOException {
    return call("read", name, file -> Optional.ofNullable(read(file, maxBytes))).orElse(null);
  }

  private byte @Nullable [] read(Path file, int maxBytes) throws IOException {
    try (InputStream in = Files.newInputStream(file)) {
      saw(directoryOf(file));
      return in.readNBytes(maxBytes);
    } catch (NoSuchFileException e) {
      requireMounted();
      return null;
    }
  }

  @Override
  public List<String> list(String folder, String after, int limit) throws IOException {
    return call("list", folder, path -> firstNames(path, after, limit));
  }

  private List<String> firstNames(Path folder, String after, int limit) throws IOException {
    try (Stream<Path> all = Files.list(folder)) {
      saw(folder);
      NavigableSet<String> first = new TreeSet<>();
      all.map(path -> path.getFileName().toString())
          .filter(name -> name.compareTo(after) > 0)
          .forEach(
              name -> {
                first.add(name);
                if (first.size() > limit) {
                  first.removeLast();
                }
              });
      return List.copyOf(first);
    } catch (NoSuchFileException e) {
      requireMounted();
      return List.of();
    } catch (UncheckedIOException e) {
      throw e.getCause();
    }
  }

  @Override
  public void delete(String name) throws IOException {
    if (!call("delete", name, Files::deleteIfExists)) {
      requireMounted();
    }
  }

  private void saw(Path folder) {
    if (!folder.equals(root)) {
      hadFolders = true;
    }
  }

  private void requireMounted() throws IOException {
    if (hadFolders && !hasFolders()) {
      throw new IOException(
          ("the backup directory %s is missing or empty, although it held a backup: mount its volume"
                  + " again, or, if that backup is lost for good, run `mkdir -p '%s'`")
              .formatted(root, root.resolve("log")));
    }
  }

  /// An empty file system may have `lost+found` or `.snapshot`.
  private boolean hasFolders() throws IOException {
    try (DirectoryStream<Path> entries = Files.newDirectoryStream(root)) {
      for (Path entry : entries) {
        String name = entry.getFileName().toString();
        if (!name.equals("lost+found") && !name.startsWith(".") && Files.isDirectory(entry)) {
          return true;
        }
      }
      return false;
    } catch (NoSuchFileException e) {
      return false;
    } catch (DirectoryIteratorException e) {
      throw e.getCause();
    }
  }

  private interface FileCall<T> {
    T apply(Path path) throws IOException;
  }

  /// The message of the JDK's exceptions is often no more than a path.
  private <T> T call(String verb, String name, FileCall<T> call) throws IOException {
    try {
      return call.apply(root.resolve(name));
    } catch (FileSystemException e) {
      String reason =
          e instanceof FileAlreadyExistsException ? "not a directory" : FileErrors.reason(e);
      String cause = e.getFile() + ": " + reason;
      throw new IOException("cannot %s %s in %s: %s".formatted(verb, name, root, cause), e);
    }
  }

  @Override
  public void close() {}
}
