/// Takes, stores and installs snapshots of the whole store.
///
/// To follow a snapshot that is sent, read [SnapshotTaker], `SnapshotSource`, `StreamedSnapshot`
/// (bbolt) or `PackedSnapshot` (between members of etcd-j), and `Spool`. To follow one that is
/// received, read [SnapshotStore], [SnapshotInstall] and [StoreInstaller]. The package
/// `transport.peer` carries the bytes.
///
/// The apply loop takes and installs a snapshot between two entries. Each transfer reads or writes
/// the contents on a thread of its own, and may block on the disk.
@NullMarked
package dev.etcdj.server.durable.snapshot;

import org.jspecify.annotations.NullMarked;
