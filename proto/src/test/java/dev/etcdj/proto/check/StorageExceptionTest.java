package dev.etcdj.proto.check;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;

class StorageExceptionTest {
  @Test
  void theMessageHasTheSystemsReasonOnce() {
    IOException full = new IOException("No space left on device");
    for (String what : new String[] {"cannot write", "cannot write: No space left on device"}) {
      assertEquals(
          "db at byte 8: cannot write: No space left on device",
          new StorageException(Path.of("db"), 8, what, full).getMessage());
    }
  }
}
