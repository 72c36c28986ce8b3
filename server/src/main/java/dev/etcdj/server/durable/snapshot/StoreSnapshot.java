package dev.etcdj.server.durable.snapshot;

import dev.etcdj.core.snapshot.SnapshotSource;
import dev.etcdj.mvcc.backend.Backend;
import dev.etcdj.mvcc.backend.Bucket;
import dev.etcdj.mvcc.backend.BulkIo;
import dev.etcdj.mvcc.backend.HeldFile;
import dev.etcdj.mvcc.backend.ReadView;
import dev.etcdj.mvcc.bbolt.BboltWriter;
import dev.etcdj.mvcc.schema.Meta;
import dev.etcdj.mvcc.schema.NamedRows;
import dev.etcdj.proto.check.StorageException;
import dev.etcdj.raft.log.Snapshot;
import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.function.BiConsumer;
import java.util.function.UnaryOperator;

/// The store as of one applied entry, written into a file that is deleted when it was sent.
public final class StoreSnapshot implements SnapshotSource {
  private final Snapshot metadata;
  private final Path file;

  StoreSnapshot(Snapshot metadata, Path file) {
    this.metadata = metadata;
    this.file = file;
  }

  /// Writes a copy for another member in the [PackedFormat], then closes the view. Blocks for as
  /// long as the store is large.
  ///
  /// @throws StorageException when the file would fill the disk, or cannot be written
  public static StoreSnapshot writeForPeer(Path folder, AppliedSnapshot taken, Backend store) {
    try (ReadView view = taken.view()) {
      long needed = SpoolFile.SPARED_BYTES + store.sizeInUseBytes();
      long usable = SpoolFile.usableBytes(folder);
      if (usable < needed) {
        throw new StorageException(
            folder,
            -1,
            "has no room for a copy of the store: %d bytes free, %d needed"
                .formatted(usable, needed));
      }
      return writePacked(folder, taken.metadata(), view);
    }
  }

  private static StoreSnapshot writePacked(Path folder, Snapshot metadata, ReadView view) {
    Path file = fileIn(folder, metadata, view);
    // Each slice is synced, because gigabytes of unsynced pages would stall the syncs of the WAL.
    try (OutputStream out =
        new BufferedOutputStream(
            Files.newOutputStream(file, StandardOpenOption.CREATE_NEW, StandardOpenOption.DSYNC),
            BulkIo.SLICE_BYTES)) {
      PackedFormat.write(view, out);
    } catch (IOException e) {
      delete(file);
      throw new StorageException(file, -1, "cannot be written: " + e.getMessage(), e);
    } catch (RuntimeException e) {
      delete(file);
      throw e;
    }
    return new StoreSnapshot(metadata, file);
  }

  /// A name that a start removes.
  static Path fileIn(Path folder, Snapshot metadata, ReadView view) {
    return folder.resolve(
        "tmp-send-%016x-%d".formatted(metadata.index(), System.identityHashCode(view)));
  }

  /// Gives `writer` all that `view` shows, and closes it.
  public static void copy(ReadView view, BboltWriter writer) {
    copy(view, writer, UnaryOperator.identity());
  }

  /// As [#copy(ReadView, BboltWriter)], without the [LeaseCheckpoints].
  public static void copyForRestore(ReadView view, BboltWriter writer) {
    copy(view, writer, LeaseCheckpoints::removeFrom);
  }

  private static void copy(ReadView view, BboltWriter writer, UnaryOperator<byte[]> leaseRow) {
    try (writer) {
      for (Bucket bucket : Bucket.values()) {
        writer.bucket(bucket.text());
        if (bucket == Bucket.LEASE) {
          forEachRow(view, bucket, (key, row) -> writer.put(key, leaseRow.apply(row)));
        } else if (bucket != Bucket.KEY) {
          forEachRow(view, bucket, writer::put);
        } else if (writer.measures()) {
          measureKeys(view, writer);
        } else {
          view.scanLent(
              bucket,
              new byte[0],
              null,
              (key, value, length) -> {
                writer.put(ByteBuffer.wrap(key), ByteBuffer.wrap(value, 0, length));
                return true;
              });
        }
      }
      writer.finish();
    }
  }

  /// Gives the writer the length of each row, which needs no value from the disk.
  private static void measureKeys(ReadView view, BboltWriter writer) {
    ByteBuffer[] blank = {ByteBuffer.allocate(0)};
    view.scanHeads(
        new byte[0],
        null,
        (key, head) -> {
          if (blank[0].capacity() < head.valueLength()) {
            blank[0] = ByteBuffer.allocate(head.valueLength());
          }
          writer.put(ByteBuffer.wrap(key), blank[0].limit(head.valueLength()));
          return true;
        });
  }

  /// The rows of a bucket as etcd stores them, in key order.
  public static void forEachRow(ReadView view, Bucket bucket, BiConsumer<byte[], byte[]> row) {
    if (bucket == Bucket.AUTH_USERS || bucket == Bucket.AUTH_ROLES) {
      NamedRows.forEach(view, bucket, (name, value) -> row.accept(name.toByteArray(), value));
    } else if (bucket == Bucket.META) {
      Meta.forEach(view, row);
    } else {
      view.scan(
          bucket,
          new byte[0],
          null,
          (key, value) -> {
            row.accept(key, value);
            return true;
          });
    }
  }

  @Override
  public Snapshot metadata() {
    return metadata;
  }

  @Override
  public long bytes() {
    try {
      return Files.size(file);
    } catch (IOException e) {
      throw new StorageException(file, -1, "cannot be measured", e);
    }
  }

  /// The contents from `offset` on, up to `atMost` bytes of them; none behind the end.
  public byte[] read(long offset, int atMost) throws IOException {
    try (FileChannel channel = FileChannel.open(file, StandardOpenOption.READ)) {
      ByteBuffer part = ByteBuffer.allocate(Math.clamp(channel.size() - offset, 0, atMost));
      while (part.hasRemaining() && channel.read(part, offset + part.position()) >= 0) {}
      return part.array();
    }
  }

  @Override
  public void writeTo(OutputStream out) throws IOException {
    Files.copy(file, out);
  }

  @Override
  public void close() {
    HeldFile held = HeldFile.open(file);
    try {
      delete(file);
    } finally {
      if (held != null) {
        Thread.ofPlatform().daemon().name("snapshot-free").start(held::free);
      }
    }
  }

  private static void delete(Path file) {
    try {
      Files.deleteIfExists(file);
    } catch (IOException e) {
      throw new StorageException(file, -1, "cannot be deleted", e);
    }
  }
}
