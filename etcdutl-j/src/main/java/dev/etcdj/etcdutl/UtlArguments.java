package dev.etcdj.etcdutl;

import dev.etcdj.server.config.Durations;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/// A command line behind the command's name, by the grammar of etcdutl's flags: they may stand
/// anywhere, `--name=value` or `--name value`, the last one wins, `--` ends them.
///
/// @param given values as typed, checked, by the flag's name
/// @param flags all that could have been given
record UtlArguments(Map<String, String> given, List<UtlFlag> flags, List<String> words) {

  /// @throws UtlFailure when a flag is unknown, or its value is missing or none
  static UtlArguments parse(List<String> line, List<UtlFlag> flags) throws UtlFailure {
    Map<String, String> given = new HashMap<>();
    List<String> words = new ArrayList<>();
    for (int at = 0; at < line.size(); at++) {
      String part = line.get(at);
      if (part.equals("--")) {
        words.addAll(line.subList(at + 1, line.size()));
        break;
      }
      if (!isFlag(part)) {
        words.add(part);
        continue;
      }
      UtlFlag flag = find(part, flags);
      if (flag == null) {
        throw UtlFailure.misread(
            part.startsWith("--")
                ? "unknown flag: " + part.split("=", 2)[0]
                : "unknown shorthand flag: '%s' in %s".formatted(part.charAt(1), part));
      }
      String value = attached(part);
      if (value == null && flag.kind() == UtlFlag.Kind.SWITCH) {
        value = "true";
      } else if (value == null) {
        if (++at == line.size()) {
          throw UtlFailure.misread(
              "flag needs an argument: "
                  + (part.startsWith("--") ? part : "'%s' in %s".formatted(flag.letter(), part)));
        }
        value = line.get(at);
      }
      flag.check(value);
      given.put(flag.name(), value);
    }
    return new UtlArguments(Map.copyOf(given), flags, List.copyOf(words));
  }

  static boolean isFlag(String part) {
    return part.startsWith("-") && part.length() > 1;
  }

  /// The flag that `part` names, or null.
  static @Nullable UtlFlag find(String part, List<UtlFlag> flags) {
    for (UtlFlag flag : flags) {
      if (part.startsWith("--")
          ? part.substring(2).split("=", 2)[0].equals(flag.name())
          : part.charAt(1) == flag.letter()) {
        return flag;
      }
    }
    return null;
  }

  /// The value in the same word as the flag, or null.
  static @Nullable String attached(String part) {
    int equals = part.indexOf('=');
    if (part.startsWith("--")) {
      return equals < 0 ? null : part.substring(equals + 1);
    }
    return part.length() == 2 ? null : part.substring(equals == 2 ? 3 : 2);
  }

  boolean has(String name) {
    return given.containsKey(name);
  }

  String text(String name) {
    String value = given.get(name);
    return value != null ? value : flag(name).fallback();
  }

  boolean is(String name) {
    return text(name).matches("1|[tT].*");
  }

  long number(String name) {
    return Long.parseLong(text(name));
  }

  long nanos(String name) {
    return Durations.parse(text(name));
  }

  private UtlFlag flag(String name) {
    return flags.stream().filter(flag -> flag.name().equals(name)).findFirst().orElseThrow();
  }
}
