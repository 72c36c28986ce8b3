package dev.etcdj.proto.text;

import com.google.common.base.CharMatcher;
import com.google.common.io.BaseEncoding;

/// Decodes base64 by Go's rules. Each method throws [IllegalArgumentException] for malformed text.
///
/// The JDK's decoder is not used, because before 25.0.5.1 its intrinsic can write beyond its array
/// on malformed text (CVE-2026-114938). An embedded member cannot turn the intrinsic off.
public final class Base64Text {
  private static final CharMatcher STANDARD_CHARACTERS =
      CharMatcher.inRange('A', 'Z')
          .or(CharMatcher.inRange('a', 'z'))
          .or(CharMatcher.inRange('0', '9'))
          .or(CharMatcher.anyOf("+/="));

  private Base64Text() {}

  /// Decodes the standard alphabet with padding, and skips CR and LF. Source: Go's
  /// `base64.StdEncoding`.
  public static byte[] decode(String text) {
    return decode(text, BaseEncoding.base64(), true);
  }

  /// Decodes a bytes field of protobuf's JSON, which may use the alphabet for URLs and may leave
  /// out the padding. Source: `unmarshalBytes` in Go's `protojson`.
  public static byte[] decodeJson(String text) {
    boolean forUrls = text.indexOf('-') >= 0 || text.indexOf('_') >= 0;
    return decode(
        text, forUrls ? BaseEncoding.base64Url() : BaseEncoding.base64(), text.length() % 4 == 0);
  }

  /// Decodes a block of a file that people edit. It skips all characters outside the standard
  /// alphabet, and the padding may be left out.
  public static byte[] decodeMime(String text) {
    return BaseEncoding.base64().decode(STANDARD_CHARACTERS.retainFrom(text));
  }

  /// Guava accepts any amount of padding, so this method checks it.
  private static byte[] decode(String text, BaseEncoding alphabet, boolean padded) {
    String line = text.replace("\r", "").replace("\n", "");
    if (padded ? line.length() % 4 != 0 || line.endsWith("===") : line.endsWith("=")) {
      throw new IllegalArgumentException("the padding of the base64 text is wrong");
    }
    return alphabet.decode(line);
  }
}
