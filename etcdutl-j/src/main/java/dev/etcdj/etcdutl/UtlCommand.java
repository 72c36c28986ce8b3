package dev.etcdj.etcdutl;

import dev.etcdj.etcdctl.console.Failure;

/// A command that does something. A group of commands only prints its usage.
interface UtlCommand {
  /// Runs the command.
  ///
  /// @param root has the global flags and the output
  /// @throws Failure to exit with its status and message
  /// @throws Exception to exit with status 1 and the exception's message
  void run(UtlRoot root) throws Exception;
}
