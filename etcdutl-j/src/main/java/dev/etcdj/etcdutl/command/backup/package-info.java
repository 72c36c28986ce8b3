/// The commands that list, verify and restore a continuous backup.
///
/// Read in this order: [BackupLocation], [BackupReadCommands], [BackupRestoreCommand].
/// [RestoreOutput] and [ProgressLines] print.
@NullMarked
package dev.etcdj.etcdutl.command.backup;

import org.jspecify.annotations.NullMarked;
