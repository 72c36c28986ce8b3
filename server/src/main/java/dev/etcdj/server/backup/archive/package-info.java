/// Reads, writes and restores the objects of a continuous backup (ADR 29).
///
/// Read in this order: `Envelope`, [LogHeader], [SnapshotManifest], [Backup]. A
/// restore is [BackupRestore] and `BackupReplay`. The package `backup.upload` decides what is
/// uploaded, and by which member.
///
/// Every call may block on the object store, so no agent makes one.
///
/// Invariants: a log object is never overwritten; a manifest is written after its parts and deleted
/// before them.
@NullMarked
package dev.etcdj.server.backup.archive;

import org.jspecify.annotations.NullMarked;
