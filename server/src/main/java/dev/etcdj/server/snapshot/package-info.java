/// Snapshots of the whole store: taken between two entries, sent, received, kept and installed.
///
/// Read in this order: [dev.etcdj.server.snapshot.SnapshotTaker] and
/// [dev.etcdj.server.snapshot.SnapshotSource], `StreamedSnapshot` and `Spool` (the way out),
/// [dev.etcdj.server.snapshot.SnapshotStore], [dev.etcdj.server.snapshot.SnapshotInstall] and
/// [dev.etcdj.server.snapshot.StoreInstaller] (the way in). How the bytes travel is the business
/// of `peer`.
@NullMarked
package dev.etcdj.server.snapshot;

import org.jspecify.annotations.NullMarked;
