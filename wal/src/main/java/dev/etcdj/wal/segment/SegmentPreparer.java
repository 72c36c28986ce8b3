package dev.etcdj.wal.segment;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.etcdj.wal.io.FileStore;
import dev.etcdj.wal.io.FullDisk;
import dev.etcdj.wal.io.StoredFile;
import java.io.IOException;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/// Keeps the next segment ready, preallocated and locked, under the name `0.tmp` or `1.tmp`, so
/// that a cut costs the writer a rename and not an allocation.
///
/// An agent: [#doWork] belongs to the thread `wal-segments`, [#take] to the log's. When no thread
/// calls `doWork`, a cut makes the file itself. Thread-safe; `take` waits for a preparation that is
/// under way.
///
/// A disk that is too full for the next segment is no failure yet: the present one still takes
/// entries. [#shortage] tells when it is time to take fewer, and each wake looks for room again.
public final class SegmentPreparer {

  /// A file that is allocated, empty, locked and not yet part of the log.
  public record Prepared(Path path, StoredFile file) {}

  private final FileStore files;
  private final Path directory;
  private final long segmentBytes;

  @GuardedBy("this")
  private Runnable onTaken = () -> {};

  @GuardedBy("this")
  private @Nullable Prepared ready;

  @GuardedBy("this")
  private int made;

  /// Set by a failed preparation. The next attempt is then made by [#take], whose caller handles
  /// the failure.
  @GuardedBy("this")
  private boolean failedBefore;

  @GuardedBy("this")
  private boolean closed;

  /// Why there is no next segment, null when there is one or nobody has tried. Written by whoever
  /// prepares, read by any thread.
  private volatile @Nullable FullDisk noRoom;

  /// What the present segment can still take. Written by the log's thread, read by any thread.
  private volatile long leftBytes = Long.MAX_VALUE;

  /// See [#waitingFor]. Written by the log's thread, read by any thread.
  private volatile @Nullable FullDisk awaited;

  public SegmentPreparer(FileStore files, Path directory, long segmentBytes) {
    this.files = files;
    this.directory = directory;
    this.segmentBytes = segmentBytes;
  }

  /// Sets what is called whenever there is work for [#doWork] again.
  public synchronized void wakeWith(Runnable wake) {
    onTaken = wake;
  }

  /// Prepares a file unless one is ready.
  ///
  /// @return whether a file was prepared
  public synchronized boolean doWork() {
    if (closed || failedBefore || ready != null) {
      return false;
    }
    try {
      return prepareIfSpace();
    } catch (IOException failure) {
      failedBefore = true;
      return false;
    }
  }

  /// Makes sure that [#take] needs no disk space.
  ///
  /// @return false if the disk is too full for another segment
  /// @throws IOException for any other failure
  public synchronized boolean prepareIfSpace() throws IOException {
    if (ready != null) {
      return true;
    }
    FullDisk full = FullDisk.look(files, directory, segmentBytes);
    if (full == null) {
      try {
        ready = prepare();
      } catch (IOException failure) {
        full = FullDisk.causeOf(failure, files, directory, segmentBytes);
        if (full == null) {
          throw failure;
        }
      }
    }
    noRoom = full;
    return full == null;
  }

  /// Tells which full disk an append waits for; null when none waits. The log's thread.
  public void waitingFor(@Nullable FullDisk full) {
    awaited = full;
  }

  /// Tells how much the present segment can still take. The log's thread.
  public void left(long bytes) {
    leftBytes = bytes;
  }

  /// What keeps the log from going on, once less than a quarter of the present segment is left and
  /// no other can follow; null before. That quarter is for what cannot be refused. Any thread.
  public @Nullable FullDisk shortage() {
    FullDisk full = noRoom;
    return full != null && leftBytes < segmentBytes / 4 ? full : awaited;
  }

  /// Whether the disk had no room for the next segment at the last attempt. A wake makes another
  /// one. Any thread.
  public boolean isOutOfRoom() {
    return noRoom != null;
  }

  /// Hands out the file that is ready, or one that is made now.
  public synchronized Prepared take() throws IOException {
    Prepared taken = ready != null ? ready : prepare();
    ready = null;
    failedBefore = false;
    noRoom = null;
    onTaken.run();
    return taken;
  }

  /// Closes and deletes a file that was not taken.
  public synchronized void close() throws IOException {
    closed = true;
    if (ready != null) {
      ready.file().close();
      files.delete(ready.path());
      ready = null;
    }
  }

  @GuardedBy("this")
  private Prepared prepare() throws IOException {
    Path path = directory.resolve(made % 2 + ".tmp");
    files.delete(path);
    StoredFile file = files.open(path, FileStore.Access.CREATE);
    try {
      if (!file.tryLock()) {
        throw new IOException("locked by another process: " + path);
      }
      file.preallocate(segmentBytes);
      file.sync();
    } catch (IOException failure) {
      file.close();
      files.delete(path);
      throw failure;
    }
    made++;
    return new Prepared(path, file);
  }
}
