package dev.etcdj.server.backup.archive;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Guarantee: a section opens only unchanged, under its name, and with its key.
class EnvelopeTest {
  private static final byte[] PLAIN = "a secret of the cluster".getBytes(ISO_8859_1);
  private static final String OLD_KEY = "1".repeat(64);
  private static final String NEW_KEY = "2".repeat(64);

  @TempDir Path folder;

  @Test
  void everyFlippedBitAndEveryCutIsDamage() throws IOException {
    for (Envelope envelope : new Envelope[] {Envelope.withKeysOf(null), with(OLD_KEY)}) {
      byte[] sealed = seal(envelope);
      assertArrayEquals(PLAIN, open(envelope, sealed));
      for (int bit = 0; bit < 8 * sealed.length; bit++) {
        byte[] flipped = sealed.clone();
        flipped[bit / 8] ^= (byte) (1 << (bit % 8));
        byte[] cut = Arrays.copyOf(sealed, bit / 8);
        assertThrows(DamagedObjectException.class, () -> open(envelope, flipped));
        assertThrows(DamagedObjectException.class, () -> open(envelope, cut));
      }
    }
  }

  @Test
  void aRenamedObjectDoesNotDecryptEvenWithAMatchingChecksum() throws IOException {
    Envelope envelope = with(OLD_KEY);
    byte[] moved = envelope.seal("log/2", 0, PLAIN, PLAIN.length);
    CRC32C crc = new CRC32C();
    crc.update("log/1#0".getBytes(ISO_8859_1));
    crc.update(moved, 0, moved.length - 4);
    ByteBuffer.wrap(moved).putInt(moved.length - 4, (int) crc.getValue());
    assertTrue(refusal(envelope, moved).contains("tampered"));
  }

  @Test
  void anyKeyOfTheFileDecryptsAndTheFirstEncrypts() throws IOException {
    Envelope both = with(NEW_KEY + "\n" + OLD_KEY + "\n");
    assertArrayEquals(PLAIN, open(both, seal(with(OLD_KEY))));
    assertArrayEquals(PLAIN, open(with(NEW_KEY), seal(both)));
    assertFalse(new String(seal(both), ISO_8859_1).contains("secret"));
  }

  @Test
  void aKeyThatDoesNotFitIsNotTakenForDamage() throws IOException {
    Envelope none = Envelope.withKeysOf(null);
    assertTrue(refusal(with(NEW_KEY), seal(with(OLD_KEY))).contains("another key"));
    assertTrue(refusal(none, seal(with(OLD_KEY))).contains("--backup-encryption-key-file"));
    assertTrue(refusal(with(OLD_KEY), seal(none)).contains("not encrypted"));
    assertThrows(IOException.class, () -> with(""));
    assertThrows(IOException.class, () -> with("password"));
  }

  private Envelope with(String keys) throws IOException {
    return Envelope.withKeysOf(Files.writeString(folder.resolve("key"), keys));
  }

  private static byte[] seal(Envelope envelope) {
    return envelope.seal("log/1", 0, PLAIN, PLAIN.length);
  }

  private static byte[] open(Envelope envelope, byte[] sealed) throws IOException {
    return envelope.open("log/1", 0, ByteBuffer.wrap(sealed));
  }

  private static String refusal(Envelope envelope, byte[] sealed) {
    IOException thrown = assertThrows(IOException.class, () -> open(envelope, sealed));
    assertEquals(WrongKeyException.class, thrown.getClass());
    return thrown.getMessage();
  }
}
