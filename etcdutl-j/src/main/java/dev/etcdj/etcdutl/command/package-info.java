/// What all commands of `etcdutl-j` have in common. Each package below holds commands.
///
/// Read in this order: [OfflineCommand], [CommandContext]. [NewMemberFlags] and [ExpireLeasesFlag]
/// are flags of several commands. A command runs on the caller's thread.
@NullMarked
package dev.etcdj.etcdutl.command;

import org.jspecify.annotations.NullMarked;
