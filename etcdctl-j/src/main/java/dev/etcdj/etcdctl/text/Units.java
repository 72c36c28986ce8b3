package dev.etcdj.etcdctl.text;

import java.math.BigDecimal;
import java.math.MathContext;
import java.time.Duration;
import java.util.Locale;

/// Formats times and counts for people.
public final class Units {
  private Units() {}

  /// A time with two significant digits, such as `1.2ms`; from a minute on, in whole seconds.
  public static String seconds(double seconds) {
    if (seconds >= 60) {
      return GoDuration.format(Duration.ofSeconds(Math.round(seconds)));
    }
    BigDecimal nanos = BigDecimal.valueOf(seconds * 1e9).round(new MathContext(2));
    return GoDuration.format(Duration.ofNanos(nanos.longValue()));
  }

  /// A number of events a second: one decimal below ten, none from there on.
  public static String rate(double perSecond) {
    return String.format(Locale.ROOT, perSecond < 10 ? "%.1f" : "%.0f", perSecond);
  }

  /// A number with commas between the thousands.
  public static String count(long number) {
    return String.format(Locale.ROOT, "%,d", number);
  }

  /// The share of `part` in `whole`, rounded down, such as `42%`.
  public static String percent(double part, double whole) {
    return (whole <= 0 ? 0 : (long) (100 * part / whole)) + "%";
  }
}
