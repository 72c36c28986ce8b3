package dev.etcdj.etcdctl.text;

import dev.etcdj.proto.text.DurationParser;
import java.math.BigDecimal;
import java.time.Duration;

/// Lengths of time in Go's notation, such as `1m30s` and `4.79ms`.
public final class GoDuration {
  private GoDuration() {}

  /// Reads one.
  ///
  /// @throws IllegalArgumentException with Go's words
  public static Duration parse(String text) {
    return Duration.ofNanos(DurationParser.parse(text));
  }

  /// Prints one; non-negative only.
  public static String format(Duration duration) {
    long nanos = duration.toNanos();
    if (nanos == 0) {
      return "0s";
    }
    if (nanos < 1_000) {
      return nanos + "ns";
    }
    if (nanos < 1_000_000) {
      return decimal(nanos, 3) + "µs";
    }
    if (nanos < 1_000_000_000) {
      return decimal(nanos, 6) + "ms";
    }
    long minutes = nanos / 60_000_000_000L;
    String seconds = decimal(nanos % 60_000_000_000L, 9) + "s";
    if (minutes == 0) {
      return seconds;
    }
    return (minutes >= 60 ? minutes / 60 + "h" : "") + minutes % 60 + "m" + seconds;
  }

  private static String decimal(long value, int scale) {
    BigDecimal number = BigDecimal.valueOf(value, scale).stripTrailingZeros();
    return number.toPlainString();
  }
}
