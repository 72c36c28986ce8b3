package dev.etcdj.server.fuzz;

import com.google.common.primitives.Bytes;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.regex.Pattern;

/// A parser as the fuzzer sees it. The same input must always take the same path through it, so a
/// target uses no thread, socket or clock.
public interface FuzzTarget {
  /// Divides an input into reads of a socket, records, pages or objects. Unlike a length, it
  /// survives the insertion of bytes.
  Pattern SEPARATOR = Pattern.compile("~~");

  /// Valid inputs, which are the same on every call.
  List<byte[]> seeds() throws Exception;

  /// Parses `input`, and catches the parser's own error. Whatever it throws is a find.
  void parse(byte[] input) throws Exception;

  /// What the parser may allocate for each byte of input, garbage included.
  default long allocationPerByte() {
    return 1 << 10;
  }

  /// Returns at least one piece. The limit bounds the fixed cost of pieces.
  static List<byte[]> split(byte[] input) {
    return Arrays.stream(SEPARATOR.split(new String(input, StandardCharsets.ISO_8859_1), 32))
        .map(FuzzTarget::bytes)
        .toList();
  }

  static byte[] join(List<byte[]> pieces) {
    return pieces.stream()
        .reduce((left, right) -> Bytes.concat(left, bytes(SEPARATOR.pattern()), right))
        .orElseThrow();
  }

  /// Returns one byte for each character.
  static byte[] bytes(String text) {
    return text.getBytes(StandardCharsets.ISO_8859_1);
  }

  /// Returns a file for a parser that cannot read from memory. It is deleted when the JVM exits.
  static Path temporaryFile() throws IOException {
    Path file = Files.createTempFile("fuzz", "");
    file.toFile().deleteOnExit();
    return file;
  }
}
