package dev.etcdj.etcdctl.flags;

import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;

/// The script that completes commands and flags in PowerShell 5.1 and later. It carries a table of
/// all of them, so that a press of the tab key starts no JVM.
///
/// A row of the table has four columns with tabs between them:
///
/// | column | meaning |
/// |---|---|
/// | where | the command behind which the word may stand; `*`: any |
/// | word | the next word of a command's name, or a flag |
/// | kind | `command`, `switch` for a flag alone, `value` for a flag with a value behind it |
/// | help | one line |
final class PowerShellCompletion {
  private PowerShellCompletion() {}

  static String script(CompletionScripts tool) {
    return """
        Register-ArgumentCompleter -Native -CommandName %s -ScriptBlock {
            param($typed, $line, $cursor)
            $table = @'
        %s
        '@
            $rows = foreach ($row in $table -split '\\r?\\n') {
                $where, $word, $kind, $help = $row -split "`t"
                [pscustomobject]@{ Where = $where; Word = $word; Kind = $kind; Help = $help }
            }
            # The words in front of the cursor say which command is meant.
            $command = ''
            $valueOf = ''
            foreach ($element in $line.CommandElements | Select-Object -Skip 1) {
                if ($element.Extent.EndOffset -ge $cursor) { break }
                $text = $element.Extent.Text
                if ($valueOf) { $valueOf = ''; continue }
                $known = $rows | Where-Object { $_.Word -ceq $text -and $_.Where -cin $command, '*' } |
                    Select-Object -First 1
                if (-not $known) { continue }
                if ($known.Kind -eq 'value') { $valueOf = $text }
                if ($known.Kind -eq 'command') { $command = "$command $text".Trim() }
            }
            # Without an answer PowerShell offers files, which suits the values of flags.
            if ($valueOf) { return }
            $rows | Where-Object {
                $_.Where -cin $command, '*' -and
                $_.Word.StartsWith($typed, [StringComparison]::Ordinal) -and
                ($typed -or $_.Kind -eq 'command')
            } | ForEach-Object {
                $type = if ($_.Kind -eq 'command') { 'ParameterValue' } else { 'ParameterName' }
                [System.Management.Automation.CompletionResult]::new($_.Word, $_.Word, $type, $_.Help)
            }
        }
        """
        .formatted(String.join(", ", tool.programs()), String.join("\n", rows(tool)));
  }

  private static List<String> rows(CompletionScripts tool) {
    List<String> rows = new ArrayList<>();
    new TreeMap<>(tool.groups())
        .forEach((group, help) -> rows.add(row("", group, "command", help)));
    for (CompletionScripts.Entry command : tool.commands()) {
      String name = command.name();
      int last = name.lastIndexOf(' ');
      String group = last < 0 ? "" : name.substring(0, last);
      rows.add(row(group, name.substring(last + 1), "command", command.summary()));
      command.flags().forEach(flag -> flag(name, flag, rows));
    }
    tool.globalFlags().forEach(flag -> flag("*", flag, rows));
    return rows;
  }

  private static void flag(String where, Flag flag, List<String> rows) {
    String kind = flag.kind() == Flag.Kind.BOOL ? "switch" : "value";
    rows.add(row(where, flag.dashed(), kind, flag.help()));
    if (flag.letter() != 0) {
      rows.add(row(where, "-" + flag.letter(), kind, flag.help()));
    }
  }

  /// PowerShell refuses a word without help, so that such a word explains itself.
  private static String row(String where, String word, String kind, String help) {
    return String.join("\t", where, word, kind, help.isEmpty() ? word : help);
  }
}
