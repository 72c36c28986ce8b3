package dev.etcdj.etcdctl.history;

import dev.etcdj.etcdctl.console.Failure;
import dev.etcdj.etcdctl.flags.TimeFlag;
import java.time.Instant;
import java.time.ZonedDateTime;
import java.time.temporal.ChronoUnit;

/// Reads and writes the times of a history.
public final class HistoryTimes {
  private HistoryTimes() {}

  /// Parses the value of `--at`, with the machine's zone from `now`.
  ///
  /// @throws Failure if it is no time, or lies in the future
  public static Instant parse(String text, ZonedDateTime now) {
    Instant time = TimeFlag.parse("--at", text, now.toInstant(), now.getZone());
    if (time.isAfter(now.toInstant()) || time.isBefore(Instant.EPOCH)) {
      throw new Failure(Failure.BAD_ARGS, "--at must lie between 1970 and now");
    }
    return time;
  }

  /// Returns RFC 3339 in UTC, in whole seconds.
  static String format(Instant time) {
    return time.truncatedTo(ChronoUnit.SECONDS).toString();
  }

  /// Returns the arguments of the command that shows a ranking of the time just before `endMillis`.
  public static String topBefore(long endMillis, String ranking) {
    return "top --at "
        + format(Instant.ofEpochMilli(endMillis).minusSeconds(4))
        + " --by "
        + ranking;
  }
}
