package dev.etcdj.etcdctl.flags;

import static java.util.Objects.requireNonNull;

import dev.etcdj.etcdctl.console.Failure;
import dev.etcdj.etcdctl.text.GoDuration;
import dev.etcdj.etcdctl.text.GoText;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import picocli.CommandLine;
import picocli.CommandLine.MissingParameterException;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Model.PositionalParamSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.ParseResult;
import picocli.CommandLine.UnmatchedArgumentException;

/// Splits a command line into flags and arguments with picocli, set to the habits of Go's pflag:
/// flags before, between and behind arguments, the last one wins unless it is a list, `--` ends
/// them, nothing is expanded, and a flag takes whatever follows it as its value.
///
/// The model is built by hand, of the flags that the command line may name: a model of all of them
/// would cost more than the request.
public final class FlagParser {
  private final Map<String, Flag> flags = new LinkedHashMap<>();

  /// For a command that takes these flags.
  public FlagParser(List<Flag> accepted) {
    accepted.forEach(flag -> flags.put(flag.name(), flag));
  }

  private CommandLine parser(List<String> args) {
    List<Flag> named = new ArrayList<>(flags.values());
    named.removeIf(flag -> !mayBeNamed(flag, args));
    CommandSpec spec = spec(named);
    spec.addPositional(
        PositionalParamSpec.builder()
            .index("0..*")
            .arity("0..*")
            .type(List.class)
            .auxiliaryTypes(String.class)
            .build());
    return new CommandLine(spec)
        .setExpandAtFiles(false)
        .setInterpolateVariables(false)
        .setOverwrittenOptionsAllowed(true)
        .setAllowOptionsAsOptionParameters(true)
        .setTrimQuotes(false)
        .setToggleBooleanFlags(false);
  }

  private static boolean mayBeNamed(Flag flag, List<String> args) {
    for (String arg : args) {
      if (arg.startsWith("--")
          ? arg.startsWith(flag.name(), 2)
          : arg.startsWith("-") && arg.indexOf(flag.letter()) > 0) {
        return true;
      }
    }
    return false;
  }

  /// What picocli has to know of a command with these flags.
  static CommandSpec spec(List<Flag> accepted) {
    CommandSpec spec = CommandSpec.create();
    accepted.forEach(flag -> spec.addOption(option(flag)));
    return spec;
  }

  private static OptionSpec option(Flag flag) {
    List<String> names = new ArrayList<>();
    names.add(flag.dashed());
    if (flag.letter() != 0) {
      names.add("-" + flag.letter());
    }
    OptionSpec.Builder builder = OptionSpec.builder(names.toArray(String[]::new));
    if (flag.kind() == Flag.Kind.BOOL) {
      return builder.type(Boolean.class).arity("0").build();
    }
    return builder.type(String.class).arity("1").build();
  }

  /// Parses `args`.
  ///
  /// @throws Failure with pflag's own words
  public Arguments parse(List<String> args) {
    Map<String, String> given = new LinkedHashMap<>();
    List<String> plain = takeSwitches(args, given);
    // Loading picocli costs more than the rest of a short command such as `--help`.
    if (plain.stream().noneMatch(arg -> arg.startsWith("-"))) {
      return new Arguments(given, flags, List.copyOf(plain), List.of());
    }
    ParseResult result;
    try {
      result = parser(plain).parseArgs(plain.toArray(String[]::new));
    } catch (UnmatchedArgumentException e) {
      throw unknown(e.getUnmatched().getFirst());
    } catch (MissingParameterException e) {
      throw missing(e, plain.getLast());
    } catch (ParameterException e) {
      throw invalid(e);
    }
    for (OptionSpec option : result.matchedOptions()) {
      String name = option.longestName().substring(2);
      List<String> values =
          option.typeInfo().isBoolean() ? List.of() : option.originalStringValues();
      for (String each : values) {
        check(name, each);
      }
      Object last = option.getValue();
      Flag.Kind kind = requireNonNull(flags.get(name)).kind();
      boolean isList = kind == Flag.Kind.STRINGS;
      String value = isList ? String.join(",", values) : String.valueOf(last);
      given.putIfAbsent(name, value);
    }
    List<String> positional = new ArrayList<>();
    if (result.hasMatchedPositional(0)) {
      positional.addAll(result.matchedPositional(0).originalStringValues());
    }
    refuseFlagsAmong(positional, plain);
    return new Arguments(given, flags, List.copyOf(positional), List.of());
  }

