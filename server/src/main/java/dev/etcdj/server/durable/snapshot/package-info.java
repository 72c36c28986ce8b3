/// Snapshots of the whole store: taken between two entries, sent, received, kept and installed.
///
/// Read in this order: [dev.etcdj.server.durable.snapshot.SnapshotTaker] and
/// [dev.etcdj.server.durable.snapshot.SnapshotSource], `StreamedSnapshot` and `Spool` (the way
/// out), [dev.etcdj.server.durable.snapshot.SnapshotStore],
/// [dev.etcdj.server.durable.snapshot.SnapshotInstall] and
/// [dev.etcdj.server.durable.snapshot.StoreInstaller] (the way in). How the bytes travel is the
/// business of `peer`.
@NullMarked
package dev.etcdj.server.durable.snapshot;

import org.jspecify.annotations.NullMarked;
