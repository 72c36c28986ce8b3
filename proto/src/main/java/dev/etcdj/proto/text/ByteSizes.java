package dev.etcdj.proto.text;

import java.math.BigDecimal;
import java.math.BigInteger;
import java.math.RoundingMode;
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

  /// A size in decimal units: one decimal below ten, none from there on.
  public static String format(long size) {
    if (size < 10) {
      return size + " B";
    }
    int unit = 0;
    BigDecimal value = BigDecimal.valueOf(size);
    BigDecimal thousand = BigDecimal.valueOf(1000);
    while (value.compareTo(thousand) >= 0) {
      value = value.divide(thousand);
      unit++;
    }
    BigDecimal tenths = value.setScale(1, RoundingMode.HALF_UP);
    int decimals = tenths.compareTo(BigDecimal.TEN) < 0 ? 1 : 0;
    return tenths.setScale(decimals, RoundingMode.HALF_EVEN).toPlainString() + " " + UNITS[unit];
  }
}
