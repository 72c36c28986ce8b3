package dev.etcdj.server.durable.snapshot;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Guarantee: a spool file returns what was appended, and a crash cannot leave it behind.
class SpoolFileTest {
  @Test
  void readsBetweenAppendsReturnTheBytes(@TempDir Path folder) throws IOException {
    byte[] bytes = new byte[400_000];
    new Random(1).nextBytes(bytes);
    try (SpoolFile file = new SpoolFile(folder)) {
      int size = 0;
      for (int length : new int[] {1, 0, 32_768, 32_769, 300_000, 7}) {
        assertEquals(size, file.append(ByteBuffer.wrap(bytes, size, length)));
        size += length;
        byte[] read = new byte[size - size / 3];
        file.read(size / 3, read, read.length);
        assertArrayEquals(Arrays.copyOfRange(bytes, size / 3, size), read);
      }
      assertThrows(EOFException.class, () -> file.read(0, bytes, bytes.length));
      assertArrayEquals(new String[0], folder.toFile().list());
    }
  }
}
