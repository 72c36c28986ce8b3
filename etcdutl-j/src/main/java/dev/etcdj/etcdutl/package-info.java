/// The command line of `etcdutl-j`: etcdutl's commands, flags, texts and exit codes over what
/// [dev.etcdj.etcdutl.offline] does.
///
/// Read in this order: [Etcdutl] (a command line in, an exit code out), [UtlCommand] and [UtlFlag]
/// (what can be asked), [UtlArguments] (how it is read), [UtlCommands] (what each does),
/// [UtlUsage] and [UtlPrinter] (what is printed).
@NullMarked
package dev.etcdj.etcdutl;

import org.jspecify.annotations.NullMarked;
