package dev.etcdj.server.config;

import java.util.Locale;

/// Sizes as etcd prints them for people: `512 B`, `2.1 GB`, `86 kB`.
public final class ByteSizes {
  private static final String[] UNITS = {"B", "kB", "MB", "GB", "TB", "PB", "EB"};

  private ByteSizes() {}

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
