package dev.etcdj.etcdctl.flags;

import java.util.Collection;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/// A flag of a command, or of all of them.
///
/// @param name without the dashes
/// @param letter one-letter form; 0: none
/// @param fallback value when it is not given, in the flag's own notation
/// @param help one line
public record Flag(String name, char letter, Kind kind, String fallback, String help) {
  /// The flag of the commands that look at all members unless they are told otherwise.
  public static final Flag WHOLE_CLUSTER =
      new Flag(
          "cluster",
          (char) 0,
          Kind.BOOL,
          "true",
          "ask all members of the cluster (if false, only those at --endpoints)");

  /// What a flag's value looks like.
  public enum Kind {
    BOOL,
    INT,
    UINT,
    STRING,
    /// Separated by commas. Each repetition of the flag adds to the list.
    STRINGS,
    DURATION,
    REGEXP;

    /// The word that help texts use for it; empty where no value is needed.
    public String word() {
      return this == BOOL ? "" : name().toLowerCase(Locale.ROOT);
    }
  }

  /// A switch that is off unless given.
  public static Flag bool(String name, String help) {
    return new Flag(name, (char) 0, Kind.BOOL, "false", help);
  }

  /// A number, 0 unless given.
  public static Flag number(String name, String help) {
    return new Flag(name, (char) 0, Kind.INT, "0", help);
  }

  /// A number with a default.
  public static Flag number(String name, int fallback, String help) {
    return new Flag(name, (char) 0, Kind.INT, Integer.toString(fallback), help);
  }

  /// A number that is not negative.
  public static Flag unsigned(String name, long fallback, String help) {
    return new Flag(name, (char) 0, Kind.UINT, Long.toString(fallback), help);
  }

  /// The `--help` of the command with this name.
  public static Flag helpFor(String command) {
    return bool("help", "help for " + command.substring(command.lastIndexOf(' ') + 1))
        .withLetter('h');
  }

  /// The flag whose long or one-letter form is `typed`; null if there is none.
  public static @Nullable Flag find(Collection<Flag> flags, String typed) {
    for (Flag flag : flags) {
      if (typed.equals(flag.dashed()) || (flag.letter != 0 && typed.equals("-" + flag.letter))) {
        return flag;
      }
    }
    return null;
  }

  /// A duration.
  public static Flag duration(String name, String fallback, String help) {
    return new Flag(name, (char) 0, Kind.DURATION, fallback, help);
  }

  /// A text.
  public static Flag text(String name, String fallback, String help) {
    return new Flag(name, (char) 0, Kind.STRING, fallback, help);
  }

  /// The same flag with a one-letter form.
  public Flag withLetter(char value) {
    return new Flag(name, value, kind, fallback, help);
  }

  /// As typed: `--name`.
  public String dashed() {
    return "--" + name;
  }
}
