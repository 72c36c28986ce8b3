package dev.etcdj.proto.text;

import java.math.BigInteger;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// Booleans and whole numbers as Go's flags take them: also `0x10`, `0b11`, `010`, `1_000`.
public final class GoNumbers {
  private static final Pattern NUMBER =
      Pattern.compile(
          "([+-]?)(?:0[xX](?<hex>[0-9a-fA-F_]+)|0[bB](?<binary>[01_]+)|0[oO]?(?<octal>[0-7_]+)"
              + "|(?<decimal>0|[1-9][0-9_]*))(?<!_)");
  private static final long UINT32_MAX = 0xffff_ffffL;

  private GoNumbers() {}

  /// @throws IllegalArgumentException `parse error`
  public static boolean parseBool(String text) {
    return switch (text) {
      case "1", "t", "T", "true", "TRUE", "True" -> true;
      case "0", "f", "F", "false", "FALSE", "False" -> false;
      default -> throw new IllegalArgumentException("parse error");
    };
  }

  public static boolean isNumber(String text) {
    return NUMBER.matcher(text).matches() && !text.contains("__");
  }

  /// A number from `min` to `max`; without a sign when `min` is 0.
  ///
  /// @throws IllegalArgumentException `parse error` or `value out of range`
  public static long parse(String text, long min, long max) {
    if (min == 0 && (text.startsWith("-") || text.startsWith("+"))) {
      throw new IllegalArgumentException("parse error");
    }
    BigInteger value = parse(text);
    if (value.compareTo(BigInteger.valueOf(min)) < 0
        || value.compareTo(BigInteger.valueOf(max)) > 0) {
      throw new IllegalArgumentException("value out of range");
    }
    return value.longValue();
  }

  /// @throws IllegalArgumentException `parse error`
  public static BigInteger parse(String text) {
    Matcher number = NUMBER.matcher(text);
    if (!number.matches() || text.contains("__")) {
      throw new IllegalArgumentException("parse error");
    }
    BigInteger value =
        group(number, "hex", 16)
            .add(group(number, "binary", 2))
            .add(group(number, "octal", 8))
            .add(group(number, "decimal", 10));
    return number.group(1).equals("-") ? value.negate() : value;
  }

  private static BigInteger group(Matcher number, String name, int radix) {
    String digits = number.group(name);
    return digits == null ? BigInteger.ZERO : new BigInteger(digits.replace("_", ""), radix);
  }

  /// The one flag that is read by other means than the rest, and refused in other words.
  public static long parseUint32(String text) {
    if (!text.matches("[0-9]+")) {
      throw new IllegalArgumentException(
          "strconv.ParseUint: parsing \"%s\": invalid syntax".formatted(text));
    }
    BigInteger value = new BigInteger(text);
    if (value.compareTo(BigInteger.valueOf(UINT32_MAX)) > 0) {
      throw new IllegalArgumentException(
          "strconv.ParseUint: parsing \"%s\": value out of range".formatted(text));
    }
    return value.longValue();
  }
}
