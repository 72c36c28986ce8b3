/// The command line of `etcdutl-j`: etcdutl's commands, flags, texts and exit codes over what
/// [dev.etcdj.etcdutl.offline] and [dev.etcdj.etcdutl.undo] do.
///
/// Read in this order: [Etcdutl] (a command line in, an exit status out), [UtlRoot], [UtlCommands]
/// and [UtlRestore] (the commands, as picocli classes), [UtlCommandLine] (etcdutl's grammar and
/// error messages), [UtlUsage] and [UtlPrinter] (the output).
@NullMarked
package dev.etcdj.etcdutl;

import org.jspecify.annotations.NullMarked;
