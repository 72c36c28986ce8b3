package dev.etcdj.etcdutl;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.MissingParameterException;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.ParameterException;

/// Sets picocli to etcdutl's grammar and error messages: flags may stand anywhere, the last value
/// wins, `--` ends the flags, and nothing is expanded.
final class UtlCommandLine {
  private UtlCommandLine() {}

  /// The parser for `root`, an object with picocli's annotations, and for the commands below it.
  static CommandLine of(Object root) {
    return new CommandLine(root)
        .registerConverter(boolean.class, UtlValues::bool)
        .setExpandAtFiles(false)
        .setInterpolateVariables(false)
        .setOverwrittenOptionsAllowed(true)
        .setAllowOptionsAsOptionParameters(true)
        .setAllowSubcommandsAsOptionParameters(true)
        .setUnmatchedArgumentsAllowed(true)
        .setTrimQuotes(false);
  }

  /// `command` and all commands below it, each before its subcommands.
  static Stream<CommandLine> all(CommandLine command) {
    return Stream.concat(
        Stream.of(command),
        command.getSubcommands().values().stream().flatMap(UtlCommandLine::all));
  }

  /// Finds the command that `arguments` call, and removes its name from them. picocli would refuse
  /// a command's flag in front of that name, as in `--data-dir d defrag`.
  static CommandLine takeCommand(CommandLine root, List<String> arguments) {
    CommandLine found = root;
    int at = 0;
    while (at < arguments.size() && !arguments.get(at).equals("--")) {
      String argument = arguments.get(at);
      if (argument.startsWith("-") && argument.length() > 1) {
        at += takesValue(root, argument) ? 2 : 1;
        continue;
      }
      CommandLine child = subcommand(found, argument);
      if (child == null) {
        break;
      }
      arguments.remove(at);
      found = child;
    }
    return found;
  }

  private static boolean takesValue(CommandLine root, String flag) {
    return all(root)
        .map(command -> command.getCommandSpec().optionsMap().get(flag))
        .anyMatch(option -> option != null && !option.typeInfo().isBoolean());
  }

  /// A name may be shortened as long as it matches one command.
  private static @Nullable CommandLine subcommand(CommandLine parent, String word) {
    List<CommandLine> matches = new ArrayList<>(parent.getSubcommands().values());
    matches.removeIf(child -> !child.getCommandName().startsWith(word));
    return matches.size() == 1 ? matches.getFirst() : parent.getSubcommands().get(word);
  }

  /// Sets the fields of `command` and the global flags.
  ///
  /// @throws UtlFailure with etcdutl's message when the arguments are wrong
  static void parse(CommandLine command, List<String> arguments) throws UtlFailure {
    List<String> line = new ArrayList<>(arguments);
    CommandLine root = command;
    for (; root.getParent() != null; root = root.getParent()) {
      line.addFirst(root.getCommandName());
    }
    String problem = null;
    try {
      root.parseArgs(line.toArray(String[]::new));
    } catch (MissingParameterException e) {
      problem = missing(e, arguments);
    } catch (ParameterException e) {
      problem = invalid(e);
    }
    refuseUnmatched(command, arguments);
    if (problem != null) {
      throw UtlFailure.misread(problem);
    }
  }

  /// Refuses unknown flags in front of `--`. picocli takes `-1` for an argument, so the arguments
  /// are checked too. Only the root refuses a word that is no flag.
  private static void refuseUnmatched(CommandLine command, List<String> arguments)
      throws UtlFailure {
    List<String> others = new ArrayList<>(command.getUnmatchedArguments());
    command
        .getCommandSpec()
        .positionalParameters()
        .forEach(words -> others.addAll(words.originalStringValues()));
    int end = arguments.indexOf("--");
    others.removeIf(argument -> end >= 0 && arguments.lastIndexOf(argument) > end);
    for (String argument : others) {
      if (argument.startsWith("--")) {
        throw UtlFailure.misread("unknown flag: " + argument.split("=", 2)[0]);
      }
      if (argument.startsWith("-") && argument.length() > 1) {
        throw UtlFailure.misread(
            "unknown shorthand flag: '%s' in %s".formatted(argument.charAt(1), argument));
      }
      if (command.getParent() == null) {
        String unknown = "unknown command \"%s\" for \"etcdutl\"".formatted(argument);
        throw new UtlFailure(
            UtlFailure.ERROR, unknown + "\nRun 'etcdutl --help' for usage.\nError: " + unknown);
      }
    }
  }

  private static String missing(MissingParameterException e, List<String> arguments) {
    List<String> names =
        e.getMissing().stream().map(option -> ((OptionSpec) option).longestName()).toList();
    if (String.valueOf(e.getMessage()).startsWith("Missing required option")) {
      return names.stream()
          .map(name -> "\"" + name.substring("--".length()) + "\"")
          .collect(Collectors.joining(", ", "required flag(s) ", " not set"));
    }
    return "flag needs an argument: "
        + (arguments.getLast().equals("-w") ? "'w' in -w" : names.getFirst());
  }

  private static String invalid(ParameterException e) {
    if (e.getArgSpec() instanceof OptionSpec option && e.getCause() != null) {
      return "invalid argument \"%s\" for \"%s\" flag: %s"
          .formatted(e.getValue(), String.join(", ", option.names()), e.getCause().getMessage());
    }
    return String.valueOf(e.getMessage());
  }
}
