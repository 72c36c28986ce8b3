package dev.etcdj.mvcc.backend;

import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.WRITE;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.etcdj.proto.check.StorageException;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/// Keeps a directory for one backend of one process. The environments opened in it share the lock:
/// after a defragmentation the old one stays open for its last view.
///
/// The system's locks belong to a process: when it closes any channel of a file, it loses all that
/// it has on that file. So a file that this process has locked is known here, and not even opened.
final class DirectoryLock {
  static final String NAME = "db-owner";

  /// The locked files by what the system tells them apart by, whatever the path to them.
  @GuardedBy("HELD")
  private static final Set<Object> HELD = new HashSet<>();

  /// Channels of files that are locked through this class as another class loader has it, whose
  /// lock would go with the channel: open until this class gets the lock. One for each file.
  @GuardedBy("HELD")
  private static final Map<Object, FileChannel> LOCKED_ELSEWHERE = new HashMap<>();

  private final FileChannel channel;
  private final Object id;
  private final AtomicInteger holders = new AtomicInteger(1);

  private DirectoryLock(FileChannel channel, Object id) {
    this.channel = channel;
    this.id = id;
  }

  /// @throws StorageException when another has the directory, or it cannot be written
  static DirectoryLock take(Path directory) {
    Path file = directory.resolve(NAME);
    synchronized (HELD) {
      FileChannel channel = null;
      try {
        if (Files.exists(file)) {
          Object id = id(file);
          if (HELD.contains(id)) {
            throw new StorageException(file, -1, "in use by this process");
          }
          FileChannel open = LOCKED_ELSEWHERE.remove(id);
          if (open != null) {
            return lock(file, open, id);
          }
        }
        channel = FileChannel.open(file, CREATE, WRITE);
        return lock(file, channel, id(file));
      } catch (IOException e) {
        closeQuietly(channel);
        throw new StorageException(file, -1, "cannot be written: " + e.getMessage(), e);
      }
    }
  }

  /// For a process that may not write `file`, and so cannot have a backend open there.
  ///
  /// @throws StorageException when another process has the directory
  static DirectoryLock takeShared(Path file) throws IOException {
    Object id = id(file);
    FileChannel channel = FileChannel.open(file);
    try {
      if (channel.tryLock(0, Long.MAX_VALUE, true) == null) {
        throw new StorageException(file, -1, "in use by another process");
      }
      return new DirectoryLock(channel, id);
    } catch (IOException | RuntimeException e) {
      closeQuietly(channel);
      throw e;
    }
  }

  @GuardedBy("HELD")
  private static DirectoryLock lock(Path file, FileChannel channel, Object id) throws IOException {
    try {
      if (channel.tryLock() == null) {
        closeQuietly(channel);
        throw new StorageException(file, -1, "in use by another process");
      }
    } catch (OverlappingFileLockException e) {
      LOCKED_ELSEWHERE.put(id, channel);
      throw new StorageException(file, -1, "in use by this process", e);
    }
    HELD.add(id);
    return new DirectoryLock(channel, id);
  }

  private static Object id(Path file) throws IOException {
    Object key = Files.readAttributes(file, BasicFileAttributes.class).fileKey();
    return key == null ? file.toRealPath() : key;
  }

  /// One more holder. The caller's own environment holds the lock already.
  DirectoryLock share() {
    holders.incrementAndGet();
    return this;
  }

  /// One holder less; the last one frees the directory.
  void release() {
    if (holders.decrementAndGet() == 0) {
      synchronized (HELD) {
        closeQuietly(channel);
        HELD.remove(id);
      }
    }
  }

  private static void closeQuietly(@Nullable FileChannel channel) {
    try {
      if (channel != null) {
        channel.close();
      }
    } catch (IOException ignored) {
      // Only a lock was held; the process's end frees it too.
    }
  }
}
