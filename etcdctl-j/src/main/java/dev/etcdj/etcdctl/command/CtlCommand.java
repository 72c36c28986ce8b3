package dev.etcdj.etcdctl.command;

import dev.etcdj.etcdctl.flags.Arguments;
import dev.etcdj.etcdctl.flags.CommandInfo;
import dev.etcdj.etcdctl.flags.Flag;
import java.util.List;

/// A command of etcdctl-j. [CommandInfo] describes its texts.
public record CtlCommand(
    String name, String synopsis, String description, List<Flag> flags, Action action)
    implements CommandInfo {

  /// The work of a command.
  public interface Action {
    /// @throws dev.etcdj.etcdctl.console.Failure to exit with another status than 0
    void run(Arguments arguments, Session session);
  }

  /// One without flags of its own.
  public CtlCommand(String name, String synopsis, String description, Action action) {
    this(name, synopsis, description, List.of(), action);
  }
}
