package dev.etcdj.etcdutl.command;

import dev.etcdj.etcdctl.console.Failure;
import dev.etcdj.etcdctl.flags.Arguments;
import dev.etcdj.etcdctl.flags.CommandInfo;
import dev.etcdj.etcdctl.flags.Flag;
import dev.etcdj.etcdctl.text.GoText;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.Stream;

/// A command of etcdutl-j.
///
/// @param check throws a [Failure] for a wrong command line. etcdutl prints the usage after it
public record OfflineCommand(
    String name,
    String synopsis,
    String description,
    List<Flag> flags,
    Consumer<Arguments> check,
    Action action)
    implements CommandInfo {
  /// The work of a command.
  public interface Action {
    /// @throws Failure to exit with its status and message
    /// @throws Exception to exit with status 1 and the exception's message
    void run(Arguments line, CommandContext context) throws Exception;
  }

  public static OfflineCommand of(String name, String synopsis, String description, Action action) {
    return new OfflineCommand(name, synopsis, description, List.of(), _ -> {}, action);
  }

  public OfflineCommand with(Flag... more) {
    return with(List.of(more));
  }

  public OfflineCommand with(List<Flag> more) {
    List<Flag> all = Stream.concat(flags.stream(), more.stream()).toList();
    return new OfflineCommand(name, synopsis, description, all, check, action);
  }

  public OfflineCommand checking(Consumer<Arguments> more) {
    return new OfflineCommand(name, synopsis, description, flags, check.andThen(more), action);
  }

  /// Returns a command that refuses a line without these flags.
  public OfflineCommand requiring(String... names) {
    return checking(
        line -> {
          List<String> missing =
              Stream.of(names).filter(flag -> !line.has(flag)).map(GoText::quote).toList();
          if (!missing.isEmpty()) {
            throw new Failure(
                Failure.ERROR, "required flag(s) " + String.join(", ", missing) + " not set");
          }
        });
  }
}
