package dev.etcdj.server.config.flags;

import dev.etcdj.server.config.Durations;
import dev.etcdj.server.config.Feature;
import dev.etcdj.server.config.Urls;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.net.URI;
import java.util.Arrays;
import java.util.EnumMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// A kind of value that flags take.
///
/// @param name as the documentation calls it
/// @param form what a configuration file holds it as
/// @param parser takes it from text; throws [IllegalArgumentException] in Go's words
record ValueType<T>(String name, FileForm form, Function<String, T> parser) {
  private static final Pattern SIZE_TEXT =
      Pattern.compile(
          "(?<number>[0-9]{1,15}(\\.[0-9]{1,6}(?= ?[kmgt]))?) ?(b?|(?<prefix>[kmgt])(?<suffix>i?b?))");

  static final ValueType<String> TEXT = new ValueType<>("text", FileForm.TEXT, text -> text);
  static final ValueType<Boolean> BOOL = new ValueType<>("bool", FileForm.BOOL, ValueType::bool);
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
  static final ValueType<Long> SIZE = new ValueType<>("size", FileForm.TEXT, ValueType::size);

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

  private static boolean bool(String text) {
    return switch (text) {
      case "1", "t", "T", "true", "TRUE", "True" -> true;
      case "0", "f", "F", "false", "FALSE", "False" -> false;
      default -> throw new IllegalArgumentException("parse error");
    };
  }

  /// `kB`, `MB`, `GB` and `TB` are powers of 1000. `Mi` and `MiB` are powers of 1024, and so is a
  /// bare `M`, as in the JVM's options.
  private static long size(String text) {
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

  private static long durationWithDays(String text) {
    try {
      return Durations.parseWithDays(text);
    } catch (IllegalArgumentException e) {
      throw new IllegalArgumentException("expected a duration such as 250ms, 1h30m or 7d", e);
    }
  }

  private static long duration(String text) {
    try {
      return Durations.parse(text);
    } catch (IllegalArgumentException e) {
      throw new IllegalArgumentException("parse error", e);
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
            bool(value));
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
