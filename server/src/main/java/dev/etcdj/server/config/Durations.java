package dev.etcdj.server.config;

import dev.etcdj.proto.text.DurationParser;

/// Durations as Go writes them: `1m30s`, `100ms`, `1.5h`, `0`.
public final class Durations {
  private Durations() {}

  /// The text of a duration that is no positive one, which settings are refused for: `0s`, `-5s`.
  static String notPositive(long nanos) {
    return nanos % 1_000_000_000 == 0 ? nanos / 1_000_000_000 + "s" : nanos + "ns";
  }

  /// Nanoseconds.
  ///
  /// @throws IllegalArgumentException when `text` is none, or beyond 292 years
  public static long parse(String text) {
    try {
      return DurationParser.parse(text);
    } catch (IllegalArgumentException e) {
      throw new IllegalArgumentException(
          e.getMessage() + "; expected a duration such as 30s or 1h30m");
    }
  }
}
