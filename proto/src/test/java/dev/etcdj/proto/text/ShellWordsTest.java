package dev.etcdj.proto.text;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.protobuf.ByteString;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Guarantee: a shell reads a quoted word as the same bytes, and runs no part of it.
///
/// Method: real shells print random words. Replay with `-Dseed=`.
class ShellWordsTest {
  private static final List<String> PIECES =
      List.of(
          "a",
          "é",
          "'",
          "\"",
          "\\",
          " ",
          "\n",
          "\r",
          "\t",
          "\1",
          "\033[2J",
          "\177",
          "$a",
          "*",
          "~",
          "#",
          "!",
          "=",
          "%s",
          "-",
          "{a,b}",
          ";echo ran;",
          "$(echo ran)",
          "`echo ran`",
          "|",
          "&",
          Character.toString(0x9b),
          Character.toString(0x202e),
          Character.toString(0xdc81));

  @Test
  void onlyWhatNeedsItIsQuoted() {
    assertEquals("--key=/a/b.pem", ShellWords.quote("--key=/a/b.pem"));
    assertEquals("''", ShellWords.quote(""));
    assertEquals("'it'\\''s'", ShellWords.quote("it's"));
  }

  @ParameterizedTest
  @ValueSource(strings = {"sh", "bash"})
  void aShellReadsTheSameBytes(String shell, @TempDir Path folder) throws Exception {
    long seed = Long.getLong("seed", 1);
    Random random = new Random(seed);
    StringBuilder script = new StringBuilder("printf '<%s>'");
    StringBuilder words = new StringBuilder();
    for (int i = 0; i < 200; i++) {
      StringBuilder text = new StringBuilder();
      random.ints(random.nextInt(5), 0, PIECES.size()).forEach(at -> text.append(PIECES.get(at)));
      String word = ShellWords.quote(text.toString());
      assertEquals(word, SafeText.of(word));
      script.append(' ').append(word);
      words.append('<').append(text).append('>');
    }
    Path file = Files.writeString(folder.resolve("script"), script, UTF_8);
    Process process =
        new ProcessBuilder(shell, file.toString())
            .directory(folder.toFile())
            .redirectErrorStream(true)
            .start();
    ByteString expected =
        ByteString.copyFrom(words.codePoints().mapToObj(SafeText::bytes).toList());
    assertEquals(
        SafeText.of(expected),
        SafeText.of(ByteString.readFrom(process.getInputStream())),
        "-Dseed=" + seed);
    assertEquals(0, process.waitFor());
  }
}
