package dev.etcdj.etcdctl.flags;

import java.util.Collection;
import java.util.List;
import java.util.stream.Stream;

/// The commands of one program, in which to look for what an unknown word stands for.
///
/// @param names the full names, of one or two words
public record CommandSet(String program, Collection<String> names) {
  /// Returns the suggestions for `word` of the first rule that has any. Those of `other` begin with
  /// its name, and this program's own are relative to the group, as in Cobra.
  ///
  /// @param prefix the group and a space, or empty
  List<String> suggest(String prefix, String word, CommandSet other) {
    return Stream.of(
            other.inFull(prefix, other.words(prefix).filter(word::equals)),
            synonyms(prefix, word),
            Stream.concat(inGroups(prefix, word), other.inFull("", other.inGroups(prefix, word))),
            words(prefix).filter(name -> Typos.mayMean(word, name)),
            other.inFull(prefix, other.synonyms(prefix, word)))
        .map(Stream::toList)
        .filter(found -> !found.isEmpty())
        .findFirst()
        .orElse(List.of());
  }

  /// Returns the words that may follow `prefix`.
  private Stream<String> words(String prefix) {
    return names.stream()
        .filter(name -> name.startsWith(prefix) && !name.equals("help"))
        .map(name -> name.substring(prefix.length()).split(" ", 2)[0])
        .distinct();
  }

  private Stream<String> synonyms(String prefix, String word) {
    return Synonyms.ofCommand(word).stream()
        .filter(meaning -> names.contains(prefix + meaning.split(" --", 2)[0]));
  }

  /// Returns the commands whose group the user may have left out.
  private Stream<String> inGroups(String prefix, String word) {
    return names.stream().filter(name -> prefix.isEmpty() && name.endsWith(" " + word));
  }

  private Stream<String> inFull(String prefix, Stream<String> commands) {
    return commands.map(command -> program + " " + prefix + command);
  }
}
