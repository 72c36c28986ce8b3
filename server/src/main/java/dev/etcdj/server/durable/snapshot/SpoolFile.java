package dev.etcdj.server.durable.snapshot;

import static java.nio.file.StandardOpenOption.DELETE_ON_CLOSE;
import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.WRITE;

import dev.etcdj.mvcc.backend.BulkIo;
import java.io.EOFException;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;

/// An unnamed file for bytes that wait for a slow receiver. It is gone after [#close] or a crash.
///
/// The WAL may share the disk, so the file is synced and freed in slices ([BulkIo]). Its users
/// decide when they need it and how large it may grow: [Spool] for snapshots, and [ListSpool]
/// for responses.
///
/// One thread at a time writes. Any thread may read what has been written. All methods block.
final class SpoolFile extends OutputStream {
  /// The disk space that the member needs for two segments of its WAL.
  static final long SPARED_BYTES = 128 << 20;

  /// The JDK copies a write into a direct buffer of the same size, which the thread then keeps.
  private static final int MAX_WRITE_BYTES = 32 << 10;

  private final FileChannel channel;
  private long unsyncedBytes;

  /// Creates an empty file on the disk of `folder`.
  SpoolFile(Path folder) throws IOException {
    Path path = Files.createTempFile(folder, "tmp-spool-", "");
    channel = FileChannel.open(path, READ, WRITE, DELETE_ON_CLOSE);
  }

  /// A file system without a size, such as ramfs, reports 0 free bytes but is never full.
  static long usableBytes(Path folder) {
    long usable = folder.toFile().getUsableSpace();
    return usable == 0 && folder.toFile().getTotalSpace() == 0 ? Long.MAX_VALUE : usable;
  }

  /// Writes all remaining `bytes` at the end of the file, and returns the offset of the first one.
  long append(ByteBuffer bytes) throws IOException {
    long offset = channel.position();
    unsyncedBytes += bytes.remaining();
    while (bytes.hasRemaining()) {
      int at = bytes.position();
      ByteBuffer part = bytes.slice(at, Math.min(MAX_WRITE_BYTES, bytes.remaining()));
      bytes.position(at + channel.write(part));
    }
    if (unsyncedBytes >= BulkIo.SLICE_BYTES) {
      unsyncedBytes = 0;
      channel.force(false);
    }
    return offset;
  }

  @Override
  public void write(int one) throws IOException {
    write(new byte[] {(byte) one});
  }

  @Override
  public void write(byte[] bytes, int from, int length) throws IOException {
    append(ByteBuffer.wrap(bytes, from, length));
  }

  /// Reads `length` bytes at `offset` into the start of `into`.
  ///
  /// @throws EOFException if the file ends before them
  void read(long offset, byte[] into, int length) throws IOException {
    for (ByteBuffer rest = ByteBuffer.wrap(into, 0, length); rest.hasRemaining(); ) {
      if (channel.read(rest, offset + rest.position()) < 0) {
        throw new EOFException("a spool file ends before offset " + (offset + length));
      }
    }
  }

  @Override
  public void close() {
    BulkIo.free(channel);
  }
}
