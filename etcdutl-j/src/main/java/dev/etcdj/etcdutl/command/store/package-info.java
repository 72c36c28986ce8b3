/// The commands that work on a snapshot file or on the store of a stopped member.
///
/// Read in this order: [StoreCommands] and [StorePrinter], [SnapshotRestoreCommand],
/// [OfflineDuCommand]. All but the last are etcdutl's, and print exactly what it prints.
@NullMarked
package dev.etcdj.etcdutl.command.store;

import org.jspecify.annotations.NullMarked;
