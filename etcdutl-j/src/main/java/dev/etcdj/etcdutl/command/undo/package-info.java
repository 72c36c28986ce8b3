/// The `undo` command: its flags, the choice of the earlier state, and what it prints.
///
/// Read in this order: [UndoCommand], [UndoKeys] (which keys), [UndoSource] and [UndoVersions]
/// (which state), [UndoConnection], [UndoReport]. [dev.etcdj.etcdutl.undo] plans and writes.
@NullMarked
package dev.etcdj.etcdutl.command.undo;

import org.jspecify.annotations.NullMarked;
