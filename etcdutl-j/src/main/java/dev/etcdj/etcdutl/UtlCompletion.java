package dev.etcdj.etcdutl;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import picocli.AutoComplete;
import picocli.CommandLine;
import picocli.CommandLine.Model.OptionSpec;

/// Scripts that let a shell complete commands, flags and files. picocli generates the one for bash
/// and zsh. It has none for fish and PowerShell, so these are written here from its model.
final class UtlCompletion {
  /// The names by which the program may be called.
  private static final List<String> PROGRAMS = List.of("etcdutl", "etcdutl-j");

  private UtlCompletion() {}

  /// @throws UtlFailure when there is no script for `shell`
  static String script(CommandLine root, String shell) throws UtlFailure {
    return switch (shell) {
      case "bash", "zsh" -> bash(root);
      case "fish" -> fish(root);
      case "powershell" -> powerShell(root);
      default ->
          throw UtlFailure.misread(
              "invalid argument \"%s\" for \"etcdutl completion\"".formatted(shell));
    };
  }

  private static String bash(CommandLine root) {
    return AutoComplete.bash("etcdutl", root)
        .replace("etcdutl etcdutl.sh etcdutl.bash", String.join(" ", PROGRAMS));
  }

  private static String fish(CommandLine root) {
    StringBuilder script = new StringBuilder("complete -c etcdutl-j -w etcdutl\n");
    for (CommandLine command : UtlCommandLine.all(root).toList()) {
      String typed = "true" + name(command).replace(" ", "; and __fish_seen_subcommand_from ");
      Map<String, String> words = words(command);
      // Only one of the words may follow, and no file in its place.
      words.forEach(
          (word, help) ->
              script.append(
                  "complete -c etcdutl -n '%s; and not __fish_seen_subcommand_from %s' -f -a %s -d %s\n"
                      .formatted(typed, String.join(" ", words.keySet()), word, fishText(help))));
      for (OptionSpec option : command.getCommandSpec().options()) {
        if (!option.inherited()) {
          script.append(
              "complete -c etcdutl -n '%s'%s -l %s%s -d %s\n"
                  .formatted(
                      typed,
                      option.names().length == 1 ? "" : " -s " + option.shortestName().substring(1),
                      option.longestName().substring(2),
                      option.typeInfo().isBoolean() ? "" : " -r",
                      fishText(UtlUsage.description(option))));
        }
      }
    }
    return script.toString();
  }

  private static String fishText(String help) {
    return "'" + help.replace("\\", "\\\\").replace("'", "\\'") + "'";
  }

  private static String powerShell(CommandLine root) {
    StringBuilder cases = new StringBuilder();
    // The first pattern that matches wins, so a command stands before its group.
    for (CommandLine command : UtlCommandLine.all(root).toList().reversed()) {
      Map<String, String> choices = words(command);
      for (OptionSpec option : command.getCommandSpec().options()) {
        choices.put(option.longestName(), UtlUsage.description(option));
      }
      cases.append("        '%s*' { [ordered]@{\n".formatted(name(command).strip()));
      choices.forEach(
          (word, help) ->
              cases.append("            '%s' = '%s'\n".formatted(word, help.replace("'", "''"))));
      cases.append("        }; break }\n");
    }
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

  /// The words that call `command`, each after a space; empty for the root.
  private static String name(CommandLine command) {
    return command.getCommandSpec().qualifiedName().substring("etcdutl".length());
  }

  /// The subcommands or fixed arguments that may follow `command`, with their descriptions.
  private static Map<String, String> words(CommandLine command) {
    Map<String, String> words = new LinkedHashMap<>();
    command.getSubcommands().forEach((name, child) -> words.put(name, UtlUsage.description(child)));
    command.getCommandSpec().positionalParameters().stream()
        .map(parameter -> parameter.completionCandidates())
        .filter(Objects::nonNull)
        .forEach(candidates -> candidates.forEach(word -> words.put(word, word)));
    return words;
  }
}
