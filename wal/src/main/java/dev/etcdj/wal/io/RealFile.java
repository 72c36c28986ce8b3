package dev.etcdj.wal.io;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.channels.OverlappingFileLockException;
import org.jspecify.annotations.Nullable;

/// A file of this machine behind a `FileChannel`, with a second, native descriptor where the
/// channel lacks the call: the lock that etcd takes, and posix_fallocate(3).
final class RealFile implements StoredFile {
  private static final int ZEROS_BYTES = 1 << 20;

  private final FileChannel channel;

  /// Null if the file is only read, after [#close], and where [NativeFile#open] gives none.
  private @Nullable NativeFile descriptor;

  private boolean isLocked;

  RealFile(FileChannel channel, @Nullable NativeFile descriptor) {
    this.channel = channel;
    this.descriptor = descriptor;
  }

  @Override
  public long size() throws IOException {
    return channel.size();
  }

  @Override
  public int read(ByteBuffer into, long position) throws IOException {
    return channel.read(into, position);
  }

  @Override
  public long write(ByteBuffer from, long position) throws IOException {
    long start = System.nanoTime();
    long at = position;
    while (from.hasRemaining()) {
      int written = channel.write(from, at);
      if (written <= 0) {
        throw new IOException(
            "short write at byte " + at + ": " + from.remaining() + " bytes were not taken");
      }
      at += written;
    }
    return System.nanoTime() - start;
  }

  @Override
  public void truncate(long size) throws IOException {
    channel.truncate(size);
  }

  @Override
  public void preallocate(long size) throws IOException {
    long present = channel.size();
    if (present >= size) {
      return;
    }
    if (descriptor != null && descriptor.allocate(present, size - present)) {
      return;
    }
    ByteBuffer zeros = ByteBuffer.allocateDirect((int) Math.min(ZEROS_BYTES, size - present));
    for (long at = present; at < size; at += zeros.limit()) {
      write(zeros.clear().limit((int) Math.min(zeros.capacity(), size - at)), at);
    }
  }

  @Override
  public long sync() throws IOException {
    long start = System.nanoTime();
    try {
      channel.force(false);
    } catch (IOException failure) {
      // Linux marks pages as clean although it could not write them. After a restart, the member
      // would read them from the cache and take them for durable.
      if (descriptor != null) {
        descriptor.dropCachedPages();
      }
      throw failure;
    }
    return System.nanoTime() - start;
  }

  @Override
  public boolean tryLock() throws IOException {
    try {
      isLocked =
          isLocked || (descriptor != null ? descriptor.tryLock() : channel.tryLock() != null);
      return isLocked;
    } catch (OverlappingFileLockException heldByThisProcess) {
      return false;
    }
  }

  @Override
  public void close() throws IOException {
    try (channel;
        NativeFile _ = descriptor) {
      descriptor = null;
    }
  }
}
