package dev.etcdj.proto.text;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.util.Base64;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Guarantee: base64 means what it means to etcd. Source of the expectations: Go's
/// `encoding/base64` and `protojson`.
class Base64TextTest {
  @Test
  void everyFormDecodesToWhatWasEncoded() {
    Random random = new Random(1);
    for (int length = 0; length < 200; length++) {
      byte[] bytes = new byte[length];
      random.nextBytes(bytes);
      for (Base64.Encoder form :
          new Base64.Encoder[] {Base64.getEncoder(), Base64.getUrlEncoder()}) {
        assertArrayEquals(bytes, Base64Text.decodeJson(form.encodeToString(bytes)));
        assertArrayEquals(
            bytes, Base64Text.decodeJson(form.withoutPadding().encodeToString(bytes)));
      }
      String lines = Base64.getMimeEncoder().encodeToString(bytes);
      assertArrayEquals(bytes, Base64Text.decode(lines));
      assertArrayEquals(bytes, Base64Text.decodeMime(" " + lines.replace("\r", "\t ")));
    }
  }

  /// The length with the line breaks decides whether JSON's text must have padding.
  @ParameterizedTest
  @ValueSource(strings = {"YWJjZA\n", "YWJj\r\nZA==\r\n", "YWJjZA=\n\n\n\n=", "YWJjZB=="})
  void jsonSkipsLineBreaksAndSpareBits(String text) {
    assertEquals("abcd", new String(Base64Text.decodeJson(text), ISO_8859_1));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "Y",
        "=",
        "====",
        "YQ=",
        "Y===",
        "YWJj=",
        "YQ==YQ==",
        "YQ==\n",
        "YQ\r\n",
        "Y Q=",
        "+-AA",
        "YWJé"
      })
  void jsonRefusesWhatGoRefuses(String text) {
    assertThrows(IllegalArgumentException.class, () -> Base64Text.decodeJson(text));
  }

  @ParameterizedTest
  @ValueSource(strings = {"YQ", "YQ=", "--AA", "YQ== "})
  void theStandardFormNeedsItsAlphabetAndPadding(String text) {
    assertThrows(IllegalArgumentException.class, () -> Base64Text.decode(text));
  }
}
