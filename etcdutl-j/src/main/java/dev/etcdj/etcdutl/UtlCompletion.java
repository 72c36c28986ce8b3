package dev.etcdj.etcdutl;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// Scripts that let a shell complete commands, flags and files. They carry all words themselves, so
/// that a press of the tab key starts no JVM.
final class UtlCompletion {
  /// The names by which the program may be called.
  private static final List<String> PROGRAMS = List.of("etcdutl", "etcdutl-j");

  /// What may come next, with one line about it.
  private record Choice(String word, String help) {}

  private final List<UtlCommand> commands;
  private final List<UtlFlag> global;

  /// @param commands the program itself and all its commands
  /// @param global flags that each of them has
  UtlCompletion(List<UtlCommand> commands, List<UtlFlag> global) {
    // A longer name first, as its beginning may be another one.
    this.commands =
        commands.stream().sorted(Comparator.comparing(UtlCommand::name).reversed()).toList();
    this.global = global;
  }

  /// @param shell as typed
  /// @throws UtlFailure when there is no script for it
  String script(String shell) throws UtlFailure {
    return switch (shell) {
      case "bash" -> bash();
      case "zsh" -> "autoload -U +X bashcompinit && bashcompinit\n" + bash();
      case "fish" -> fish();
      case "powershell" -> powerShell();
      default ->
          throw UtlFailure.misread(
              "invalid argument \"%s\" for \"etcdutl completion\"".formatted(shell));
    };
  }

  private String bash() {
    String cases =
        commands.stream()
            .map(
                command ->
                    "    \"%s\"*) words=\"%s\" flags=\"%s\" ;;\n"
                        .formatted(command.name(), joined(words(command)), joined(flags(command))))
            .collect(Collectors.joining());
    return """
        _etcdutl_j() {
          local typed="${COMP_WORDS[*]:1:COMP_CWORD-1}" word="${COMP_WORDS[COMP_CWORD]}" words flags
          case "$typed" in
        %s  esac
          case "$word" in -*) words=$flags ;; esac
          COMPREPLY=($(compgen -W "$words" -- "$word"))
          [ ${#COMPREPLY[@]} -gt 0 ] || COMPREPLY=($(compgen -f -- "$word"))
        }
        complete -o filenames -F _etcdutl_j %s
        """
        .formatted(cases, String.join(" ", PROGRAMS));
  }

  private String fish() {
    StringBuilder script = new StringBuilder("complete -c etcdutl-j -w etcdutl\n");
    for (UtlCommand command : commands) {
      String typed = typed(command);
      for (Choice choice : words(command)) {
        // Only one of them is wanted, and no file in its place.
        script.append(
            "complete -c etcdutl -n '%s; and not __fish_seen_subcommand_from %s' -f -a %s -d %s\n"
                .formatted(typed, joined(words(command)), choice.word(), fishText(choice.help())));
      }
      for (UtlFlag flag : command.name().isEmpty() ? global : command.flags()) {
        script.append(
            "complete -c etcdutl%s%s -l %s%s -d %s\n"
                .formatted(
                    command.name().isEmpty() ? "" : " -n '" + typed + "'",
                    flag.letter() == 0 ? "" : " -s " + flag.letter(),
                    flag.name(),
                    flag.kind() == UtlFlag.Kind.SWITCH ? "" : " -r",
                    fishText(flag.help())));
      }
    }
    return script.toString();
  }

  /// Fish's condition for the command's words standing in the line.
  private static String typed(UtlCommand command) {
    return command.name().isEmpty()
        ? "true"
        : "__fish_seen_subcommand_from "
            + command.name().replace(" ", "; and __fish_seen_subcommand_from ");
  }

  private static String fishText(String help) {
    return "'" + help.replace("\\", "\\\\").replace("'", "\\'") + "'";
  }

  private String powerShell() {
    String cases =
        commands.stream()
            .map(
                command -> {
                  List<Choice> choices = new ArrayList<>(words(command));
                  choices.addAll(flags(command));
                  return "        '%s*' { [ordered]@{\n%s        }; break }\n"
                      .formatted(command.name(), powerShellTable(choices));
                })
            .collect(Collectors.joining());
    return """
        Register-ArgumentCompleter -Native -CommandName %s -ScriptBlock {
            param($word, $line, $cursor)
            $typed = @($line.CommandElements | Select-Object -Skip 1 |
                Where-Object { $_.Extent.EndOffset -lt $cursor }) -join ' '
            $choices = switch -Wildcard -CaseSensitive ($typed) {
        %s    }
            # Without an answer PowerShell offers files.
            $choices.GetEnumerator() | Where-Object {
                $_.Key.StartsWith($word, [StringComparison]::Ordinal) -and
                ($word -or -not $_.Key.StartsWith('-'))
            } | ForEach-Object {
                [System.Management.Automation.CompletionResult]::new($_.Key, $_.Key, 'ParameterValue', $_.Value)
            }
        }
        """
        .formatted(String.join(", ", PROGRAMS), cases);
  }

  private static String powerShellTable(List<Choice> choices) {
    return choices.stream()
        .map(
            choice ->
                "            '%s' = '%s'\n"
                    .formatted(choice.word(), choice.help().replace("'", "''")))
        .collect(Collectors.joining());
  }

  /// The commands of a group, or the values that the synopsis lists.
  private List<Choice> words(UtlCommand command) {
    if (command.synopsis().startsWith("[")) {
      String values = command.synopsis().substring(1, command.synopsis().indexOf(']'));
      return Stream.of(values.split("\\|")).map(word -> new Choice(word, word)).toList();
    }
    String group = command.name().equals("help") ? "" : command.name();
    return commands.stream()
        .filter(child -> !child.name().isEmpty() && child.parent().equals(group))
        .filter(child -> !child.equals(command))
        .map(child -> new Choice(child.word(), child.help()))
        .sorted(Comparator.comparing(Choice::word))
        .toList();
  }

  private List<Choice> flags(UtlCommand command) {
    List<UtlFlag> flags = new ArrayList<>(command.flags());
    flags.addAll(global);
    return flags.stream().map(flag -> new Choice("--" + flag.name(), flag.help())).toList();
  }

  private static String joined(List<Choice> choices) {
    return choices.stream().map(Choice::word).collect(Collectors.joining(" "));
  }
}
