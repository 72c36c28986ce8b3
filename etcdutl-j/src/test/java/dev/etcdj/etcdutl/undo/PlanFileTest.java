package dev.etcdj.etcdutl.undo;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import dev.etcdj.client.kv.KeyValue;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Guarantees: a plan of format 1 stays readable, and a damaged one is refused.
class PlanFileTest {
  private static final Path FIXTURE = Path.of("src/test/resources/dev/etcdj/etcdutl/undo-1.plan");
  private static final int GZIP_HEADER_BYTES = 10;
  private static final ByteString KEY = copyFromUtf8("/a/k");
  private static final List<KeyChange> CHANGES =
      List.of(
          new KeyChange(
              new KeyValue(KEY, 2, 3, 2, copyFromUtf8("new"), 0),
              new KeyValue(KEY, 2, 2, 1, copyFromUtf8("old"), 0)));

  @Test
  void formatOneIsRead() throws IOException {
    assertEquals(CHANGES, read(FIXTURE));
    assertEquals(CHANGES, read(FIXTURE.resolveSibling("undo-0.3.0.plan")));
  }

  @Test
  void aShortOrChangedFileIsRefused(@TempDir Path folder) throws IOException {
    Path file = folder.resolve("plan");
    for (int at = GZIP_HEADER_BYTES; at < Files.size(FIXTURE); at++) {
      byte[] bytes = Files.readAllBytes(FIXTURE);
      bytes[at] ^= (byte) 0xff;
      for (byte[] damaged : List.of(bytes, Arrays.copyOf(bytes, at))) {
        Files.write(file, damaged);
        String error = assertThrows(IOException.class, () -> read(file)).getMessage();
        assertTrue(error.startsWith(file + " is not an intact plan"), error);
      }
    }
  }

  private static List<KeyChange> read(Path file) throws IOException {
    List<KeyChange> changes = new ArrayList<>();
    try (PlanFile.Input in = new PlanFile.Input(file)) {
      for (KeyChange change = in.next(); change != null; change = in.next()) {
        changes.add(change);
      }
    }
    return changes;
  }
}
