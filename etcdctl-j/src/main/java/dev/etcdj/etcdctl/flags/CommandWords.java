package dev.etcdj.etcdctl.flags;

import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/// Finds the command in a command line. Its words are the first arguments that are neither flags
/// nor the values of flags, and may be cut to what still tells them apart.
///
/// @param names the full names of the commands, of one or two words
/// @param whole the names that cannot be cut
/// @param flags the flags that may stand in front of a word
public record CommandWords(Collection<String> names, Set<String> whole, List<Flag> flags) {
  /// Removes the words from `args`, and returns the full name of the command or group. It is empty
  /// if there is no word, or the first is unknown.
  public String take(List<String> args) {
    String found = "";
    for (int at = nextWord(args); at >= 0; at = nextWord(args)) {
      String longer = complete(found.isEmpty() ? "" : found + " ", args.get(at));
      if (longer.isEmpty()) {
        break;
      }
      args.remove(at);
      found = longer;
    }
    return found;
  }

  /// The full name that `word` behind `parent` is the beginning of; empty when none or several are.
  private String complete(String parent, String word) {
    Set<String> found = new HashSet<>();
    for (String name : names) {
      String own = parent.isEmpty() ? name.split(" ", 2)[0] : name;
      if (own.equals(parent + word)) {
        return own;
      }
      if (own.startsWith(parent + word) && !whole.contains(own)) {
        found.add(own);
      }
    }
    return found.size() == 1 ? found.iterator().next() : "";
  }

  /// Where the next argument stands that is no flag and no flag's value; -1: nowhere.
  public int nextWord(List<String> args) {
    for (int i = 0; i < args.size(); i++) {
      String arg = args.get(i);
      if (arg.equals("--")) {
        return -1;
      }
      if (!arg.startsWith("-") || arg.length() == 1) {
        return i;
      }
      Flag flag = Flag.find(flags, arg);
      if (flag != null && flag.kind() != Flag.Kind.BOOL) {
        i++;
      }
    }
    return -1;
  }
}
