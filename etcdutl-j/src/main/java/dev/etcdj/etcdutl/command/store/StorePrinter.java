package dev.etcdj.etcdutl.command.store;

import dev.etcdj.etcdctl.console.Failure;
import dev.etcdj.etcdutl.offline.BackupStatus;
import dev.etcdj.etcdutl.offline.HistoryHash;
import dev.etcdj.server.config.ByteSizes;
import java.io.PrintStream;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.SequencedMap;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/// Prints what was found out, in one of etcdutl's forms.
final class StorePrinter {
  private final PrintStream out;
  private final String form;

  /// @throws Failure when there is no such form
  StorePrinter(PrintStream out, String form) {
    this.out = out;
    this.form = form;
    if (!List.of("fields", "json", "protobuf", "simple", "table").contains(form)) {
      throw new Failure(Failure.BAD_FEATURE, "unsupported output format");
    }
  }

  private void line(String text) {
    out.print(text + "\n");
  }

  void print(BackupStatus status) {
    String hash = Integer.toUnsignedString(status.hash());
    SequencedMap<String, Object> values = new LinkedHashMap<>();
    if (form.equals("fields")) {
      values.put("Hash", hash);
      values.put("Revision", status.revision());
      values.put("Keys", status.keys());
      values.put("Size", status.bytes());
      values.put("Version", status.version());
    } else if (form.equals("json")) {
      values.put("hash", hash);
      values.put("revision", status.revision());
      values.put("totalKey", status.keys());
      values.put("totalSize", status.bytes());
      values.put("version", "\"" + status.version() + "\"");
    } else {
      values.put("HASH", Integer.toHexString(status.hash()));
      values.put("REVISION", status.revision());
      values.put("TOTAL KEYS", status.keys());
      values.put("TOTAL SIZE", ByteSizes.format(status.bytes()));
      values.put("VERSION", status.version());
    }
    print(values);
  }

  void print(HistoryHash found) {
    SequencedMap<String, Object> values = new LinkedHashMap<>();
    List<String> names =
        switch (form) {
          case "fields" -> List.of("Hash", "Hash revision", "Compact revision");
          case "json" -> List.of("hash", "hashRevision", "compactRevision");
          default -> List.of("HASH", "HASH REVISION", "COMPACT REVISION");
        };
    values.put(names.get(0), Integer.toUnsignedString(found.hash()));
    values.put(names.get(1), found.revision());
    values.put(names.get(2), found.compacted());
    print(values);
  }

  private void print(SequencedMap<String, Object> values) {
    switch (form) {
      case "fields" -> values.forEach((name, value) -> line("\"" + name + "\" : " + value));
      case "json" ->
          line(
              values.entrySet().stream()
                  .map(entry -> "\"" + entry.getKey() + "\":" + entry.getValue())
                  .collect(Collectors.joining(",", "{", "}")));
      case "simple" ->
          line(values.values().stream().map(String::valueOf).collect(Collectors.joining(", ")));
      case "table" -> table(values);
      default -> throw new Failure(Failure.BAD_FEATURE, form + " not supported as output format");
    }
  }

  private void table(SequencedMap<String, Object> values) {
    List<String> titles = List.copyOf(values.sequencedKeySet());
    List<String> cells = values.sequencedValues().stream().map(String::valueOf).toList();
    List<Integer> widths = new ArrayList<>();
    for (int at = 0; at < titles.size(); at++) {
      widths.add(Math.max(titles.get(at).length(), cells.get(at).length()));
    }
    line(rule(widths, "┌─", "─┬─", "─┐"));
    line(
        row(
            titles.size(),
            at -> {
              int free = widths.get(at) - titles.get(at).length();
              return " ".repeat(free / 2) + titles.get(at) + " ".repeat(free - free / 2);
            }));
    line(rule(widths, "├─", "─┼─", "─┤"));
    line(
        row(
            titles.size(),
            at -> " ".repeat(widths.get(at) - cells.get(at).length()) + cells.get(at)));
    line(rule(widths, "└─", "─┴─", "─┘"));
  }

  private static String rule(List<Integer> widths, String left, String middle, String right) {
    return widths.stream().map("─"::repeat).collect(Collectors.joining(middle, left, right));
  }

  private static String row(int columns, IntFunction<String> cell) {
    return IntStream.range(0, columns)
        .mapToObj(cell)
        .collect(Collectors.joining(" │ ", "│ ", " │"));
  }
}
