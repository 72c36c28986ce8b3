package dev.etcdj.etcdctl.flags;

import dev.etcdj.etcdctl.console.Failure;
import dev.etcdj.proto.text.DurationParser;
import java.time.DateTimeException;
import java.time.Instant;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeFormatterBuilder;
import java.time.format.DateTimeParseException;
import java.time.format.ResolverStyle;
import java.time.temporal.ChronoField;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/// Reads the value of a flag such as `--time` or `--at`, in both tools: what `date` prints in
/// English, a duration before now, or a time of day as `doctor` prints it. A date without a clear
/// zone is refused, because a wrong guess restores another state.
public final class TimeFlag {
  private static final String EXAMPLES =
      "must be a time such as 15:04 or 2026-01-02T15:04:05Z, the output of `date`, or a duration"
          + " before now such as 10m";

  private static final Pattern AGO = Pattern.compile("(?i)-?((?:[\\d.]+ ?[a-zµ]+ ?)+?)(?:ago)?");

  /// The spaces of a duration, and the rest of a unit that is spelled out.
  private static final Pattern UNIT_WORDS =
      Pattern.compile(" |(?<=[dhms])(ay|our|inute|in|econd|ec)s?");

  private static final Pattern TIME_OF_DAY =
      Pattern.compile("((?:[01]?\\d|2[0-3])(?::[0-5]\\d){1,2}) ?(Z|UTC|[+-]\\d\\d(?::?\\d\\d)?)?");
  private static final Pattern EPOCH = Pattern.compile("@?(\\d{9,11})(?:\\.(\\d{1,9}))?");

  /// The zone follows the time of day, and in `date`'s own format the year follows the zone.
  private static final Pattern ZONED =
      Pattern.compile(
          "(.*\\d:\\d\\d(?:\\.\\d+)?(?: [AP]M)?+) ?([A-Z]{1,5}|[+-]\\d\\d(?::?\\d\\d)?)( \\d{4})?");

  /// The abbreviations that mean the same everywhere, in hours ahead of UTC.
  private static final Map<String, Integer> ZONES =
      Map.ofEntries(
          Map.entry("Z", 0),
          Map.entry("UTC", 0),
          Map.entry("GMT", 0),
          Map.entry("WET", 0),
          Map.entry("WEST", 1),
          Map.entry("CET", 1),
          Map.entry("CEST", 2),
          Map.entry("EET", 2),
          Map.entry("EEST", 3),
          Map.entry("JST", 9),
          Map.entry("KST", 9),
          Map.entry("AEST", 10),
          Map.entry("AEDT", 11),
          Map.entry("EDT", -4),
          Map.entry("EST", -5),
          Map.entry("MDT", -6),
          Map.entry("MST", -7),
          Map.entry("PDT", -7),
          Map.entry("PST", -8));

  /// What is left without the zone. `*` stands for a fraction of a second.
  private static final List<DateTimeFormatter> FORMATS =
      Stream.of(
              "uuuu-MM-dd['T'][ ]HH:mm[:ss]*",
              "EEE MMM d HH:mm:ss* uuuu",
              "EEE MMM d hh:mm:ss* a uuuu",
              "EEE d MMM HH:mm:ss* uuuu",
              "EEE[,] d MMM uuuu HH:mm:ss*",
              "EEE d MMM uuuu hh:mm:ss* a")
          .map(TimeFlag::format)
          .toList();

  private TimeFlag() {}

  private static DateTimeFormatter format(String pattern) {
    int star = pattern.indexOf('*');
    return new DateTimeFormatterBuilder()
        .parseCaseInsensitive()
        .appendPattern(pattern.substring(0, star))
        .appendFraction(ChronoField.NANO_OF_SECOND, 0, 9, true)
        .appendPattern(pattern.substring(star + 1))
        .toFormatter(Locale.US)
        .withResolverStyle(ResolverStyle.STRICT);
  }

  /// Whether the value's meaning depends on when it is read.
  public static boolean isRelative(String value) {
    return AGO.matcher(tidy(value)).matches() || TIME_OF_DAY.matcher(tidy(value)).matches();
  }

