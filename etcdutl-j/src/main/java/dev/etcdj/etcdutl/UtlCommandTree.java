package dev.etcdj.etcdutl;

import dev.etcdj.etcdctl.Etcdctl;
import dev.etcdj.etcdctl.console.Failure;
import dev.etcdj.etcdctl.flags.Arguments;
import dev.etcdj.etcdctl.flags.CommandSet;
import dev.etcdj.etcdctl.flags.CommandWords;
import dev.etcdj.etcdctl.flags.CompletionScripts;
import dev.etcdj.etcdctl.flags.CompletionScripts.Entry;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;

/// All commands, and the two that describe the others: `help` and `completion`.
final class UtlCommandTree {
  static final UtlSpec ROOT = UtlSpec.group("", "").with(UtlRoot.FLAGS);

  private static final List<String> SHELLS = List.of("bash", "zsh", "fish", "powershell");

  /// In the order of the help texts.
  static final List<UtlSpec> ALL =
      List.of(
          UtlSpec.of(
              "completion",
              "[bash|zsh|fish|powershell]",
              "Generate completion script",
              UtlCommandTree::completion),
          UtlCommands.Defrag.SPEC,
          UtlCommands.HashKv.SPEC,
          UtlSpec.of("help", "[command] [flags]", "Help about any command", UtlCommandTree::help),
          UtlCommands.Migrate.SPEC,
          UtlSpec.group("snapshot", "Manages etcd node snapshots"),
          UtlRestore.SPEC,
          UtlCommands.Status.SPEC,
          UtlCommands.PrintVersion.SPEC,
          UtlCommands.Refetch.SPEC,
          UtlRecoverQuorum.SPEC,
          UtlSetAside.SPEC,
          UtlUnfence.SPEC,
          UtlCheck.SPEC,
          UtlDu.SPEC,
          UtlSpec.group("backup", "Lists, verifies and restores a continuous backup"),
          UtlBackup.ListRanges.SPEC,
          UtlBackupRestore.SPEC,
          UtlBackup.Verify.SPEC,
          UtlUndo.SPEC);

  /// A command's own flags may stand in front of its name, as in `--data-dir d defrag`.
  static final CommandWords WORDS =
      new CommandWords(
          ALL.stream().map(UtlSpec::name).toList(),
          Set.of(),
          ROOT.flags(),
          name -> named(name).flags(),
          UtlCommandTree::client);

  private UtlCommandTree() {}

  private static CommandSet client() {
    String program = UtlUsage.program().equals("etcdutl") ? "etcdctl" : "etcdctl-j";
    return new CommandSet(program, Etcdctl.commands());
  }

  /// Finds the command that `arguments` call, and removes its name from them.
  static UtlSpec take(List<String> arguments) {
    return named(WORDS.take(arguments));
  }

  private static UtlSpec named(String name) {
    return ALL.stream().filter(command -> command.name().equals(name)).findAny().orElse(ROOT);
  }

  static Stream<UtlSpec> children(UtlSpec group) {
    return ALL.stream()
        .filter(child -> child.name().equals((group.name() + " " + child.lastWord()).strip()));
  }

  private static UtlCommand help(Arguments line) {
    UtlSpec topic = take(new ArrayList<>(line.positional()));
    if (topic.equals(ROOT) && line.size() > 0) {
      throw new Failure(Failure.ERROR, WORDS.unknown(UtlUsage.program(), "", line.at(0)));
    }
    return root -> root.out.print(UtlUsage.of(topic));
  }

  /// A shell completes a fixed argument as if it were a subcommand.
  private static UtlCommand completion(Arguments line) {
    Map<String, String> groups = new HashMap<>();
    List<Entry> entries = new ArrayList<>();
    for (UtlSpec command : ALL) {
      String name = command.name();
      List<String> words =
          switch (name) {
            case "completion" -> SHELLS;
            case "help" ->
                children(ROOT).map(UtlSpec::name).filter(topic -> !topic.equals(name)).toList();
            default -> List.of();
          };
      words.forEach(word -> entries.add(new Entry(name + " " + word, word, List.of(), false)));
      if (command.factory() == null || !words.isEmpty()) {
        groups.put(name, command.description());
      } else {
        boolean takesFile = command.synopsis().startsWith("<filename>");
        entries.add(new Entry(name, command.description(), command.flags(), takesFile));
      }
    }
    String script =
        new CompletionScripts("etcdutl", UtlRoot.FLAGS, groups, entries).of(line.only());
    return root -> root.out.print(script);
  }
}
