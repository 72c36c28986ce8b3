package dev.etcdj.etcdctl.flags;

import dev.etcdj.etcdctl.console.Failure;
import dev.etcdj.etcdctl.text.GoText;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;
import picocli.AutoComplete;
import picocli.CommandLine;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.PositionalParamSpec;

/// The scripts that let a shell complete commands and flags. The one for bash and zsh is picocli's.
///
/// @param program the name of etcd's tool, such as `etcdctl`
/// @param groups the summary of each group of commands, by name
public record CompletionScripts(
    String program, List<Flag> globalFlags, Map<String, String> groups, List<Entry> commands) {
  static final List<String> SHELLS = List.of("bash", "zsh", "fish", "powershell");

  /// A command.
  ///
  /// @param name one word, or a group's name and one word
  /// @param takesFile whether its first argument is a file
  public record Entry(String name, String summary, List<Flag> flags, boolean takesFile) {}

  /// @throws Failure if there is no script for `shell`
  public static void requireShell(String program, String shell) {
    if (!SHELLS.contains(shell)) {
      throw new Failure(
          Failure.ERROR,
          "invalid argument %s for \"%s completion\"".formatted(GoText.quote(shell), program));
    }
  }

  /// @throws Failure if there is no script for `shell`
  public String of(String shell) {
    requireShell(program, shell);
    return switch (shell) {
      case "fish" -> String.join("\n", fish()) + "\n";
      case "powershell" -> PowerShellCompletion.script(this);
      default -> bash();
    };
  }

  /// The names by which the program may be called.
  List<String> programs() {
    return List.of(program, program + "-j");
  }

  private String bash() {
    CommandLine root = new CommandLine(FlagParser.spec(globalFlags));
    for (Entry command : commands) {
      String name = command.name();
      String[] words = name.split(" ", 2);
      CommandLine parent = root;
      if (words.length == 2) {
        parent = root.getSubcommands().get(words[0]);
        if (parent == null) {
          parent = new CommandLine(CommandSpec.create());
          root.addSubcommand(words[0], parent);
        }
      }
      List<Flag> flags = new ArrayList<>(command.flags());
      flags.addAll(globalFlags);
      CommandSpec spec = FlagParser.spec(flags);
      if (command.takesFile()) {
        spec.addPositional(PositionalParamSpec.builder().index("0").type(Path.class).build());
      }
      parent.addSubcommand(words[words.length - 1], spec);
    }
    return AutoComplete.bash(program, root)
        .replace(
            program + " " + program + ".sh " + program + ".bash", String.join(" ", programs()));
  }

  private List<String> fish() {
    List<String> lines = new ArrayList<>();
    lines.add("complete -c " + programs().getLast() + " -w " + program);
    flags(globalFlags, "", lines);
    for (Entry command : commands) {
      String name = command.name();
      String[] words = name.split(" ", 2);
      if (words.length == 1) {
        word("__fish_use_subcommand", name, command.summary(), lines);
        flags(command.flags(), " -n '__fish_seen_subcommand_from " + name + "'", lines);
      } else {
        String seen = "__fish_seen_subcommand_from " + words[0];
        word(
            seen + "; and not __fish_seen_subcommand_from " + wordsOf(words[0]),
            words[1],
            command.summary(),
            lines);
        flags(
            command.flags(),
            " -n '" + seen + "; and __fish_seen_subcommand_from " + words[1] + "'",
            lines);
      }
    }
    new TreeMap<>(groups)
        .forEach((group, text) -> word("__fish_use_subcommand", group, text, lines));
    return lines;
  }

  /// The commands of a group, of which only one is wanted.
  private String wordsOf(String group) {
    return commands.stream()
        .map(Entry::name)
        .filter(name -> name.startsWith(group + " "))
        .map(name -> name.substring(group.length() + 1))
        .collect(Collectors.joining(" "));
  }

  /// A command, in whose place no file can stand.
  private void word(String condition, String word, String text, List<String> lines) {
    lines.add(
        "complete -c "
            + program
            + " -n '"
            + condition
            + "' -f -a "
            + word
            + " -d '"
            + escaped(text)
            + "'");
  }

  private void flags(List<Flag> flags, String condition, List<String> lines) {
    for (Flag flag : flags) {
      lines.add(
          "complete -c "
              + program
              + condition
              + (flag.letter() == 0 ? "" : " -s " + flag.letter())
              + " -l "
              + flag.name()
              + (flag.kind() == Flag.Kind.BOOL ? "" : " -r")
              + " -d '"
              + escaped(flag.help())
              + "'");
    }
  }

  private static String escaped(String text) {
    return text.replace("\\", "\\\\").replace("'", "\\'");
  }
}
