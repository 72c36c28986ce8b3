package dev.etcdj.mvcc.bbolt;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.etcdj.proto.check.StorageException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Guarantee: etcd's store may lack free pages at its end, and a snapshot file may not. Source:
/// etcd 3.5 to 3.7 start on such a store.
class ShortStoreTest {
  @Test
  void onlyAStoreMayLackFreePages(@TempDir Path folder) throws IOException {
    Path file = folder.resolve("db");
    try (BboltWriter writer = BboltWriter.create(file)) {
      writer.bucket("key");
      writer.put(new byte[] {1}, new byte[] {2});
      writer.finish();
    }
    ByteBuffer bytes = ByteBuffer.wrap(Files.readAllBytes(file)).order(ByteOrder.LITTLE_ENDIAN);
    for (int page = 0; page < 2; page++) {
      int meta = page * BboltFormat.PAGE_BYTES + BboltFormat.HEADER_BYTES;
      bytes.putLong(meta + 40, bytes.getLong(meta + 40) + 100);
      bytes.putLong(meta + 56, BboltFormat.checksum(bytes, meta));
    }
    Files.write(file, bytes.array());

    assertThrows(StorageException.class, () -> BboltReader.open(file));
    try (BboltReader reader = BboltReader.openStore(file)) {
      BboltReader.Cursor row = reader.cursor("key");
      assertTrue(row.next());
      assertArrayEquals(new byte[] {2}, row.value());
    }
  }
}
