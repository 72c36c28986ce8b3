package dev.etcdj.etcdctl.flags;

import dev.etcdj.etcdctl.console.Failure;
import dev.etcdj.etcdctl.text.GoText;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/// A parsed command line: what was given, flags by name, and the rest in order.
///
/// @param given values of the flags that were given, in their own notation, already checked
/// @param flags every flag that could have been given, by name
/// @param positional all other arguments
/// @param executed what stands behind `--`, for commands that run another program
public record Arguments(
    Map<String, String> given,
    Map<String, Flag> flags,
    List<String> positional,
    List<String> executed) {

  /// Whether the flag was given, whatever its value.
  public boolean has(String name) {
    return given.containsKey(name);
  }

  /// The flag's value, or its fallback.
  public String text(String name) {
    String value = given.get(name);
    if (value != null) {
      return value;
    }
    Flag flag = flags.get(name);
    if (flag == null) {
      throw new IllegalArgumentException("no flag " + name);
    }
    return flag.fallback();
  }

  /// The flag's value as a path.
  public Path path(String name) {
    return Path.of(text(name));
  }

  /// The flag's value as a path, or null if it is empty.
  public @Nullable Path pathOrNull(String name) {
    return text(name).isEmpty() ? null : path(name);
  }

  /// The value of a switch.
  public boolean is(String name) {
    return GoText.parseBool(text(name));
  }

  /// The value of a number.
  public long number(String name) {
    return GoText.parseInt(text(name), 0);
  }

  /// The value of a number that has a minimum. A value beyond `int` is cut to its maximum.
  ///
  /// @throws Failure if the value is below the minimum
  public int atLeast(String name, int minimum) {
    long value = number(name);
    if (value < minimum) {
      throw new Failure(Failure.BAD_ARGS, "--" + name + " must be at least " + minimum);
    }
    return Math.clamp(value, minimum, Integer.MAX_VALUE);
  }

  /// Positional argument `index`.
  public String at(int index) {
    return positional.get(index);
  }

  /// The only positional argument.
  ///
  /// @throws Failure if there is not exactly one
  public String only() {
    if (size() != 1) {
      throw new Failure(Failure.ERROR, "accepts 1 arg(s), received " + size());
    }
    return at(0);
  }

  /// How many positional arguments there are.
  public int size() {
    return positional.size();
  }

  /// The same with these positional arguments and this program to run.
  public Arguments with(List<String> newPositional, List<String> newExecuted) {
    return new Arguments(given, flags, newPositional, newExecuted);
  }

  /// The same with other values of some flags. A flag with an empty value counts as not given.
  public Arguments changed(Map<String, String> changes) {
    Map<String, String> values = new HashMap<>(given);
    changes.forEach(
        (name, value) -> values.compute(name, (_, _) -> value.isEmpty() ? null : value));
    return new Arguments(Map.copyOf(values), flags, positional, executed);
  }

  /// Comma-separated texts.
  public List<String> list(String name) {
    return CommaList.parse(text(name));
  }
}
