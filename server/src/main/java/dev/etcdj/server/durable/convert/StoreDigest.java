package dev.etcdj.server.durable.convert;

import dev.etcdj.mvcc.backend.Bucket;
import dev.etcdj.proto.check.StorageException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.zip.CRC32C;

/// The size and the hash of all rows of a store, whatever its format.
///
/// @param bytes of keys and values
/// @param pageBytes an estimate of the pages that the rows fill without compression
/// @param hash CRC-32C over the bucket, lengths, key and value of each row
record StoreDigest(long rows, long bytes, long pageBytes, int hash) {
  private static final int PAGE_BYTES = 4096;
  private static final int PAGE_HEADER_BYTES = 16;
  private static final int ROW_HEADER_BYTES = 24;

  /// For the pages of an empty store and its lock file, and for the first commits of the member.
  private static final long SPARE_BYTES = 8 << 20;

  /// Reads all rows.
  static StoreDigest of(StoreRows rows) {
    return of(rows, (_, _, _, _) -> {});
  }

  /// Receives each row of the walk. See [StoreRows.Visitor].
  interface Observer {
    void add(Bucket bucket, byte[] key, byte[] value, int length);
  }

  /// Reads all rows, and shows each to `observer`.
  static StoreDigest of(StoreRows rows, Observer observer) {
    Sum sum = new Sum();
    for (Bucket bucket : Bucket.values()) {
      rows.forEach(
          bucket,
          (key, value, length) -> {
            sum.add(bucket, key, value, length);
            observer.add(bucket, key, value, length);
          });
    }
    return new StoreDigest(sum.rows, sum.bytes, sum.pageBytes, (int) sum.crc.getValue());
  }

  private static final class Sum {
    final CRC32C crc = new CRC32C();
    final ByteBuffer header = ByteBuffer.allocate(3 * Integer.BYTES);
    long rows;
    long bytes;
    long pageBytes;

    void add(Bucket bucket, byte[] key, byte[] value, int length) {
      header.clear().putInt(bucket.text().hashCode()).putInt(key.length).putInt(length);
      crc.update(header.array());
      crc.update(key);
      crc.update(value, 0, length);
      rows++;
      bytes += key.length + length;
      long size = (long) ROW_HEADER_BYTES + key.length + length;
      long perPage = (PAGE_BYTES - PAGE_HEADER_BYTES) / size;
      pageBytes +=
          perPage > 0
              ? PAGE_BYTES / perPage
              : Math.ceilDiv(size + PAGE_HEADER_BYTES, PAGE_BYTES) * PAGE_BYTES;
    }
  }

  /// The free space that a copy of the store needs. A tenth is added for branch pages.
  long neededBytes() {
    return pageBytes + pageBytes / 10 + SPARE_BYTES;
  }

  /// @throws StorageException if `copy`, which was read from `file`, has other rows
  void verify(StoreRows copy, Path file) {
    StoreDigest found = of(copy);
    if (!found.equals(this)) {
      throw new StorageException(file, -1, toString(), found.toString());
    }
  }

  @Override
  public String toString() {
    return "%d rows of %d bytes with hash %08x".formatted(rows, bytes, hash);
  }
}
