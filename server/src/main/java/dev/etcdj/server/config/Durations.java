package dev.etcdj.server.config;

import java.math.BigDecimal;
import java.math.RoundingMode;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// Durations as Go writes them: `1m30s`, `100ms`, `1.5h`, `0`.
public final class Durations {
  private static final Pattern PART =
      Pattern.compile("([0-9]+(?:\\.[0-9]*)?|\\.[0-9]+)(ns|us|µs|μs|ms|s|m|h|d)");
  private static final Map<String, Long> NANOS =
      Map.of(
          "ns", 1L,
          "us", 1_000L,
          "µs", 1_000L, // the micro sign
          "μs", 1_000L, // the Greek letter
          "ms", 1_000_000L,
          "s", 1_000_000_000L,
          "m", 60_000_000_000L,
          "h", 3_600_000_000_000L,
          "d", 86_400_000_000_000L);

  private Durations() {}

  /// The text of a duration that is no positive one, which settings are refused for: `0s`, `-5s`.
  static String notPositive(long nanos) {
    return nanos % 1_000_000_000 == 0 ? nanos / 1_000_000_000 + "s" : nanos + "ns";
  }

  /// Nanoseconds.
  ///
  /// @throws IllegalArgumentException when `text` is none, or beyond 292 years
  public static long parse(String text) {
    if (text.contains("d")) {
      throw new IllegalArgumentException(refusal("invalid", text));
    }
    return parseWithDays(text);
  }

  /// As [#parse], with the unit `d` of 24 hours, which Go lacks: `7d`, `1d12h`.
  public static long parseWithDays(String text) {
    String rest = text.startsWith("-") || text.startsWith("+") ? text.substring(1) : text;
    if (rest.equals("0")) {
      return 0;
    }
    Matcher matcher = PART.matcher(rest);
    BigDecimal nanos = BigDecimal.ZERO;
    int end = 0;
    while (matcher.lookingAt() || matcher.find()) {
      if (matcher.start() != end) {
        break;
      }
      nanos =
          nanos.add(
              new BigDecimal(matcher.group(1))
                  .multiply(BigDecimal.valueOf(NANOS.getOrDefault(matcher.group(2), 0L))));
      end = matcher.end();
      matcher.region(end, rest.length());
    }
    if (end == 0 || end != rest.length()) {
      String reason =
          rest.substring(end).matches("[0-9]+(\\.[0-9]*)?") ? "missing unit in" : "invalid";
      throw new IllegalArgumentException(refusal(reason, text));
    }
    try {
      long value = nanos.setScale(0, RoundingMode.DOWN).longValueExact();
      return text.startsWith("-") ? -value : value;
    } catch (ArithmeticException e) {
      throw new IllegalArgumentException(refusal("invalid", text), e);
    }
  }

  /// Go's text, followed by a good value.
  private static String refusal(String reason, String text) {
    return "time: %s duration \"%s\"; expected a duration such as 30s or 1h30m"
        .formatted(reason, text);
  }
}
