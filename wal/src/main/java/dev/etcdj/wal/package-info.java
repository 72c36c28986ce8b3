/// The write-ahead log: what makes an entry durable, in etcd's own file format.
///
/// Read in this order: `Wal` (create, open, append, sync, cut, release), `WalWriter` (group
/// commit), `WalReader` (old entries), `Segments` (which files stay), then the packages `record`
/// (bytes), `segment` (files), `recovery` (reading back) and `io` (the disk, and the test seam).
///
/// In: `WalAppend`s from the raft loop on a bounded queue; a full queue refuses. Out: each append's
/// `done`, in order of submission, once it is as durable as it asked to be; or one failure.
///
/// | thread       | owns                     | receives           | hands to         | blocks on  |
/// |--------------|--------------------------|--------------------|------------------|------------|
/// | wal-sync     | `Wal`, `WalWriter`'s work| appends, releases  | `done` callbacks | fdatasync  |
/// | wal-segments | `SegmentPreparer`'s work | a wake after a cut | the next cut     | allocation |
/// | wal-read     | `WalReader`'s work       | reads of entries   | their futures    | file reads |
///
/// Lock order: the locks of `SegmentPreparer` and of `EntryIndex` are leaves.
///
/// Invariants:
/// - `done` of an append that must be synced runs only after the fdatasync that covers it.
/// - After a failed or short write or a failed fdatasync nothing is written, synced or reported
///   as durable any more.
/// - `WalWriter` writes only into space that is allocated (`TailSpace`). On a full disk it waits.
/// - The last segment always has a complete, durable head; a closed segment is never written to.
/// - No segment is deleted that a restart from the newest durable snapshot record would read.
/// - `WalReader` returns no entry that is damaged, or that a later append has overwritten.
/// - What was synced is read back; what was not is read back as a prefix, or not at all.
@NullMarked
package dev.etcdj.wal;

import org.jspecify.annotations.NullMarked;
