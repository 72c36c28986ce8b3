package dev.etcdj.server.durable;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.etcdj.wal.FaultyFileStore;
import java.nio.file.Path;
import java.util.Arrays;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/// Guarantee: watermarks outlive the process, and none is ever read higher than it was written.
class WatermarksTest {
  private static final Path FOLDER = Path.of("/data/member/snap");
  private static final Path FILE = FOLDER.resolve("watermarks");

  private final FaultyFileStore files = new FaultyFileStore();
  private final Watermarks watermarks = Watermarks.read(files, FOLDER);

  @BeforeEach
  void twoAreSaved() {
    assertTrue(watermarks.raise(2, 20));
    assertTrue(watermarks.raise(-3, 30));
    assertTrue(watermarks.save());
  }

  @Test
  void theyAreReadAgain() {
    assertEquals(20, read().of(2));
    assertEquals(30, read().of(-3));
    assertEquals(0, read().of(4));
  }

  @Test
  void theyNeverFall() {
    assertFalse(watermarks.raise(2, 19));
    assertFalse(watermarks.save());
    assertEquals(20, watermarks.of(2));
  }

  @Test
  void aRemovedMemberLeavesTheFile() {
    watermarks.forget(id -> id == 2);
    assertTrue(watermarks.save());
    assertEquals(0, read().of(2));
    assertEquals(30, read().of(-3));
  }

  @Test
  void aNewLogBeginsWithoutThoseOfAnEarlierCluster() throws Exception {
    assertEquals(0, Watermarks.anew(files, FOLDER).of(2));
    assertEquals(0, read().of(2));
  }

  @Test
  void aDamagedFileAccusesNobody() throws Exception {
    byte[] sound = files.contents(FILE);
    for (int bit = 0; bit < 8 * sound.length; bit++) {
      byte[] flipped = sound.clone();
      flipped[bit / 8] ^= (byte) (1 << (bit % 8));
      files.damage(FILE, flipped);
      assertEquals(0, read().of(2), "bit " + bit);
    }
    for (int length = 0; length < sound.length; length++) {
      files.damage(FILE, Arrays.copyOf(sound, length));
      assertEquals(0, read().of(-3), "length " + length);
    }
  }

  @Test
  void aFullDiskDelaysThem() throws Exception {
    files.delete(FILE);
    files.leaveFree(0);
    assertTrue(watermarks.raise(2, 21));
    assertTrue(watermarks.save());
    assertEquals(0, read().of(2));

    files.leaveFree(Long.MAX_VALUE);
    assertTrue(watermarks.raise(2, 22));
    assertTrue(watermarks.save());
    assertEquals(22, read().of(2));
  }

  private Watermarks read() {
    return Watermarks.read(files, FOLDER);
  }
}
