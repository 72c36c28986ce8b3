package dev.etcdj.wal.io;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.DirectoryNotEmptyException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/// The files of a member that lives in memory. A sync does nothing. Thread-safe.
public final class MemoryFileStore implements FileStore {
  private sealed interface Node {}

  private record Directory() implements Node {}

  /// Guarded by itself. Invariant: the bytes from `size` on are zeros.
  private static final class Contents implements Node {
    byte[] bytes = new byte[0];
    int size;
    boolean isLocked;
  }

  private final Map<Path, Node> nodes = new HashMap<>();

  @Override
  public synchronized boolean exists(Path path) {
    return path.getParent() == null || nodes.containsKey(path);
  }

  @Override
  public synchronized List<String> list(Path directory) {
    return nodes.keySet().stream()
        .filter(path -> directory.equals(path.getParent()))
        .map(path -> path.getFileName().toString())
        .sorted()
        .toList();
  }

  @Override
  public synchronized void createDirectories(Path directory) {
    for (Path path = directory; path != null; path = path.getParent()) {
      nodes.putIfAbsent(path, new Directory());
    }
  }

  @Override
  public synchronized StoredFile open(Path file, Access access) throws IOException {
    if (access == Access.CREATE) {
      require(file.getParent());
      if (nodes.putIfAbsent(file, new Contents()) != null) {
        throw new FileAlreadyExistsException(file.toString());
      }
    }
    if (nodes.get(file) instanceof Contents contents) {
      return new Handle(contents);
    }
    throw new NoSuchFileException(file.toString());
  }

  @Override
  public synchronized void rename(Path from, Path to) throws IOException {
    require(from);
    require(to.getParent());
    delete(to);
    for (Path path : List.copyOf(nodes.keySet())) {
      if (path.startsWith(from)) {
        nodes.put(to.resolve(from.relativize(path)), nodes.remove(path));
      }
    }
  }

  @Override
  public synchronized void delete(Path path) throws IOException {
    if (nodes.get(path) instanceof Directory && !list(path).isEmpty()) {
      throw new DirectoryNotEmptyException(path.toString());
    }
    nodes.remove(path);
  }

  @Override
  public long usableBytes(Path directory) {
    return Long.MAX_VALUE;
  }

  @Override
  public boolean isMountPoint(Path directory) {
    return false;
  }

  @Override
  public void syncDirectory(Path directory) {}

  private void require(@Nullable Path path) throws IOException {
    if (!nodes.containsKey(path)) {
      throw new NoSuchFileException(String.valueOf(path));
    }
  }

  private static final class Handle implements StoredFile {
    private final Contents file;
    private boolean holdsLock;

    Handle(Contents file) {
      this.file = file;
    }

    @Override
    public long size() {
      synchronized (file) {
        return file.size;
      }
    }

    @Override
    public int read(ByteBuffer into, long position) {
      synchronized (file) {
        if (position >= file.size) {
          return into.hasRemaining() ? -1 : 0;
        }
        int bytes = Math.min(into.remaining(), file.size - (int) position);
        into.put(file.bytes, (int) position, bytes);
        return bytes;
      }
    }

    @Override
    public long write(ByteBuffer from, long position) {
      synchronized (file) {
        preallocate(position + from.remaining());
        from.get(file.bytes, (int) position, from.remaining());
        return 0;
      }
    }

    @Override
    public void truncate(long size) {
      synchronized (file) {
        if (size < file.size) {
          Arrays.fill(file.bytes, (int) size, file.size, (byte) 0);
          file.size = (int) size;
        }
      }
    }

    @Override
    public void preallocate(long size) {
      synchronized (file) {
        file.size = Math.max(file.size, Math.toIntExact(size));
        if (file.size > file.bytes.length) {
          file.bytes = Arrays.copyOf(file.bytes, Math.max(file.size, 2 * file.bytes.length));
        }
      }
    }

    @Override
    public long sync() {
      return 0;
    }

    @Override
    public boolean tryLock() {
      synchronized (file) {
        holdsLock |= !file.isLocked;
        file.isLocked = true;
        return holdsLock;
      }
    }

    @Override
    public void close() {
      synchronized (file) {
        file.isLocked &= !holdsLock;
        holdsLock = false;
      }
    }
  }
}
