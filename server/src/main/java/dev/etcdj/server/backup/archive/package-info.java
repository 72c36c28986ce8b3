/// Reads, writes and restores the objects of a continuous backup (ADR 29).
///
/// Read each topic in this order:
///
/// - the objects: `Envelope`, [LogHeader], [SnapshotManifest], [Backup]
/// - a restore: [RestorePlan], `TimeCut`, `LogWalk`, [BackupReplay], `NewestUsers`,
///   [BackupRestore]
/// - a restore by auto-join: [FoundingRestore]
/// - the revision afterwards: [BackupRevisions], [RestoreRevision]
/// - a replacement or a copy: [TakeOver], [CopyIds]
/// - checks and expiry: [ChainCheck], [BackupVerification], [BackupRetention]
/// - the data directory: [TimelineClaim], [ClaimFiles]
///
/// Every call may block on the object store, so no agent makes one.
///
/// Invariants: no object is overwritten; a manifest is written after its parts and deleted before
/// them.
@NullMarked
package dev.etcdj.server.backup.archive;

import org.jspecify.annotations.NullMarked;
