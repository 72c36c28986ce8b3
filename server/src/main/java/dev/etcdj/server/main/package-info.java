/// Runs a member as a process: it reads the command line, handles signals and sets the exit status.
///
/// Start with [Main]. `Signals` and `InitDaemon` connect the process to its supervisor. Settings
/// that affect the whole JVM belong here, because an embedded member must leave them to its host.
///
/// The main thread starts the member and closes it after a failure. After a signal, the signal
/// handler's thread closes it.
@NullMarked
package dev.etcdj.server.main;

import org.jspecify.annotations.NullMarked;
