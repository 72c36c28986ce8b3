package dev.etcdj.server.durable.snapshot;

import static java.nio.charset.StandardCharsets.US_ASCII;

import dev.etcdj.mvcc.backend.Bucket;
import dev.etcdj.mvcc.backend.CompressedRow;
import dev.etcdj.mvcc.backend.RowUnpacker;
import dev.etcdj.mvcc.backend.ZstdLibrary;
import dev.etcdj.proto.check.StorageException;
import java.io.BufferedInputStream;
import java.io.DataInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// A snapshot file in the [PackedFormat]. Each call of [#rows] ends the use of the rows before.
/// Damage is reported as a [StorageException].
final class PackedContents implements SnapshotStore.Contents {
  private static final int BUFFER_BYTES = 64 << 10;

  private final Path file;

  /// Stays open, because a snapshot that is sent again replaces the file during its install.
  private final FileChannel channel;

  private @Nullable RecordReader reading;

  /// @param folder where zstd's native code may be unpacked
  PackedContents(Path file, Path folder) {
    this.file = file;
    ZstdLibrary.load(folder);
    try {
      channel = FileChannel.open(file);
    } catch (IOException e) {
      throw new StorageException(file, -1, "cannot be read", e);
    }
  }

  static boolean isPacked(Path file) {
    try (InputStream in = Files.newInputStream(file)) {
      return Arrays.equals(PackedFormat.MAGIC, in.readNBytes(PackedFormat.MAGIC.length));
    } catch (IOException e) {
      throw new StorageException(file, -1, "cannot be read: " + e.getMessage(), e);
    }
  }

  @Override
  public SnapshotStore.Rows rows(Bucket bucket) {
    closeRows();
    try {
      RecordReader records = new RecordReader(bucket == Bucket.KEY);
      reading = records;
      records.seek(bucket);
      return records;
    } catch (IOException e) {
      throw new StorageException(file, -1, "cannot be read: " + e.getMessage(), e);
    }
  }

  @Override
  public void close() {
    try (channel) {
      closeRows();
    } catch (IOException e) {
      throw new StorageException(file, -1, "cannot be closed", e);
    }
  }

  private void closeRows() {
    if (reading != null) {
      reading.unpacker.close();
      reading = null;
    }
  }

  private final class RecordReader implements SnapshotStore.Rows {
    private final long fileBytes = channel.size();
    private final DataInputStream in =
        new DataInputStream(
            new BufferedInputStream(Channels.newInputStream(channel.position(0)), BUFFER_BYTES));
    private final boolean packed;
    private final ByteBuffer head = ByteBuffer.allocate(PackedFormat.HEAD_BYTES);
    private final List<byte[]> dictionaries = new ArrayList<>();
    private RowUnpacker unpacker = new RowUnpacker(List.of());
    private long offset = PackedFormat.MAGIC.length;
    private boolean ended;
    private byte[] key = {};

    /// All records share the array. The present one is in its first `valueBytes`.
    private byte[] value = {};

    private int valueBytes;

    RecordReader(boolean packed) throws IOException {
      this.packed = packed;
    }

    void seek(Bucket bucket) throws IOException {
      in.skipNBytes(offset);
      byte[] name = bucket.text().getBytes(US_ASCII);
      for (byte kind = read(); kind != PackedFormat.BUCKET || !Arrays.equals(key, name); ) {
        if (kind == PackedFormat.END) {
          throw new StorageException(file, offset, "a bucket `" + bucket.text() + "`", "none");
        }
        kind = read();
      }
    }

    @Override
    public boolean next() {
      try {
        while (!ended) {
          byte kind = read();
          switch (kind) {
            case PackedFormat.ROW -> {
              return true;
            }
            case PackedFormat.DICTIONARY -> useDictionary(ByteBuffer.wrap(key).getInt());
            case PackedFormat.BUCKET, PackedFormat.END -> ended = true;
            default -> throw new StorageException(file, offset, "a record", "kind " + kind);
          }
        }
        return false;
      } catch (IOException | IllegalArgumentException | IndexOutOfBoundsException e) {
        throw new StorageException(file, offset, "cannot be read: " + e, e);
      }
    }

    private void useDictionary(int place) {
      dictionaries.subList(place, dictionaries.size()).clear();
      dictionaries.add(Arrays.copyOf(value, valueBytes));
      RowUnpacker before = unpacker;
      unpacker = new RowUnpacker(dictionaries);
      before.close();
    }

    /// Reads the next record and returns its kind.
    private byte read() throws IOException {
      in.readFully(head.array());
      int keyBytes = head.getInt(1);
      valueBytes = head.getInt(1 + Integer.BYTES);
      long end = offset + PackedFormat.HEAD_BYTES + keyBytes + valueBytes + Integer.BYTES;
      // A damaged length must not exhaust the heap.
      if (keyBytes < 0
          || valueBytes < 0
          || end > Math.min(fileBytes, offset + Runtime.getRuntime().maxMemory() / 4)) {
        throw new EOFException("a record of " + keyBytes + " and " + valueBytes + " bytes");
      }
      key = new byte[keyBytes];
      value = value.length < valueBytes ? new byte[valueBytes] : value;
      in.readFully(key);
      in.readFully(value, 0, valueBytes);
      if (in.readInt() != PackedFormat.checksum(head.array(), key, value, valueBytes)) {
        throw new StorageException(file, offset, "a record with its checksum", "a damaged one");
      }
      offset = end;
      return head.get(0);
    }

    @Override
    public byte[] key() {
      return key;
    }

    @Override
    public byte[] value() {
      try {
        return packed ? unpacker.unpack(value, valueBytes) : Arrays.copyOf(value, valueBytes);
      } catch (IllegalArgumentException e) {
        throw new StorageException(file, offset, "cannot be read: " + e, e);
      }
    }

    @Override
    public @Nullable CompressedRow compressed() {
      return packed ? unpacker.compressed(value, valueBytes) : null;
    }
  }
}
