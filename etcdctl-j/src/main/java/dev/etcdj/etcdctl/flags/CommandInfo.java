package dev.etcdj.etcdctl.flags;

import java.util.List;

/// What the help and the completion scripts say about a command of etcdctl-j or etcdutl-j.
public interface CommandInfo {
  /// Words that call it, such as `lease grant`.
  String name();

  /// Its arguments in a usage line, such as `[options] <key> [range_end]`; may be empty.
  String synopsis();

  /// What it does: the first line stands in lists of commands.
  String description();

  /// Flags of its own.
  List<Flag> flags();
}
