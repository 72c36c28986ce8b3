package dev.etcdj.proto.text;

import com.google.protobuf.ByteString;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// Parses durations as Go's `time.ParseDuration` does: `1m30s`, `100ms`, `-1.5h`, `0`.
public final class DurationParser {
  /// A whole number, a fraction and a unit. Only one of the first two may be missing.
  private static final Pattern PART = Pattern.compile("(?=\\.?\\d)(\\d*)\\.?(\\d*)([^.\\d]*)");

  private DurationParser() {}

  /// Returns nanoseconds.
  ///
  /// @throws IllegalArgumentException with Go's message, if `text` is no duration or is longer than
  ///     292 years
  public static long parse(String text) {
    return parse(text, false);
  }

  /// As [#parse(String)], with the unit `d` of 24 hours, which Go lacks.
  public static long parseWithDays(String text) {
    return parse(text, true);
  }

  private static long parse(String text, boolean withDays) {
    boolean negative = text.startsWith("-");
    String rest = negative || text.startsWith("+") ? text.substring(1) : text;
    if (rest.equals("0")) {
      return 0;
    }
    Matcher part = PART.matcher(rest);
    long nanos = 0;
    int at = 0;
    try {
      do {
        if (!part.region(at, rest.length()).lookingAt()) {
          throw error("invalid", text);
        }
        long whole = Long.parseLong("0".concat(part.group(1)));
        long unit = unitNanos(part.group(3), withDays);
        if (unit == 0) {
          String name = part.group(3);
          throw error(
              name.isEmpty() ? "missing unit in" : "unknown unit " + quote(name) + " in", text);
        }
        nanos = Math.addExact(nanos, Math.multiplyExact(whole, unit));
        nanos = Math.addExact(nanos, fractionNanos(part.group(2), unit));
        at = part.end();
      } while (at < rest.length());
    } catch (ArithmeticException | NumberFormatException tooLong) {
      throw error("invalid", text);
    }
    return negative ? -nanos : nanos;
  }

  /// Rounds as Go does: it takes the digits that fit a `long`, and scales them in floating point.
  private static long fractionNanos(String digits, long unitNanos) {
    long fraction = 0;
    double scale = 1;
    for (int i = 0; i < digits.length() && fraction < Long.MAX_VALUE / 10; i++) {
      fraction = fraction * 10 + digits.charAt(i) - '0';
      scale *= 10;
    }
    return (long) (fraction * (unitNanos / scale));
  }

  /// Returns 0 for an unknown unit.
  private static long unitNanos(String unit, boolean withDays) {
    return switch (unit) {
      case "ns" -> 1L;
      case "us", "µs", "μs" -> 1_000L; // the micro sign, and the Greek letter
      case "ms" -> 1_000_000L;
      case "s" -> 1_000_000_000L;
      case "m" -> 60_000_000_000L;
      case "h" -> 3_600_000_000_000L;
      case "d" -> withDays ? 86_400_000_000_000L : 0;
      default -> 0;
    };
  }

  private static IllegalArgumentException error(String reason, String text) {
    return new IllegalArgumentException("time: " + reason + " duration " + quote(text));
  }

  private static String quote(String text) {
    return GoQuotes.quote(ByteString.copyFromUtf8(text));
  }
}
