package dev.etcdj.etcdctl.flags;

import dev.etcdj.proto.host.ProgramName;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SequencedMap;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// The commands of one program, with the lists and scripts that are made from them.
///
/// @param tool the name of etcd's program, such as `etcdctl`
/// @param groups the summary of each group of commands, such as `lease`
/// @param commands by full name. A command is made only when it is needed, which shortens the start
public record CommandTable<C extends CommandInfo>(
    String tool,
    List<Flag> globalFlags,
    Map<String, String> groups,
    SequencedMap<String, Supplier<C>> commands) {
  /// Cobra gives the names in a list of commands at least this width.
  private static final int MIN_WIDTH = 11;

  /// Returns the name by which the program was called.
  public String program() {
    return ProgramName.or(tool);
  }

  /// Returns what the user types to call a command or group.
  public String path(String words) {
    return (program() + " " + words).strip();
  }

  /// Returns the full names of all commands.
  public List<String> names() {
    return List.copyOf(commands.keySet());
  }

  /// Returns null if no command has this full name.
  public @Nullable C command(String name) {
    Supplier<C> factory = commands.get(name);
    return factory == null ? null : factory.get();
  }

  /// Returns the flags of a command without the global ones, and none for a group.
  public List<Flag> ownFlags(String name) {
    C command = command(name);
    return command == null ? List.of() : command.flags();
  }

  private String summary(String name) {
    C command = command(name);
    return command == null
        ? groups.getOrDefault(name, "")
        : command.description().lines().findFirst().orElse("");
  }

  /// Returns the words that may follow `group`, each with its summary.
  ///
  /// @param group empty for the program itself
  public SequencedMap<String, String> children(String group) {
    String prefix = group.isEmpty() ? "" : group + " ";
    SequencedMap<String, String> children = new LinkedHashMap<>();
    for (String name : commands.keySet()) {
      if (name.startsWith(prefix)) {
        String word = name.substring(prefix.length()).split(" ", 2)[0];
        children.put(word, summary(prefix + word));
      }
    }
    return children;
  }

  /// Returns a line of a help text for each word and its summary.
  public static String list(Map<String, String> summaries) {
    int width = summaries.keySet().stream().mapToInt(String::length).reduce(MIN_WIDTH, Math::max);
    StringBuilder lines = new StringBuilder();
    summaries.forEach(
        (word, text) -> lines.append(("  %-" + width + "s %s\n").formatted(word, text)));
    return lines.toString();
  }

  /// Returns the script that lets `shell` complete commands and flags. It completes the fixed
  /// arguments of `completion` and `help` as if they were subcommands.
  ///
  /// @throws Failure if there is no script for `shell`
  public String completion(String shell) {
    Map<String, String> parents = new HashMap<>(groups);
    List<CompletionScripts.Entry> entries = new ArrayList<>();
    for (Supplier<C> factory : commands.values()) {
      C command = factory.get();
      String name = command.name();
      List<String> words =
          switch (name) {
            case "completion" -> CompletionScripts.SHELLS;
            case "help" ->
                children("").keySet().stream().filter(word -> !word.equals(name)).toList();
            default -> List.of();
          };
      if (words.isEmpty()) {
        boolean takesFile = command.synopsis().startsWith("<filename>");
        entries.add(new CompletionScripts.Entry(name, summary(name), command.flags(), takesFile));
      }
      for (String word : words) {
        parents.put(name, summary(name));
        entries.add(new CompletionScripts.Entry(name + " " + word, word, List.of(), false));
      }
    }
    List<Flag> flags = new ArrayList<>(globalFlags);
    flags.add(Flag.helpFor(tool));
    return new CompletionScripts(tool, flags, parents, entries).of(shell);
  }
}
