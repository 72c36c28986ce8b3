package dev.etcdj.etcdctl.text;

import java.util.ArrayList;
import java.util.List;

/// A table without a frame.
///
/// @param alignment a letter for each column: `l` for left, `r` for right
/// @param rows each with one cell for each title
public record Columns(String alignment, List<String> titles, List<List<String>> rows) {
  /// A longer cell shifts the rest of its row instead of widening the column.
  private static final int MAX_WIDTH = 72;

  /// Returns the titles and then the rows.
  public List<String> lines() {
    List<List<String>> all = new ArrayList<>(List.of(titles));
    all.addAll(rows);
    int[] widths = new int[titles.size()];
    for (List<String> row : all) {
      for (int column = 0; column < widths.length; column++) {
        widths[column] = Math.max(widths[column], Math.min(length(row.get(column)), MAX_WIDTH));
      }
    }
    return all.stream().map(row -> line(row, widths)).toList();
  }

  private String line(List<String> row, int[] widths) {
    List<String> cells = new ArrayList<>();
    for (int column = 0; column < widths.length; column++) {
      String cell = row.get(column);
      String padding = " ".repeat(Math.max(0, widths[column] - length(cell)));
      cells.add(alignment.charAt(column) == 'l' ? cell + padding : padding + cell);
    }
    return String.join("  ", cells).stripTrailing();
  }

  private static int length(String text) {
    return text.codePointCount(0, text.length());
  }
}
