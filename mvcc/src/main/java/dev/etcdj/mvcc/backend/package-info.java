/// An ordered, durable byte store that changes by whole write batches.
///
/// Read in this order: [dev.etcdj.mvcc.backend.Backend], [dev.etcdj.mvcc.backend.WriteBatch],
/// `BatchedBackend` (publish, freeze, commit), `Memtable` (what readers see before the disk has
/// it), `MergedView` (memtables over the disk), `Engine`, then [dev.etcdj.mvcc.backend.LmdbBackend]
/// with `LmdbEngine`, or [dev.etcdj.mvcc.backend.MemoryBackend]. For the bytes of
/// a row: `StoreFormat`, `PackedRow`, `RowPacker`, `Blobs`. Long walks over the store pause in the
/// [dev.etcdj.mvcc.backend.BackgroundPacer].
///
/// ```
/// batch.publish() → active memtable ──(freeze)──→ frozen memtable ──(doWork)──→ disk
///                          ▲                             ▲                       ▲
/// read() ──────────────────┴─────────────────────────────┴───────────────────────┘
///
/// freeze: after 100 ms, 10 000 operations, or commit()
/// ```
///
/// | thread     | does                       | waits for                                    |
/// |------------|----------------------------|----------------------------------------------|
/// | apply-loop | publishes write batches    | room, while two memtables are full           |
/// | compaction | publishes write batches    | nothing: asks `hasRoom` first                |
/// | backend    | compresses and commits     | the disk; a lock, for one write batch        |
/// | any        | `read`, sizes, `space`     | nothing                                      |
///
/// Lock order: committing, then the memtables' lock. Listeners run and futures complete with the
/// first held, never with the second.
///
/// Invariants: durable ≤ frozen ≤ published position. A view holds the write batches 1..n for one
/// n. A memtable is on disk whole or not at all. After a commit whose outcome is unknown nothing is
/// committed any more; only a commit that is known to have changed nothing (no room) is repeated.
///
/// Limits: a memtable holds 10 000 operations or 64 MiB plus one write batch, and there are two; a
/// view is one of 4096; a key has 511 bytes at most.
@NullMarked
package dev.etcdj.mvcc.backend;

import org.jspecify.annotations.NullMarked;
