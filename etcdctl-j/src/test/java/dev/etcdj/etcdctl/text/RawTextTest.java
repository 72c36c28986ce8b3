package dev.etcdj.etcdctl.text;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import java.util.HexFormat;
import java.util.Random;
import org.junit.jupiter.api.Test;

/// Guarantee: any bytes survive the way through a `String`.
class RawTextTest {
  @Test
  void anyBytesComeBack() {
    // Parts of valid, overlong and truncated sequences, and of encoded surrogates.
    byte[] alphabet = HexFormat.of().parseHex("0041808f909fa0b2b3bdbfc0c3e0edeff0f4ff");
    Random random = new Random(1);
    for (int round = 0; round < 50_000; round++) {
      byte[] bytes = new byte[random.nextInt(9)];
      for (int i = 0; i < bytes.length; i++) {
        bytes[i] = alphabet[random.nextInt(alphabet.length)];
      }
      String text = RawText.decode(bytes);
      assertArrayEquals(bytes, RawText.encode(text));
      assertEquals(ByteString.copyFrom(bytes).isValidUtf8(), RawText.isUtf8(text));
    }
  }

  @Test
  void aPathHasTheBytesOfItsText() {
    String name = RawText.decode(new byte[] {'a', '/', (byte) 0xff, '%'});
    assertEquals("/a/%FF%25", RawText.path("/" + name).toUri().getRawPath());
    assertTrue(RawText.path(name).startsWith(RawText.path("a").toAbsolutePath()));
  }
}
