package dev.etcdj.proto.text;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.protobuf.ByteString;
import org.junit.jupiter.api.Test;

/// Guarantee: no key reaches a terminal as anything but text.
class SafeTextTest {
  @Test
  void controlCharactersAreEscaped() {
    assertEquals(
        "\\x1b[2J\\n\\u009b\\u202eé\"\\\\",
        SafeText.of(copyFromUtf8("\033[2J\n\u009b\u202eé\"\\")));
    assertEquals("\\xff", SafeText.of(ByteString.fromHex("ff")));
    assertEquals("key:\"a\\n\" \\x1b", SafeText.of("key:\"a\\n\" \033"));
  }

  @Test
  void aByteThatIsNoUtf8IsShownAsThatByte() {
    assertEquals("a\\xff", SafeText.of("a" + (char) 0xdcff));
  }

  @Test
  void jsonHasOnlyItsOwnEscapes() {
    String tag = Character.toString(0xe0041);
    assertEquals("é\\u007f\\udb40\\udc41\\n", SafeText.json("é\177" + tag + "\\n"));
  }

  @Test
  void rangesAreShort() {
    assertEquals("a", range("a", ""));
    assertEquals("/a/*", range("/a/", "/a0"));
    assertEquals("*", range("\0", "\0"));
    assertEquals("[a, ...)", range("a", "\0"));
    assertEquals("[/a/x, /a0)", range("/a/x", "/a0"));
  }

  private static String range(String key, String end) {
    return SafeText.range(copyFromUtf8(key), copyFromUtf8(end));
  }
}
