package dev.etcdj.etcdctl.text;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;

/// A table as lines of text, with a frame or without.
///
/// @param alignment a letter for each column: `l` for left, `c` for centred, `r` for right
/// @param rows each with one cell for each title
public record Columns(String alignment, List<String> titles, List<List<String>> rows) {
  /// A longer cell shifts the rest of its row instead of widening the column.
  private static final int MAX_WIDTH = 72;

  private static final String GAP = "  ";

  /// Returns the titles and then the rows.
  public List<String> lines() {
    return lines(widths(MAX_WIDTH));
  }

  /// The same with only the first column, and the following ones that fit into `width` characters.
  public List<String> linesWithin(int width) {
    int[] widths = widths(Integer.MAX_VALUE);
    int columns = 1;
    for (int used = widths[0]; columns < widths.length; columns++) {
      used += GAP.length() + widths[columns];
      if (used > width) {
        break;
      }
    }
    return lines(Arrays.copyOf(widths, columns));
  }

  private List<String> lines(int[] widths) {
    List<String> lines = new ArrayList<>();
    for (List<String> row : all()) {
      lines.add(String.join(GAP, padded(row, widths, alignment)).stripTrailing());
    }
    return lines;
  }

  /// Returns a table in the frame of etcd's tools, with centred titles and cells at the right.
  public static List<String> framed(List<String> titles, List<List<String>> rows) {
    Columns table = new Columns("r".repeat(titles.size()), titles, rows);
    int[] widths = table.widths(Integer.MAX_VALUE);
    List<String> dashes = Arrays.stream(widths).mapToObj("─"::repeat).toList();
    List<String> lines = new ArrayList<>();
    lines.add("┌─" + String.join("─┬─", dashes) + "─┐");
    lines.add("│ " + String.join(" │ ", padded(titles, widths, "c".repeat(widths.length))) + " │");
    lines.add("├─" + String.join("─┼─", dashes) + "─┤");
    for (List<String> row : rows) {
      lines.add("│ " + String.join(" │ ", padded(row, widths, table.alignment)) + " │");
    }
    lines.add("└─" + String.join("─┴─", dashes) + "─┘");
    return lines;
  }

  private List<List<String>> all() {
    return Stream.concat(Stream.of(titles), rows.stream()).toList();
  }

  private int[] widths(int maxWidth) {
    int[] widths = new int[titles.size()];
    for (List<String> row : all()) {
      for (int column = 0; column < widths.length; column++) {
        widths[column] = Math.max(widths[column], Math.min(length(row.get(column)), maxWidth));
      }
    }
    return widths;
  }

  private static List<String> padded(List<String> row, int[] widths, String alignment) {
    List<String> cells = new ArrayList<>();
    for (int column = 0; column < widths.length; column++) {
      int free = Math.max(0, widths[column] - length(row.get(column)));
      int left =
          switch (alignment.charAt(column)) {
            case 'l' -> 0;
            case 'c' -> free / 2;
            default -> free;
          };
      cells.add(" ".repeat(left) + row.get(column) + " ".repeat(free - left));
    }
    return cells;
  }

  private static int length(String text) {
    return text.codePointCount(0, text.length());
  }
}
