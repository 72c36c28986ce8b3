package dev.etcdj.etcdutl;

import java.util.List;
import org.jspecify.annotations.Nullable;

/// One command, or a group of them.
///
/// @param name words that call it, such as `snapshot status`; empty: the program itself
/// @param synopsis what follows its name in a usage line
/// @param help one line
/// @param action null for a group, which only explains itself
record UtlCommand(
    String name, String synopsis, String help, List<UtlFlag> flags, @Nullable Action action) {

  /// What a command does.
  @FunctionalInterface
  interface Action {
    /// @throws UtlFailure to end with its code and line
    /// @throws Exception as the parts below tell it; the message is the line
    void run(UtlArguments arguments, UtlPrinter out) throws Exception;
  }

  static UtlCommand group(String name, String help) {
    return new UtlCommand(name, "", help, List.of(), null);
  }

  /// The last of its words.
  String word() {
    return name.substring(name.lastIndexOf(' ') + 1);
  }

  /// The name of the group it stands in.
  String parent() {
    return name.contains(" ") ? name.substring(0, name.lastIndexOf(' ')) : "";
  }
}
