package dev.etcdj.etcdutl.offline;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

import com.google.protobuf.ByteString;
import dev.etcdj.mvcc.schema.RevisionKey;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Guarantee: the sort returns the last row of each key in key order, however many runs it needs.
class LatestRowsTest {
  @ParameterizedTest
  @ValueSource(longs = {1_000, 1_000_000})
  void itAgreesWithASortedMap(long runBytes, @TempDir Path folder) throws IOException {
    Random random = new Random(1);
    Map<Integer, ByteString> model = new TreeMap<>();
    try (LatestRows rows = new LatestRows(folder, runBytes)) {
      for (int revision = 1; revision < 600; revision++) {
        int key = random.nextInt(256);
        model.put(key, ByteString.copyFrom(RevisionKey.encode(revision, 0, random.nextBoolean())));
        rows.add(ByteString.copyFrom(new byte[] {(byte) key}), model.get(key));
      }
      for (ByteString expected : model.values()) {
        assertEquals(expected, rows.next());
      }
      assertNull(rows.next());
    }
  }
}
