package dev.etcdj.etcdutl;

import dev.etcdj.server.config.Durations;
import picocli.CommandLine.ITypeConverter;

/// Converts the values of flags. A bad value throws [IllegalArgumentException] with Go's message.
final class UtlValues {
  /// Go reads `0x10` as hexadecimal and `010` as octal, and so does [Long#decode].
  private static final String DIGITS = "(0[xX]\\p{XDigit}+|0[0-7]*|[1-9][0-9]*)";

  private UtlValues() {}

  static boolean bool(String value) {
    if (!value.matches("1|t|T|TRUE|true|True|0|f|F|FALSE|false|False")) {
      throw invalid("ParseBool", value, "invalid syntax");
    }
    return value.matches("1|[tT].*");
  }

  static final class Signed implements ITypeConverter<Long> {
    @Override
    public Long convert(String value) {
      return number("ParseInt", value, "[+-]?" + DIGITS);
    }
  }

  /// Refuses 2^63 and more, because a revision is signed.
  static final class Unsigned implements ITypeConverter<Long> {
    @Override
    public Long convert(String value) {
      return number("ParseUint", value, DIGITS);
    }
  }

  static final class Nanos implements ITypeConverter<Long> {
    @Override
    public Long convert(String value) {
      return Durations.parse(value);
    }
  }

  private static long number(String function, String value, String syntax) {
    if (!value.matches(syntax)) {
      throw invalid(function, value, "invalid syntax");
    }
    try {
      return Long.decode(value);
    } catch (NumberFormatException e) {
      throw invalid(function, value, "value out of range");
    }
  }

  private static IllegalArgumentException invalid(String function, String value, String reason) {
    return new IllegalArgumentException(
        "strconv.%s: parsing \"%s\": %s".formatted(function, value, reason));
  }
}
