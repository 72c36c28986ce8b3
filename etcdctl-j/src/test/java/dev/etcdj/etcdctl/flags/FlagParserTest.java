package dev.etcdj.etcdctl.flags;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import dev.etcdj.etcdctl.console.Failure;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// Guarantee: repeated flags, and values that look like flags, mean what they mean to Go's pflag.
class FlagParserTest {
  private static Arguments parse(String line) {
    return new FlagParser(GlobalFlags.ALL).parse(List.of(line.split(" ")));
  }

  @ParameterizedTest
  @CsvSource({
    "--hex=false --hex, hex, true",
    "--hex --hex=false, hex, false",
    "--password --hex=x, password, --hex=x",
    "--user a --user b, user, b"
  })
  void aFlagHasThisValue(String line, String flag, String value) {
    assertEquals(value, parse(line).text(flag));
  }

  @Test
  void aListGrows() {
    var parser = new FlagParser(List.of(new Flag("to", (char) 0, Flag.Kind.STRINGS, "z", "")));
    assertEquals(List.of("a", "b", "c"), parser.parse(List.of("--to", "a,b", "--to=c")).list("to"));
  }

  @Test
  void aValueThatIsReplacedIsStillChecked() {
    assertThrows(Failure.class, () -> parse("--dial-timeout x --dial-timeout 1s"));
  }
}
