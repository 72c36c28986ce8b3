/// Converts a member's data directory from etcd's form to etcd-j's and back (ADR 28).
///
/// Both programs read the same WAL, so only the store `member/snap/db` differs: bbolt or LMDB.
///
/// Read in this order: `EtcdDirectory` (reads etcd's directory), [DirectoryImport] (converts it at
/// the start), [DirectoryExport] (converts it back), [DirectoryReport] (tells what a start would
/// do). `V2Membership` and `SnapFile` handle etcd's v2 store. `StoreRebuild` replaces a lost store.
///
/// Invariant: the only step that changes which program owns the directory is one rename over `db`.
/// The new file is verified and durable before that rename, and the old owner can start after each
/// earlier step.
///
/// A conversion blocks its caller. It uses the threads `commit` and `sync` until it returns.
@NullMarked
package dev.etcdj.server.durable.convert;

import org.jspecify.annotations.NullMarked;
