package dev.etcdj.server.config.flags;

import dev.etcdj.proto.text.NearestName;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// What follows etcd's text in an error about a command line. Each hint is empty, or begins with a
/// semicolon.
final class FlagHints {
  /// More flags than this are no help.
  private static final int MAX_SUGGESTIONS = 4;

  private FlagHints() {}

  /// For a flag that does not exist.
  static String ofFlag(String name) {
    return switch (name) {
      case "port", "host", "bind", "listen", "addr", "bind-addr" ->
          didYouMean(List.of("listen-client-urls"));
      case "endpoints", "endpoint" -> "; did you mean to run etcdctl-j?";
      default -> didYouMean(similar(name));
    };
  }

  /// For an argument that is no flag.
  ///
  /// @param previous the argument before it; empty if there is none
  static String ofArgument(String argument, String previous) {
    if (Flags.named(previous.replaceFirst("^--?", "")).filter(Setting::isSwitch).isPresent()
        && argument.matches("(?i)true|false|[01]")) {
      return "; did you mean %s=%s?".formatted(previous, argument);
    }
    if (argument.equals("help") || names().anyMatch(argument.split("=", 2)[0]::equals)) {
      return "; did you mean --%s?".formatted(argument);
    }
    if (!previous.isEmpty()) {
      return "";
    }
    if (argument.matches(".+\\.(ya?ml|json)")) {
      return "; did you mean --config-file=%s?".formatted(argument);
    }
    return argument.matches("[a-z][a-z-]*")
        ? "; expected only flags: etcd-j alone starts a member, etcdctl-j has the commands for a"
            + " running cluster, and etcdutl-j those for its files"
        : "";
  }

  /// Returns the flags that contain all words of `typed`, or else the nearest one.
  private static List<String> similar(String typed) {
    List<String> words = List.of(typed.split("[-_]"));
    List<String> longer =
        names().filter(name -> List.of(name.split("-")).containsAll(words)).toList();
    if (!longer.isEmpty() && !longer.contains(String.join("-", words))) {
      return longer.size() <= MAX_SUGGESTIONS ? longer : List.of();
    }
    return NearestName.to(typed, names().toList()).stream().toList();
  }

  private static Stream<String> names() {
    return Stream.concat(Flags.listed().stream(), Stream.of(Flags.CONFIG_FILE, Flags.VERSION))
        .map(Setting::name);
  }

  private static String didYouMean(List<String> names) {
    return names.isEmpty()
        ? ""
        : names.stream().collect(Collectors.joining(" or --", "; did you mean --", "?"));
  }
}
