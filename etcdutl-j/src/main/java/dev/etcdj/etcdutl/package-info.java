/// The command line of `etcdutl-j`: finds the command, prints its help, and gives the exit status.
///
/// Read in this order: [Etcdutl] (a command line in, an exit status out), [OfflineCommands] (the
/// table), [UsageText]. [dev.etcdj.etcdctl.flags] parses the command line. The commands are under
/// [dev.etcdj.etcdutl.command], and `offline` and `undo` do their work.
@NullMarked
package dev.etcdj.etcdutl;

import org.jspecify.annotations.NullMarked;
