package dev.etcdj.etcdctl.flags;

import dev.etcdj.etcdctl.text.GoText;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Supplier;

/// Finds the command in a command line. Its words are the first arguments that are neither flags
/// nor the values of flags, and may be cut to what still tells them apart.
///
/// @param names the full names of the commands and groups, of one or two words
/// @param whole the names that cannot be cut
/// @param flags the flags of all commands
/// @param ownFlags returns the further flags of the command or group with a name
/// @param otherProgram the commands of etcdutl-j for etcdctl-j, and the reverse
public record CommandWords(
    Collection<String> names,
    Set<String> whole,
    List<Flag> flags,
    Function<String, List<Flag>> ownFlags,
    Supplier<CommandSet> otherProgram) {

  /// One way to read a command line.
  ///
  /// @param guessed whether the argument after an unknown flag was taken for its value
  private record Reading(String name, List<String> rest, boolean guessed) {}

  /// Removes the words from `args`, and returns the full name of the command or group. It is empty
  /// if there is no word, or the first is unknown.
  ///
  /// A command's own flags may stand before its words. If no command has the flags that stand
  /// there, each is assumed to take a value, as in Cobra.
  public String take(List<String> args) {
    Reading reading = read(args, List.of());
    if (reading.guessed) {
      for (String name : names) {
        Reading other = read(args, ownFlags.apply(name));
        if (!other.guessed && other.name.equals(name)) {
          reading = other;
          break;
        }
      }
    }
    args.clear();
    args.addAll(reading.rest);
    return reading.name;
  }

  private Reading read(List<String> args, List<Flag> assumed) {
    List<Flag> known = new ArrayList<>(flags);
    known.addAll(assumed);
    List<String> rest = new ArrayList<>(args);
    List<String> unknown = new ArrayList<>();
    String found = "";
    while (isGroup(found)) {
      known.addAll(ownFlags.apply(found));
      int at = nextWord(rest, known, unknown);
      String longer = at < 0 ? "" : complete(prefix(found), rest.get(at));
      if (longer.isEmpty()) {
        break;
      }
      rest.remove(at);
      found = longer;
    }
    return new Reading(found, rest, !unknown.isEmpty());
  }

  private static String prefix(String group) {
    return group.isEmpty() ? "" : group + " ";
  }

  private boolean isGroup(String words) {
    String prefix = prefix(words);
    return names.stream().anyMatch(name -> name.startsWith(prefix));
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
  public int nextWord(String group, List<String> args) {
    List<Flag> known = new ArrayList<>(flags);
    known.addAll(ownFlags.apply(group));
    return nextWord(args, known, new ArrayList<>());
  }

  private static int nextWord(List<String> args, List<Flag> known, List<String> unknown) {
    for (int i = 0; i < args.size() && !args.get(i).equals("--"); i++) {
      String arg = args.get(i);
      if (!arg.startsWith("-") && !arg.isEmpty()) {
        return i;
      }
      if ((arg.startsWith("--") || arg.length() == 2) && !arg.contains("=")) {
        Flag flag = Flag.find(known, arg);
        if (flag == null) {
          unknown.add(arg);
        }
        if (flag == null || flag.kind() != Flag.Kind.BOOL) {
          i++;
        }
      }
    }
    return -1;
  }

  /// Parses the arguments of the command or group `name`, from which [#take] has removed the words.
  ///
  /// @throws Failure with pflag's own words
  public Arguments parse(String name, List<String> args) {
    List<Flag> known = new ArrayList<>(ownFlags.apply(name));
    known.addAll(flags);
    return new FlagParser(known).parse(args);
  }

  /// Returns Cobra's error for a `word` that is no command of `group`, with similar commands.
  public String unknown(String program, String group, String word) {
    List<String> similar =
        new CommandSet(program, names).suggest(prefix(group), word, otherProgram.get());
    return "unknown command %s for %s%s"
        .formatted(
            GoText.quote(word),
            GoText.quote((program + " " + group).strip()),
            Typos.suggestion(similar));
  }
}
