package dev.etcdj.server.config;

import java.math.BigDecimal;
import java.math.BigInteger;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// Reads sizes, and prints them as etcd does for people: `512 B`, `2.1 GB`, `86 kB`.
public final class ByteSizes {
  private static final String[] UNITS = {"B", "kB", "MB", "GB", "TB", "PB", "EB"};

  private static final Pattern SIZE_TEXT =
      Pattern.compile(
          "(?<number>[0-9]{1,15}(\\.[0-9]{1,6}(?= ?[kmgt]))?) ?(b?|(?<prefix>[kmgt])(?<suffix>i?b?))");

  private ByteSizes() {}

  /// Returns the bytes of a size, with a unit or without.
  ///
  /// `kB`, `MB`, `GB` and `TB` are powers of 1000. `Mi` and `MiB` are powers of 1024, and so is a
  /// bare `M`, as in the JVM's options.
  ///
  /// @throws IllegalArgumentException if `text` is no size
  public static long parse(String text) {
    Matcher parts = SIZE_TEXT.matcher(text.toLowerCase(Locale.ROOT));
    if (parts.matches()) {
      String prefix = parts.group("prefix");
      BigDecimal unit =
          BigDecimal.valueOf("b".equals(parts.group("suffix")) ? 1000 : 1024)
              .pow(prefix == null ? 0 : "kmgt".indexOf(prefix) + 1);
      BigInteger bytes = new BigDecimal(parts.group("number")).multiply(unit).toBigInteger();
      if (bytes.bitLength() < Long.SIZE) {
        return bytes.longValue();
      }
    }
    throw new IllegalArgumentException("expected a size such as 512MiB, 1.5GiB or 2GB");
  }

  /// Uses decimal units, with one decimal place below ten.
  public static String format(long bytes) {
    double value = bytes;
    int unit = 0;
    while (value >= 1000) {
      value /= 1000;
      unit++;
    }
    double tenths = Math.floor(value * 10 + 0.5) / 10;
    String form = unit > 0 && tenths < 10 ? "%.1f %s" : "%.0f %s";
    return String.format(Locale.ROOT, form, tenths, UNITS[unit]);
  }
}
