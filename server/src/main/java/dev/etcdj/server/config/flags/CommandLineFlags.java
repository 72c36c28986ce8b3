package dev.etcdj.server.config.flags;

import dev.etcdj.server.config.ConfigException;
import dev.etcdj.server.config.ConfigException.Kind;
import dev.etcdj.server.config.flags.Setting.Given;
import java.util.ArrayList;
import java.util.List;

/// A command line, read by the rules of Go's flag package: one dash or two, `--name value` or
/// `--name=value`, a switch takes its value only behind `=`, what comes first is refused first.
///
/// @param given in the order of the command line, so that the last of two counts
/// @param help whether help was asked for; what stands behind that was not looked at
/// @param rest from the first argument on that is no flag
record CommandLineFlags(List<Given<?>> given, boolean help, List<String> rest) {

  /// @throws ConfigException in the words of Go's flag package
  static CommandLineFlags parse(List<String> arguments) throws ConfigException {
    List<Given<?>> given = new ArrayList<>();
    int at = 0;
    while (at < arguments.size()) {
      String argument = arguments.get(at);
      if (argument.length() < 2 || argument.charAt(0) != '-') {
        break;
      }
      at++;
      if (argument.equals("--")) {
        break;
      }
      String[] sides = argument.substring(argument.startsWith("--") ? 2 : 1).split("=", 2);
      String name = sides[0];
      if (name.isEmpty() || name.startsWith("-")) {
        throw new ConfigException(Kind.GRAMMAR, "bad flag syntax: " + argument);
      }
      if (name.equals("help") || name.equals("h")) {
        return new CommandLineFlags(given, true, List.of());
      }
      Setting<?> flag =
          Flags.named(name)
              .orElseThrow(
                  () ->
                      new ConfigException(
                          Kind.GRAMMAR,
                          "flag provided but not defined: -" + name + FlagHints.ofFlag(name)));
      String value;
      if (sides.length == 2) {
        value = sides[1];
      } else if (flag.isSwitch()) {
        value = "true";
      } else if (Flags.isIgnored(flag)
          && (at == arguments.size() || arguments.get(at).startsWith("-"))) {
        value = "";
      } else if (at < arguments.size()) {
        value = arguments.get(at++);
      } else {
        throw new ConfigException(Kind.GRAMMAR, "flag needs an argument: -" + name);
      }
      given.add(given(flag, name, value));
    }
    return new CommandLineFlags(given, false, arguments.subList(at, arguments.size()));
  }

  private static Given<?> given(Setting<?> flag, String name, String value) throws ConfigException {
    try {
      return flag.given(value);
    } catch (IllegalArgumentException e) {
      String form =
          flag.isSwitch()
              ? "invalid boolean value \"%s\" for -%s: %s"
              : "invalid value \"%s\" for flag -%s: %s";
      throw new ConfigException(Kind.GRAMMAR, form.formatted(value, name, e.getMessage()));
    }
  }
}
