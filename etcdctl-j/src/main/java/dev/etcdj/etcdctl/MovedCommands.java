package dev.etcdj.etcdctl;

import static dev.etcdj.etcdctl.CommandTree.TABLE;

import dev.etcdj.etcdctl.console.Failure;
import dev.etcdj.etcdctl.flags.CommandSet;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;

/// Refuses the offline commands of etcdctl 3.5 and older, and names their successors.
final class MovedCommands {
  private static final Set<String> IN_ETCDUTL =
      Set.of(
          "snapshot restore",
          "snapshot status",
          "migrate",
          "backup list",
          "backup restore",
          "backup verify");

  private MovedCommands() {}

  /// `EtcdutlHintsTest` keeps this list complete.
  static CommandSet offlineTool() {
    List<String> names = new ArrayList<>(new TreeSet<>(IN_ETCDUTL));
    names.addAll(List.of("hashkv", "recover-quorum", "refetch", "set-aside", "undo", "unfence"));
    return new CommandSet(etcdutl(), names);
  }

  /// @param words the command as far as it is known, and the word after a group
  /// @param rest the other arguments
  /// @throws Failure if they call such a command
  static void refuse(String words, List<String> rest) {
    if (IN_ETCDUTL.contains(words)) {
      throw moved(words, etcdutl() + " " + words);
    } else if (words.equals("defrag") && namesDataDir(rest)) {
      throw moved("defrag --data-dir", etcdutl() + " defrag --data-dir");
    } else if (words.equals("backup") && namesDataDir(rest)) {
      throw moved("backup --data-dir", TABLE.program() + " snapshot save");
    }
  }

  private static boolean namesDataDir(List<String> args) {
    return args.stream().anyMatch(arg -> arg.split("=", 2)[0].equals("--data-dir"));
  }

  private static String etcdutl() {
    return TABLE.program().equals("etcdctl") ? "etcdutl" : "etcdutl-j";
  }

  private static Failure moved(String old, String successor) {
    return new Failure(
        Failure.ERROR, "%s has no \"%s\": use \"%s\"".formatted(TABLE.program(), old, successor));
  }
}
