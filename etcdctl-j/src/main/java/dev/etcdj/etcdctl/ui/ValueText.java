package dev.etcdj.etcdctl.ui;

import com.google.protobuf.ByteString;
import dev.etcdj.etcdctl.text.RawText;
import dev.etcdj.proto.text.SafeText;
import java.util.HexFormat;

/// A value in the two forms that the page shows. Neither hides anything: in `text`, invalid UTF-8
/// and characters that are invisible or reorder their neighbours are escaped.
///
/// @param bytes the size of the whole value
/// @param shownBytes how much of it `text` and `hex` cover
record ValueText(int bytes, int shownBytes, boolean binary, String text, String hex) {
  /// A longer value is cut.
  static final int MAX_BYTES = 64 * 1024;

  private static final int HEX_LINE_BYTES = 16;

  /// Converts `value`. In a binary value a line ends after each run of readable
  /// characters, so that a comparison by lines finds the changed fields of a protobuf message.
  static ValueText of(ByteString value) {
    ByteString shown = cut(value);
    String raw = RawText.decode(shown);
    boolean binary =
        !RawText.isUtf8(raw) || raw.chars().anyMatch(c -> c < ' ' && "\t\n\r".indexOf(c) < 0);
    StringBuilder text = new StringBuilder();
    int readable = 0;
    for (int c : raw.codePoints().toArray()) {
      String character = Character.toString(c);
      String safe = !binary && (c == '\n' || c == '\t') ? character : SafeText.of(character);
      if (safe.equals(character)) {
        text.append(character);
        readable++;
      } else {
        text.append(binary && readable > 2 ? "\n" : "").append(safe);
        readable = 0;
      }
    }
    return new ValueText(value.size(), shown.size(), binary, text.toString(), hexDump(shown));
  }

  private static String hexDump(ByteString bytes) {
    StringBuilder dump = new StringBuilder();
    for (int offset = 0; offset < bytes.size(); offset += HEX_LINE_BYTES) {
      byte[] line =
          bytes.substring(offset, Math.min(bytes.size(), offset + HEX_LINE_BYTES)).toByteArray();
      dump.append(HexFormat.of().toHexDigits((short) offset)).append("  ");
      dump.append(HexFormat.ofDelimiter(" ").formatHex(line));
      dump.repeat(' ', 2 + 3 * (HEX_LINE_BYTES - line.length));
      for (byte b : line) {
        dump.append(b >= ' ' && b <= '~' ? (char) b : '.');
      }
      dump.append('\n');
    }
    return dump.toString();
  }

  /// Cuts between two characters, so that a cut text is still valid UTF-8.
  private static ByteString cut(ByteString bytes) {
    if (bytes.size() <= MAX_BYTES) {
      return bytes;
    }
    int end = MAX_BYTES;
    while (end > MAX_BYTES - 3 && (bytes.byteAt(end) & 0xc0) == 0x80) {
      end--;
    }
    return bytes.substring(0, end);
  }
}
