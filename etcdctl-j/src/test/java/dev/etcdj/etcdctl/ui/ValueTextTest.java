package dev.etcdj.etcdctl.ui;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import java.nio.charset.StandardCharsets;
import org.junit.jupiter.api.Test;

/// Guarantee: the views of a value hide none of its bytes, and have a limit.
class ValueTextTest {
  @Test
  void keepsTheLinesOfATextAndEscapesWhatIsInvisible() {
    String rightToLeftOverride = Character.toString(0x202e);
    ValueText value =
        ValueText.of(ByteString.copyFromUtf8("a\\é\n\t<b>\r\n" + rightToLeftOverride));
    assertFalse(value.binary());
    assertEquals("a\\é\n\t<b>\\r\n\\" + "u202e", value.text());
  }

  @Test
  void putsTheReadablePartsOfABinaryValueOnLinesOfTheirOwn() {
    ValueText value =
        ValueText.of(ByteString.copyFrom("k8s\0\n\3Pod\377", StandardCharsets.ISO_8859_1));
    assertTrue(value.binary());
    assertEquals("k8s\n\\x00\\n\\x03Pod\n\\xff", value.text());
    assertEquals(
        "0000  6b 38 73 00 0a 03 50 6f 64 ff" + " ".repeat(20) + "k8s...Pod.\n", value.hex());
  }

  @Test
  void cutsALargeTextBetweenTwoCharacters() {
    ValueText value = ValueText.of(ByteString.copyFromUtf8("€".repeat(100_000)));
    assertEquals(300_000, value.bytes());
    assertEquals(ValueText.MAX_BYTES - 1, value.shownBytes());
    assertFalse(value.binary());
    assertEquals("€".repeat(ValueText.MAX_BYTES / 3), value.text());
  }
}
