package dev.etcdj.server.fuzz;

import dev.etcdj.mvcc.bbolt.BboltReader;
import dev.etcdj.mvcc.bbolt.BboltWriter;
import dev.etcdj.proto.check.StorageException;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/// Each piece of an input is a page without its trailing zeros. The two meta pages get the right
/// checksum.
final class BboltTarget implements FuzzTarget {
  private static final int PAGE_BYTES = 4096;
  private static final int META_OFFSET = 16;
  private static final int CHECKSUM_OFFSET = 72;

  private final Path file = FuzzTarget.temporaryFile();

  BboltTarget() throws IOException {}

  /// The rows make an inline bucket, a page with an overflow, and a tree of two levels.
  @Override
  public List<byte[]> seeds() {
    return List.of(seed(2, 1), seed(1, 9_000), seed(7, 1_500));
  }

  private byte[] seed(int rows, int valueBytes) {
    ByteBuffer whole = ByteBuffer.allocate(16 * PAGE_BYTES);
    List<byte[]> pages = new ArrayList<>();
    try (var out =
        new BboltWriter(file, (slice, at) -> whole.put((int) at, slice, 0, slice.limit()))) {
      out.bucket("key");
      for (byte row = 1; row <= rows; row++) {
        out.put(new byte[] {row}, new byte[valueBytes]);
      }
      out.bucket("meta");
      out.finish();
      for (int start = 0; start < out.bytes(); start += PAGE_BYTES) {
        int end = start + PAGE_BYTES;
        while (end > start && whole.get(end - 1) == 0) {
          end--;
        }
        pages.add(Arrays.copyOfRange(whole.array(), start, end));
      }
    }
    return FuzzTarget.join(pages);
  }

  @Override
  public void parse(byte[] input) throws IOException {
    write(FuzzTarget.split(input));
    try (BboltReader reader = BboltReader.openStore(file)) {
      // A caller asks for a fixed number of buckets.
      for (String bucket : reader.buckets().stream().limit(4).toList()) {
        for (var rows : List.of(reader.cursor(bucket), reader.cursor(bucket, new byte[] {4}))) {
          while (rows.next()) {
            rows.key();
          }
        }
      }
    } catch (StorageException damaged) {
      // This is the reader's error.
    }
  }

  private void write(List<byte[]> pages) throws IOException {
    ByteBuffer whole =
        ByteBuffer.allocate(pages.size() * PAGE_BYTES).order(ByteOrder.LITTLE_ENDIAN);
    for (int page = 0; page < pages.size(); page++) {
      int start = page * PAGE_BYTES;
      whole.put(start, pages.get(page), 0, Math.min(PAGE_BYTES, pages.get(page).length));
      if (page < 2) {
        whole.putLong(start + CHECKSUM_OFFSET, fnv1a(whole, start));
      }
    }
    try (RandomAccessFile out = new RandomAccessFile(file.toFile(), "rw")) {
      out.write(whole.array());
      out.setLength(whole.capacity());
    }
  }

  private static long fnv1a(ByteBuffer whole, int page) {
    long hash = 0xCBF29CE484222325L;
    for (int at = META_OFFSET; at < CHECKSUM_OFFSET; at++) {
      hash = (hash ^ whole.get(page + at) & 0xff) * 0x100000001B3L;
    }
    return hash;
  }
}
