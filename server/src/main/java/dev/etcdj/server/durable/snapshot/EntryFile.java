package dev.etcdj.server.durable.snapshot;

import dev.etcdj.proto.check.StorageException;
import dev.etcdj.raft.log.Bytes;
import dev.etcdj.raft.log.Entry;
import dev.etcdj.raft.log.EntryType;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Supplier;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/// Log entries in a [SpoolFile], which is gone after [#close] or a crash.
///
/// ```
/// entry │ u64 term │ u64 index │ u8 type │ u32 length │ data │
/// ```
///
/// One thread calls it and never blocks: the operations run on the executor, one after the other.
/// They fail with a [StorageException]. The file never takes more of its disk than it leaves free.
public final class EntryFile {
  private static final int ENTRY_HEAD_BYTES = 2 * Long.BYTES + 1 + Integer.BYTES;
  private static final List<EntryType> TYPES = List.of(EntryType.values());

  /// Where the entries of one [#write] are.
  public record Extent(long offset, int bytes, int checksum) {}

  private final Path folder;
  private final Executor executor;
  private CompletableFuture<?> lastOperation = CompletableFuture.completedFuture(null);

  // Only the operations use these.
  private @Nullable SpoolFile file;
  private long size;

  /// The first write creates the file in `folder`.
  public EntryFile(Path folder, Executor executor) {
    this.folder = folder;
    this.executor = executor;
  }

  public CompletableFuture<Extent> write(List<Entry> entries) {
    return enqueue(() -> append(encode(entries)));
  }

  public CompletableFuture<List<Entry>> read(Extent extent) {
    return enqueue(() -> decode(load(extent)));
  }

  /// Frees the file after the operations that are still queued.
  public void close() {
    var _ =
        enqueue(
            () -> {
              if (file != null) {
                file.close();
              }
              return true;
            });
  }

  private <T> CompletableFuture<T> enqueue(Supplier<T> operation) {
    CompletableFuture<T> result = lastOperation.handleAsync((_, _) -> operation.get(), executor);
    lastOperation = result;
    return result;
  }

  private SpoolFile open() throws IOException {
    if (file == null) {
      file = new SpoolFile(folder);
    }
    return file;
  }

  private Extent append(ByteBuffer bytes) {
    try {
      SpoolFile opened = open();
      if (SpoolFile.usableBytes(folder) - SpoolFile.SPARED_BYTES < size + bytes.limit()) {
        throw new IOException("the file would take more than half of the free disk");
      }
      Extent extent = new Extent(opened.append(bytes), bytes.limit(), checksum(bytes));
      size = extent.offset + extent.bytes;
      return extent;
    } catch (IOException e) {
      throw new StorageException(folder, size, "cannot keep log entries: " + e.getMessage(), e);
    }
  }

  private ByteBuffer load(Extent extent) {
    ByteBuffer bytes = ByteBuffer.allocate(extent.bytes);
    try {
      open().read(extent.offset, bytes.array(), extent.bytes);
    } catch (IOException e) {
      throw new StorageException(folder, extent.offset, "cannot read kept log entries", e);
    }
    if (checksum(bytes) != extent.checksum) {
      throw new StorageException(folder, extent.offset, "kept log entries are damaged");
    }
    return bytes;
  }

  private static int checksum(ByteBuffer bytes) {
    CRC32C crc = new CRC32C();
    crc.update(bytes.array());
    return (int) crc.getValue();
  }

  private static ByteBuffer encode(List<Entry> entries) {
    int length = entries.stream().mapToInt(e -> ENTRY_HEAD_BYTES + e.data().length()).sum();
    ByteBuffer bytes = ByteBuffer.allocate(length);
    for (Entry entry : entries) {
      bytes.putLong(entry.term()).putLong(entry.index()).put((byte) TYPES.indexOf(entry.type()));
      bytes.putInt(entry.data().length()).put(entry.data().unsafeArray());
    }
    return bytes.flip();
  }

  private static List<Entry> decode(ByteBuffer bytes) {
    List<Entry> entries = new ArrayList<>();
    while (bytes.hasRemaining()) {
      long term = bytes.getLong();
      long index = bytes.getLong();
      EntryType type = TYPES.get(bytes.get());
      byte[] data = new byte[bytes.getInt()];
      bytes.get(data);
      entries.add(new Entry(term, index, type, Bytes.wrap(data)));
    }
    return entries;
  }
}