  /// Takes out the switches. picocli has no setting for `--name=value` that does not also let a
  /// bare switch swallow the argument behind it.
  private List<String> takeSwitches(List<String> args, Map<String, String> given) {
    List<String> rest = new ArrayList<>();
    boolean ended = false;
    boolean isValue = false;
    for (String arg : args) {
      int equals = arg.indexOf('=');
      Flag flag =
          ended || isValue
              ? null
              : Flag.find(flags.values(), equals < 0 ? arg : arg.substring(0, equals));
      isValue = flag != null && flag.kind() != Flag.Kind.BOOL && equals < 0;
      ended |= arg.equals("--");
      if (flag == null || flag.kind() != Flag.Kind.BOOL) {
        rest.add(arg);
      } else {
        String value = equals < 0 ? "true" : arg.substring(equals + 1);
        check(flag.name(), value);
        given.put(flag.name(), value);
      }
    }
    return rest;
  }

  /// To picocli `-1` is an argument, to pflag an unknown flag unless it stands behind `--`.
  private void refuseFlagsAmong(List<String> positional, List<String> args) {
    int dashes = args.indexOf("--");
    int behind = dashes < 0 ? 0 : args.size() - dashes - 1;
    for (String arg : positional.subList(0, Math.max(0, positional.size() - behind))) {
      if (arg.startsWith("-") && arg.length() > 1) {
        throw unknown(arg);
      }
    }
  }

  /// Checks a value against its flag's kind, wherever it came from.
  ///
  /// @throws Failure with pflag's own words
  public void check(String name, String value) {
    Flag flag = flags.get(name);
    if (flag == null) {
      return;
    }
    try {
      switch (flag.kind()) {
        case BOOL -> GoText.parseBool(value);
        case INT -> GoText.parseInt(value, 0);
        case UINT -> GoText.parseNonNegative(value);
        case REGEXP -> Pattern.compile(value);
        case DURATION -> GoDuration.parse(value);
        case STRINGS -> CommaList.parse(value);
        case STRING -> {}
      }
    } catch (IllegalArgumentException e) {
      throw badValue(flag, value, e);
    }
  }

  private static Failure badValue(Flag flag, String value, Exception cause) {
    String shown = flag.letter() != 0 ? "-" + flag.letter() + ", " + flag.dashed() : flag.dashed();
    return new Failure(
        Failure.ERROR,
        "invalid argument "
            + GoText.quote(value)
            + " for "
            + GoText.quote(shown)
            + " flag: "
            + cause.getMessage());
  }

  private Failure unknown(String argument) {
    if (argument.startsWith("---") || argument.startsWith("--=")) {
      return new Failure(Failure.ERROR, "bad flag syntax: " + argument);
    }
    if (argument.startsWith("--")) {
      int equals = argument.indexOf('=');
      String name = equals < 0 ? argument : argument.substring(0, equals);
      List<String> similar =
          flags.values().stream()
              .filter(own -> mayMean(name.substring(2), own.name()))
              .map(Flag::dashed)
              .toList();
      return new Failure(Failure.ERROR, "unknown flag: " + name + Typos.suggestion(similar));
    }
    return new Failure(
        Failure.ERROR, "unknown shorthand flag: '" + argument.substring(1, 2) + "' in " + argument);
  }

  private boolean mayMean(String typed, String name) {
    String synonym = Synonyms.ofFlag(typed);
    return flags.containsKey(synonym) ? name.equals(synonym) : Typos.mayMean(typed, name);
  }

  private static Failure missing(MissingParameterException e, String last) {
    String name =
        e.getMissing().getFirst() instanceof OptionSpec option ? option.longestName() : "";
    String letter =
        last.startsWith("-") && !last.startsWith("--") ? last.substring(last.length() - 1) : "";
    return new Failure(
        Failure.ERROR,
        "flag needs an argument: " + (letter.isEmpty() ? name : "'" + letter + "' in -" + letter));
  }

  private Failure invalid(ParameterException e) {
    if (e.getArgSpec() instanceof OptionSpec option) {
      Flag flag = flags.get(option.longestName().substring(2));
      String value = e.getValue();
      if (flag != null && value != null) {
        check(flag.name(), value);
      }
    }
    return new Failure(Failure.ERROR, String.valueOf(e.getMessage()));
  }
}