  /// @param flag its name for the errors, such as `--time`
  /// @param here the machine's zone, which decides what its own abbreviations mean
  /// @throws Failure if the value is no time, or an unclear one
  public static Instant parse(String flag, String value, Instant now, ZoneId here) {
    try {
      return parse(tidy(value), now, here);
    } catch (IllegalArgumentException e) {
      throw new Failure(Failure.BAD_ARGS, flag + " " + e.getMessage());
    }
  }

  private static Instant parse(String text, Instant now, ZoneId here) {
    Matcher clock = TIME_OF_DAY.matcher(text);
    if (clock.matches()) {
      ZoneId zone =
          clock.group(2) == null
              ? here
              : offset(clock.group(2), LocalDateTime.ofInstant(now, here), here);
      return latest(
          LocalTime.parse(clock.group(1), DateTimeFormatter.ofPattern("H:mm[:ss]", Locale.US)),
          now,
          zone);
    }
    Matcher ago = AGO.matcher(text);
    if (ago.matches()) {
      return now.minusNanos(nanos(ago.group(1).toLowerCase(Locale.ROOT)));
    }
    Matcher epoch = EPOCH.matcher(text);
    if (epoch.matches()) {
      String fraction = epoch.group(2) == null ? "" : epoch.group(2);
      return Instant.ofEpochSecond(
          Long.parseLong(epoch.group(1)),
          Long.parseLong(fraction + "0".repeat(9 - fraction.length())));
    }
    // `date -Ins` writes a decimal comma.
    text = text.replaceFirst("(:\\d\\d),(\\d)", "$1.$2").toUpperCase(Locale.ROOT);
    Matcher zoned = ZONED.matcher(text);
    if (!zoned.matches()) {
      var _ = local(text);
      throw new IllegalArgumentException("has no zone: add Z for UTC, or an offset such as +02:00");
    }
    LocalDateTime time = local(zoned.group(1) + (zoned.group(3) == null ? "" : zoned.group(3)));
    return time.toInstant(offset(zoned.group(2), time, here));
  }

  /// Returns when a clock in `zone` last showed `time`.
  private static Instant latest(LocalTime time, Instant now, ZoneId zone) {
    LocalDateTime today = LocalDateTime.ofInstant(now, zone).with(time);
    LocalDateTime last = today.atZone(zone).toInstant().isAfter(now) ? today.minusDays(1) : today;
    if (zone.getRules().getValidOffsets(last).size() != 1) {
      throw new IllegalArgumentException(
          "lies in a change of daylight saving time: add an offset such as +02:00");
    }
    return last.atZone(zone).toInstant();
  }

  private static String tidy(String value) {
    return value.strip().replaceAll("\\s+", " ");
  }

  private static long nanos(String duration) {
    try {
      return DurationParser.parseWithDays(UNIT_WORDS.matcher(duration).replaceAll(""));
    } catch (IllegalArgumentException _) {
      throw new IllegalArgumentException(EXAMPLES);
    }
  }

  private static LocalDateTime local(String text) {
    for (DateTimeFormatter format : FORMATS) {
      try {
        return LocalDateTime.parse(text, format);
      } catch (DateTimeParseException _) {
        // The next one may fit.
      }
    }
    throw new IllegalArgumentException(EXAMPLES);
  }

  private static ZoneOffset offset(String zone, LocalDateTime time, ZoneId here) {
    if (!Character.isLetter(zone.charAt(0))) {
      try {
        return ZoneOffset.of(zone);
      } catch (DateTimeException _) {
        throw new IllegalArgumentException(EXAMPLES);
      }
    }
    DateTimeFormatter abbreviation = DateTimeFormatter.ofPattern("z", Locale.US);
    for (ZoneOffset offset : here.getRules().getValidOffsets(time)) {
      if (abbreviation.format(time.toInstant(offset).atZone(here)).equals(zone)) {
        return offset;
      }
    }
    Integer hours = ZONES.get(zone);
    if (hours == null) {
      throw new IllegalArgumentException(
          "has the zone %s, which is unknown or has several meanings: give an offset such as +02:00"
              .formatted(zone));
    }
    return ZoneOffset.ofHours(hours);
  }
}
