package dev.etcdj.etcdutl;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTimeoutPreemptively;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.ByteArrayOutputStream;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;
import java.util.zip.GZIPInputStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Guarantee: a damaged backup ends in an answer or in one line that says what is wrong, soon, and
/// leaves no half-made data directory. Method: a file that etcd wrote, bytes changed and ends cut
/// off at random places. Replay: `-Dseed=`.
class DamagedBackupTest {
  private static final int ROUNDS = 300;
  private final long seed = Long.getLong("seed", 7L);
  @TempDir Path folder;

  @Test
  void damageIsOneLine() throws Exception {
    byte[] good;
    try (InputStream in =
        new GZIPInputStream(DamagedBackupTest.class.getResourceAsStream("etcd-3.7.1.db.gz"))) {
      good = in.readAllBytes();
    }
    SplittableRandom random = new SplittableRandom(seed);
    int refused = 0;
    for (int round = 0; round < ROUNDS; round++) {
      byte[] bad = round % 5 == 0 ? Arrays.copyOf(good, random.nextInt(good.length)) : good.clone();
      for (int flips = random.nextInt(1, 5); flips > 0 && bad.length > 0; flips--) {
        // Most of what gives a file its structure stands at the beginning of pages.
        int at = random.nextInt(bad.length);
        at = random.nextBoolean() ? at / 4_096 * 4_096 + at % 64 : at;
        bad[Math.min(at, bad.length - 1)] ^= (byte) random.nextInt(1, 256);
      }
      Path file = Files.write(folder.resolve("db"), bad);
      Path made = folder.resolve("made" + round);
      List<List<String>> calls =
          List.of(
              List.of("snapshot", "status", file.toString()),
              List.of("hashkv", file.toString()),
              List.of(
                  "snapshot",
                  "restore",
                  file.toString(),
                  "--skip-hash-check",
                  "--data-dir",
                  made.toString()));
      for (List<String> call : round % 10 == 0 ? calls : calls.subList(0, 2)) {
        refused += refused(call, "seed " + seed + " round " + round + " " + call);
      }
      assertEquals(
          Files.exists(made), Files.exists(made.resolve("member/snap/db")), "half a directory");
    }
    assertTrue(refused > ROUNDS / 4, refused + " refusals");
  }

  /// 1 when it was refused.
  private static int refused(List<String> call, String hint) {
    ByteArrayOutputStream err = new ByteArrayOutputStream();
    int exit =
        assertTimeoutPreemptively(
            Duration.ofSeconds(20),
            () ->
                new Etcdutl(
                        new PrintStream(OutputStream.nullOutputStream(), true, UTF_8),
                        new PrintStream(err, true, UTF_8))
                    .run(call),
            hint);
    String text = err.toString(UTF_8);
    assertEquals(exit, text.lines().count(), hint + ": " + text);
    assertTrue(exit == 0 || text.matches("Error: [^\\n]{20,}\\n"), hint + ": " + text);
    return exit;
  }
}
