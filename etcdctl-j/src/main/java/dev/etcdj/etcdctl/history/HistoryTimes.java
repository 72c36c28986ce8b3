package dev.etcdj.etcdctl.history;

import dev.etcdj.etcdctl.console.Failure;
import dev.etcdj.etcdctl.text.GoDuration;
import dev.etcdj.etcdctl.text.GoText;
import java.time.DateTimeException;
import java.time.Instant;
import java.time.LocalTime;
import java.time.OffsetDateTime;
import java.time.ZonedDateTime;
import java.time.format.DateTimeFormatter;
import java.time.temporal.ChronoUnit;

/// Reads and writes the times of a history.
public final class HistoryTimes {
  private HistoryTimes() {}

  /// Parses the value of `--at`: an age such as `10m`, the latest occurrence of a time of day in
  /// the zone of `now`, or a time in RFC 3339.
  ///
  /// @throws Failure if it is none of these, or lies in the future
  public static Instant parse(String text, ZonedDateTime now) {
    Instant time;
    try {
      if (text.contains("T")) {
        time = OffsetDateTime.parse(text).toInstant();
      } else if (text.contains(":")) {
        ZonedDateTime today =
            now.with(LocalTime.parse(text, DateTimeFormatter.ofPattern("H:mm[:ss]")));
        time = (today.isAfter(now) ? today.minusDays(1) : today).toInstant();
      } else {
        time = now.toInstant().minus(GoDuration.parse(text.replaceFirst(" ago$", "")).abs());
      }
    } catch (DateTimeException | IllegalArgumentException e) {
      throw new Failure(
          Failure.BAD_ARGS,
          "--at must be like 10m, 14:05 or 2026-01-31T14:05:00Z, not " + GoText.quote(text));
    }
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
