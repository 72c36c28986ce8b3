package dev.etcdj.etcdctl.text;

import com.google.protobuf.ByteString;
import java.io.ByteArrayOutputStream;
import java.net.URI;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.CharsetDecoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.HexFormat;

/// Keeps any bytes in a `String`, so that a key or a value is sent as it was given.
///
/// Valid UTF-8 is decoded. Each other byte becomes a lone surrogate, U+DC00 plus the byte, as in
/// Python's PEP 383. Valid UTF-8 never decodes to one, so [#encode] restores the same bytes.
public final class RawText {
  private static final int ESCAPE_BASE = 0xdc00;

  private RawText() {}

  /// The text that stands for `bytes`.
  public static String decode(byte[] bytes) {
    CharsetDecoder decoder = StandardCharsets.UTF_8.newDecoder();
    ByteBuffer in = ByteBuffer.wrap(bytes);
    CharBuffer out = CharBuffer.allocate(bytes.length);
    while (decoder.decode(in, out, true).isError()) {
      out.put((char) (ESCAPE_BASE + (in.get() & 0xff)));
    }
    return out.flip().toString();
  }

  /// The text that stands for `bytes`.
  public static String decode(ByteString bytes) {
    return decode(bytes.toByteArray());
  }

  /// The bytes that `text` stands for.
  public static byte[] encode(String text) {
    int escape = nextEscape(text, 0);
    if (escape < 0) {
      return text.getBytes(StandardCharsets.UTF_8);
    }
    ByteArrayOutputStream out = new ByteArrayOutputStream(text.length());
    int from = 0;
    while (escape >= 0) {
      out.writeBytes(text.substring(from, escape).getBytes(StandardCharsets.UTF_8));
      out.write(text.charAt(escape) - ESCAPE_BASE);
      from = escape + 1;
      escape = nextEscape(text, from);
    }
    out.writeBytes(text.substring(from).getBytes(StandardCharsets.UTF_8));
    return out.toByteArray();
  }

  /// The bytes that `text` stands for, as a key or a value.
  public static ByteString bytes(String text) {
    return ByteString.copyFrom(encode(text));
  }

  /// Whether the bytes of `text` are valid UTF-8.
  public static boolean isUtf8(String text) {
    return nextEscape(text, 0) < 0;
  }

  /// Whether the bytes of `text` are ASCII.
  public static boolean isAscii(String text) {
    for (int i = 0; i < text.length(); i++) {
      if (text.charAt(i) >= 0x80) {
        return false;
      }
    }
    return true;
  }

  /// Whether the JVM passes `text` to the operating system as these bytes. That depends on the
  /// charset of the locale in which it was started.
  public static boolean isNative(String text) {
    return isAscii(text)
        || (isUtf8(text) && "UTF-8".equals(System.getProperty("sun.jnu.encoding")));
  }

  /// The file whose name has exactly the bytes of `text`.
  public static Path path(String text) {
    if (isNative(text)) {
      return Path.of(text);
    }
    // Only a URI gives the JDK a name as bytes.
    String directory = text.startsWith("/") ? "/" : Path.of("").toUri().getRawPath();
    String name = HexFormat.of().withPrefix("%").formatHex(encode(text)).replace("%2f", "/");
    return Path.of(URI.create("file://" + (directory + name).replaceAll("/+", "/")));
  }

  private static int nextEscape(String text, int from) {
    for (int i = from; i < text.length(); i++) {
      char c = text.charAt(i);
      if (Character.isHighSurrogate(c)) {
        i++;
      } else if (c >= ESCAPE_BASE && c <= ESCAPE_BASE + 0xff) {
        return i;
      }
    }
    return -1;
  }
}
