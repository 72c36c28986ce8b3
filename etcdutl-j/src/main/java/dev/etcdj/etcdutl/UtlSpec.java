package dev.etcdj.etcdutl;

import dev.etcdj.etcdctl.console.Failure;
import dev.etcdj.etcdctl.flags.Arguments;
import dev.etcdj.etcdctl.flags.Flag;
import dev.etcdj.etcdctl.text.GoText;
import java.util.List;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// How a command is called.
///
/// @param name its words, such as `snapshot restore`; empty for the program
/// @param required the names of the flags that must be given
/// @param factory makes the command, and is null for a group. The usage follows a [Failure] from it
record UtlSpec(
    String name,
    String synopsis,
    String description,
    List<Flag> flags,
    List<String> required,
    @Nullable Function<Arguments, UtlCommand> factory) {
  static UtlSpec of(
      String name, String synopsis, String description, Function<Arguments, UtlCommand> factory) {
    return new UtlSpec(
        name, synopsis, description, List.of(Flag.helpFor(name)), List.of(), factory);
  }

  static UtlSpec group(String name, String description) {
    Flag help = Flag.helpFor(name.isEmpty() ? UtlUsage.program() : name);
    return new UtlSpec(name, "[command]", description, List.of(help), List.of(), null);
  }

  UtlSpec with(Flag... more) {
    return with(List.of(more));
  }

  UtlSpec with(List<Flag> more) {
    List<Flag> all = Stream.concat(flags.stream(), more.stream()).toList();
    return new UtlSpec(name, synopsis, description, all, required, factory);
  }

  UtlSpec requiring(String... names) {
    return new UtlSpec(name, synopsis, description, flags, List.of(names), factory);
  }

  String lastWord() {
    return name.substring(name.lastIndexOf(' ') + 1);
  }

  /// Returns the command that `line` asks for, which may be to print the usage.
  ///
  /// @throws Failure if a flag is missing or the arguments are wrong
  UtlCommand command(Arguments line) {
    if (factory == null || line.is("help")) {
      return root -> root.out.print(UtlUsage.of(this));
    }
    List<String> missing =
        required.stream().filter(flag -> !line.has(flag)).map(GoText::quote).toList();
    if (!missing.isEmpty()) {
      throw new Failure(
          Failure.ERROR, "required flag(s) " + String.join(", ", missing) + " not set");
    }
    return factory.apply(line);
  }
}
