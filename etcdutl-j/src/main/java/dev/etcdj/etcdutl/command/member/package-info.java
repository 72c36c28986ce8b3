/// The commands that repair a member, or check its settings before it starts.
///
/// [RepairCommands] and [SwapCheckCommand] do not depend on each other.
@NullMarked
package dev.etcdj.etcdutl.command.member;

import org.jspecify.annotations.NullMarked;
