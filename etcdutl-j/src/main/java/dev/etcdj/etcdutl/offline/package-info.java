/// What can be done with the files of a member that does not run: look into a backup, and make a
/// member's data of one. Backups are etcd's bbolt files, whoever wrote them.
///
/// Read in this order: [BackupFile] (the file and its digest), [BackupStatus], [HistoryHash],
/// [Restore]; [OfflineDefragmentation] works on a member's own store.
///
/// Everything runs on the caller's thread and blocks.
@NullMarked
package dev.etcdj.etcdutl.offline;

import org.jspecify.annotations.NullMarked;
