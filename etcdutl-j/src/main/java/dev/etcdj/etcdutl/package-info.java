/// The command line of `etcdutl-j`: etcdutl's commands, flags, texts and exit codes over what
/// [dev.etcdj.etcdutl.offline] and [dev.etcdj.etcdutl.undo] do.
///
/// Read in this order: [Etcdutl] (a command line in, an exit status out), [UtlCommandTree],
/// [UtlCommands] and [UtlRestore] (the commands, each with its [UtlSpec]), [UtlUsage] and
/// [UtlPrinter] (the output). [dev.etcdj.etcdctl.flags] parses the command line.
@NullMarked
package dev.etcdj.etcdutl;

import org.jspecify.annotations.NullMarked;
