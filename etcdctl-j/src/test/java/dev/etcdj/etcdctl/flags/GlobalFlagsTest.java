package dev.etcdj.etcdctl.flags;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.gson.Gson;
import com.google.gson.JsonObject;
import com.google.gson.Strictness;
import com.google.gson.stream.JsonReader;
import dev.etcdj.etcdctl.console.Console;
import dev.etcdj.etcdctl.text.RawText;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.StringReader;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/// Variables that draw a warning, and the one that does not.
class GlobalFlagsTest {
  private static String said(Map<String, String> environment) {
    ByteArrayOutputStream err = new ByteArrayOutputStream();
    Console console =
        new Console(
            new ByteArrayInputStream(new byte[0]), new ByteArrayOutputStream(), err, environment);
    GlobalFlags.resolve(new FlagParser(GlobalFlags.ALL).parse(List.of()), console);
    return err.toString(StandardCharsets.UTF_8);
  }

  /// Half of all scripts set it, from the time when there was a second API.
  @Test
  void theVersionOfTheApiIsTakenInSilence() {
    assertEquals("", said(Map.of("ETCDCTL_API", "3")));
  }

  @Test
  void othersAreWarnedOf() {
    assertEquals(1, said(Map.of("ETCDCTL_API", "3", "ETCDCTL_BOGUS", "1")).lines().count());
  }

  /// Source: etcdctl 3.7.5, whose line has these values.
  @Test
  void aWarningIsJsonWhateverTheVariableHolds() throws IOException {
    String line =
        said(Map.of("ETCDCTL_BOGUS", "\1\177\"" + RawText.decode(new byte[] {-1}))).strip();
    JsonReader strict = new JsonReader(new StringReader(line));
    strict.setStrictness(Strictness.STRICT);
    JsonObject warning = new Gson().getAdapter(JsonObject.class).read(strict);
    assertEquals("ETCDCTL_BOGUS=\1\177\"\ufffd", warning.get("environment-variable").getAsString());
    assertTrue(line.chars().noneMatch(Character::isISOControl), line);
  }
}
