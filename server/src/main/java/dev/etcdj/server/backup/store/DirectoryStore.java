package dev.etcdj.server.backup.store;

import dev.etcdj.wal.io.FileStore;
import dev.etcdj.wal.io.RealFileStore;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Keeps objects as files. The file system must have hard links, which make [#create] atomic, also
/// on NFS.
public final class DirectoryStore implements ObjectStore {
  /// Bounds the direct buffer that the JDK keeps for each thread that writes.
  private static final int WRITE_BYTES = 256 << 10;

  private final Path root;
  private final FileStore files = new RealFileStore();

  public DirectoryStore(Path root) {
    this.root = root.toAbsolutePath();
  }

  @Override
  public boolean create(String name, byte[] contents) throws IOException {
    Path target = root.resolve(name);
    Path written = writeBeside(target, contents);
    try {
      Files.createLink(target, written);
    } catch (FileAlreadyExistsException e) {
      return false;
    } finally {
      Files.deleteIfExists(written);
    }
    files.syncDirectory(parent(target));
    return true;
  }

  @Override
  public void put(String name, byte[] contents) throws IOException {
    Path target = root.resolve(name);
    Files.move(writeBeside(target, contents), target, StandardCopyOption.ATOMIC_MOVE);
    files.syncDirectory(parent(target));
  }

  /// The temporary name begins with the target's, so that retention removes what a crash leaves.
  private Path writeBeside(Path target, byte[] contents) throws IOException {
    createFolder(parent(target));
    Path file = Files.createTempFile(parent(target), target.getFileName() + ".", ".tmp");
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

  private static Path parent(Path path) {
    return Objects.requireNonNull(path.getParent());
  }

  private void createFolder(Path folder) throws IOException {
    if (!Files.isDirectory(folder)) {
      createFolder(parent(folder));
      Files.createDirectories(folder);
      files.syncDirectory(parent(folder));
    }
  }

  @Override
  public byte @Nullable [] get(String name, int maxBytes) throws IOException {
    try (InputStream in = Files.newInputStream(root.resolve(name))) {
      return in.readNBytes(maxBytes);
    } catch (NoSuchFileException e) {
      return null;
    }
  }

  @Override
  public List<String> list(String folder, String after, int limit) throws IOException {
    try (Stream<Path> all = Files.list(root.resolve(folder))) {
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
      return List.of();
    } catch (UncheckedIOException e) {
      throw e.getCause();
    }
  }

  @Override
  public void delete(String name) throws IOException {
    Files.deleteIfExists(root.resolve(name));
  }

  @Override
  public void close() {}
}
