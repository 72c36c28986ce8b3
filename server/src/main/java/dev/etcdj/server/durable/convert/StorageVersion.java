package dev.etcdj.server.durable.convert;

import static java.nio.charset.StandardCharsets.US_ASCII;

import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// The etcd release that a store is written for.
public record StorageVersion(int major, int minor) {
  /// The last release whose membership is in the v2 store. Its stores do not name their version.
  public static final StorageVersion OLDEST = new StorageVersion(3, 5);

  public static final StorageVersion NEWEST = new StorageVersion(3, 7);

  private static final Pattern TEXT = Pattern.compile("(\\d{1,9})\\.(\\d{1,9})(\\..*)?");

  /// @param text such as `3.6` or `3.6.0`
  /// @throws IllegalArgumentException if it is not a version
  static StorageVersion parse(String text) {
    Matcher parts = TEXT.matcher(text);
    if (!parts.matches()) {
      throw new IllegalArgumentException("\"" + text + "\" is not a version");
    }
    return new StorageVersion(Integer.parseInt(parts.group(1)), Integer.parseInt(parts.group(2)));
  }

  boolean isAfter(StorageVersion other) {
    return major != other.major ? major > other.major : minor > other.minor;
  }

  /// The form in etcd's store and messages: `3.6.0`.
  String full() {
    return this + ".0";
  }

  byte[] row() {
    return full().getBytes(US_ASCII);
  }

  /// `3.6`
  @Override
  public String toString() {
    return major + "." + minor;
  }
}
