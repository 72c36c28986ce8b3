package dev.etcdj.server.config.flags;

import dev.etcdj.proto.text.ByteSizes;
import dev.etcdj.proto.text.DurationParser;
import dev.etcdj.proto.text.GoNumbers;
import dev.etcdj.server.config.Feature;
import dev.etcdj.server.config.Urls;
import java.net.URI;
import java.time.Duration;
import java.util.Arrays;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;

/// A kind of value that flags take.
///
/// @param name as the documentation calls it
/// @param form what a configuration file holds it as
/// @param parser takes it from text; throws [IllegalArgumentException] in Go's words
record ValueType<T>(String name, FileForm form, Function<String, T> parser) {
  static final ValueType<String> TEXT = new ValueType<>("text", FileForm.TEXT, text -> text);
  static final ValueType<Boolean> BOOL =
      new ValueType<>("bool", FileForm.BOOL, GoNumbers::parseBool);
  static final ValueType<Integer> INT =
      new ValueType<>(
          "number",
          FileForm.NUMBER,
          text -> (int) GoNumbers.parse(text, Integer.MIN_VALUE, Integer.MAX_VALUE));
  static final ValueType<Integer> COUNT =
      new ValueType<>(
          "number", FileForm.NUMBER, text -> (int) GoNumbers.parse(text, 0, Integer.MAX_VALUE));
  static final ValueType<Long> LONG =
      new ValueType<>(
          "number", FileForm.NUMBER, text -> GoNumbers.parse(text, Long.MIN_VALUE, Long.MAX_VALUE));
  static final ValueType<Long> LONG_COUNT =
      new ValueType<>("number", FileForm.NUMBER, text -> GoNumbers.parse(text, 0, Long.MAX_VALUE));
  static final ValueType<Long> UINT32 =
      new ValueType<>("number", FileForm.NUMBER, GoNumbers::parseUint32);
  static final ValueType<Long> DURATION =
      new ValueType<>("duration", FileForm.NANOS, ValueType::duration);

  /// A duration of a flag that etcd lacks. It may have days.
  static final ValueType<Long> OWN_DURATION =
      new ValueType<>("duration", FileForm.NANOS, ValueType::durationWithDays);

  /// Bytes, with a unit or without; as `bin/lib/memory.sh` reads them.
  static final ValueType<Long> SIZE = new ValueType<>("size", FileForm.TEXT, ByteSizes::parse);

  static final ValueType<Integer> MILLIS =
      numberOr(
          "duration",
          "whole milliseconds such as 100, 100ms or 1.5s",
          COUNT.parser,
          text -> whole(text, Duration.ofMillis(1)));
  static final ValueType<Integer> SECONDS =
      numberOr(
          "duration",
          "whole seconds such as 300, 300s or 5m",
          COUNT.parser,
          text -> whole(text, Duration.ofSeconds(1)));
  static final ValueType<Integer> YEARS =
      numberOr("duration", "whole years such as 1, 2y or 365d", COUNT.parser, ValueType::years);
  static final ValueType<Long> BYTES =
      numberOr("size", "bytes, or a size such as 8GiB or 500MB", LONG.parser, ByteSizes::parse);
  static final ValueType<Integer> INT_BYTES =
      numberOr(
          "size",
          "bytes, or a size such as 1.5MiB, below 2GiB",
          COUNT.parser,
          text -> Math.toIntExact(ByteSizes.parse(text)));

  /// The value is in bytes, though a bare number counts MiB.
  static final ValueType<Long> MEBIBYTES =
      numberOr(
          "size",
          "MiB, or a size such as 100MiB or 1GB",
          text -> (long) COUNT.parser.apply(text) << 20,
          ByteSizes::parse);

  static final ValueType<List<String>> LIST =
      new ValueType<>("list", FileForm.LIST, ValueType::list);

  /// Names of which `*` stands for all.
  static final ValueType<Set<String>> NAMES =
      new ValueType<>("list", FileForm.TEXT, text -> orAll(list(text)));

  /// URLs of which `*` stands for all.
  static final ValueType<Set<String>> ORIGINS =
      new ValueType<>(
          "URLs",
          FileForm.TEXT,
          text -> text.equals("*") ? Set.of("*") : orAll(Urls.texts(urls(text))));

