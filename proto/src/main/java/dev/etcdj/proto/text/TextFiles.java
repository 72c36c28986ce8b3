package dev.etcdj.proto.text;

import static java.nio.charset.StandardCharsets.UTF_16;
import static java.nio.charset.StandardCharsets.UTF_8;

import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.Charset;

/// The text that an editor shows for a file: UTF-8, or UTF-16 if the file begins with that byte
/// order mark, as PowerShell writes it. The mark is not part of the text.
public final class TextFiles {
  private TextFiles() {}

  /// Replaces malformed bytes with U+FFFD. For formats whose content is ASCII.
  public static String decode(byte[] content) {
    return withoutMark(new String(content, charset(content)));
  }

  /// @throws CharacterCodingException if the content is not valid in its encoding
  public static String decodeStrictly(byte[] content) throws CharacterCodingException {
    return withoutMark(charset(content).newDecoder().decode(ByteBuffer.wrap(content)).toString());
  }

  private static Charset charset(byte[] content) {
    int mark = content.length < 2 ? 0 : ByteBuffer.wrap(content).getChar();
    return mark == 0xfeff || mark == 0xfffe ? UTF_16 : UTF_8;
  }

  private static String withoutMark(String text) {
    return text.startsWith("\ufeff") ? text.substring(1) : text;
  }
}
