package dev.etcdj.etcdutl.undo;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

import com.google.protobuf.ByteString;
import dev.etcdj.client.kv.KeyValue;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Guarantee: the sort returns the versions of each key in order, however many runs it needs.
class VersionSorterTest {
  @ParameterizedTest
  @ValueSource(longs = {2_000, 1_000_000})
  void itAgreesWithASortedMap(long runBytes, @TempDir Path folder) throws IOException {
    Random random = new Random(1);
    Map<Integer, List<KeyValue>> model = new TreeMap<>();
    try (VersionSorter sorter = new VersionSorter(folder, runBytes)) {
      for (int revision = 1; revision < 600; revision++) {
        int number = random.nextInt(256);
        ByteString key = ByteString.copyFrom(new byte[] {(byte) number});
        KeyValue version = new KeyValue(key, 1, revision, 2, key, 3);
        model.computeIfAbsent(number, _ -> new ArrayList<>()).add(version);
        sorter.add(version);
      }
      model.keySet().removeIf(skipped -> skipped % 5 == 0);
      for (List<KeyValue> versions : model.values()) {
        for (KeyValue expected : versions) {
          assertEquals(expected, sorter.next(expected.key()));
        }
        assertNull(sorter.next(versions.getFirst().key()));
      }
    }
  }
}