  static final ValueType<List<URI>> URLS = new ValueType<>("URLs", FileForm.TEXT, ValueType::urls);
  static final ValueType<Map<Feature, Boolean>> FEATURES =
      new ValueType<>("NAME=bool,…", FileForm.TEXT, ValueType::features);

  /// One of a few words.
  static ValueType<String> oneOf(String... words) {
    List<String> known = List.of(words);
    return new ValueType<>(
        String.join("|", known),
        FileForm.TEXT,
        text -> {
          if (!known.contains(text)) {
            throw new IllegalArgumentException("invalid value");
          }
          return text;
        });
  }

  /// Words separated by commas, each one of a few.
  ///
  /// @param unlisted words that are accepted too, but that the documentation does not offer
  static ValueType<String> someOf(List<String> words, String... unlisted) {
    return new ValueType<>(
        String.join("|", words),
        FileForm.TEXT,
        text -> {
          for (String word : text.split(",", -1)) {
            if (!words.contains(word) && !List.of(unlisted).contains(word)) {
              throw new IllegalArgumentException("invalid value \"" + word + "\"");
            }
          }
          return text;
        });
  }

  /// A number in the unit that etcd's flag implies, or else a value that names its unit.
  ///
  /// @param kind what the documentation calls a value with a unit
  /// @param expected describes a good value; it follows etcd's text in an error
  private static <T> ValueType<T> numberOr(
      String kind, String expected, Function<String, T> number, Function<String, T> withUnit) {
    return new ValueType<>(
        "number or " + kind,
        FileForm.NUMBER,
        text -> {
          boolean bare = GoNumbers.isNumber(text);
          try {
            return (bare ? number : withUnit).apply(text);
          } catch (IllegalArgumentException e) {
            throw new IllegalArgumentException(
                (bare ? e.getMessage() : "parse error") + "; expected " + expected, e);
          } catch (ArithmeticException e) {
            throw new IllegalArgumentException("value out of range; expected " + expected, e);
          }
        });
  }

  /// Converts a duration to a count of `unit`. It refuses a fraction instead of rounding it.
  private static int whole(String duration, Duration unit) {
    long nanos = DurationParser.parseWithDays(duration);
    if (nanos < 0 || nanos % unit.toNanos() != 0) {
      throw new ArithmeticException(duration + " is not a multiple of " + unit);
    }
    return Math.toIntExact(nanos / unit.toNanos());
  }

  private static int years(String text) {
    return text.matches("[0-9]+y")
        ? Integer.parseInt(text.substring(0, text.length() - 1))
        : whole(text, Duration.ofDays(365));
  }

  private static long durationWithDays(String text) {
    try {
      return DurationParser.parseWithDays(text);
    } catch (IllegalArgumentException e) {
      throw new IllegalArgumentException("expected a duration such as 250ms, 1h30m or 7d", e);
    }
  }

  private static long duration(String text) {
    try {
      return DurationParser.parse(text);
    } catch (IllegalArgumentException e) {
      throw new IllegalArgumentException("parse error; expected " + FileForm.NANOS.example(), e);
    }
  }

  private static List<String> list(String text) {
    return text.isEmpty() ? List.of() : Arrays.stream(text.split(",", -1)).toList();
  }

  private static List<URI> urls(String text) {
    return text.isEmpty() ? List.of() : Urls.parseList(text);
  }

  private static Set<String> orAll(List<String> names) {
    return names.isEmpty() ? Set.of("*") : Set.copyOf(names);
  }

  private static Map<Feature, Boolean> features(String text) {
    Map<Feature, Boolean> features = new EnumMap<>(Feature.class);
    for (String part : text.split(",")) {
      if (part.isBlank()) {
        continue;
      }
      String[] sides = part.strip().split("=", 2);
      String name = sides[0].strip();
      if (sides.length == 1) {
        throw new IllegalArgumentException("missing bool value for " + name);
      }
      String value = sides[1].strip();
      try {
        features.put(
            Feature.named(name)
                .orElseThrow(
                    () -> new IllegalArgumentException("unrecognized feature gate: " + name)),
            GoNumbers.parseBool(value));
      } catch (IllegalArgumentException e) {
        if (!"parse error".equals(e.getMessage())) {
          throw e;
        }
        throw new IllegalArgumentException(
            "invalid value of %s=%s, err: strconv.ParseBool: parsing \"%s\": invalid syntax"
                .formatted(name, value, value),
            e);
      }
    }
    return features;
  }
}
