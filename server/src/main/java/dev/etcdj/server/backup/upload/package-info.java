/// Uploads what the cluster commits to a continuous backup, and keeps it restorable (ADR 29).
///
/// [BackupUploader] decides in steps, with time, randomness and threads injected. Its parts:
///
/// | part               | answers                                                  |
/// |--------------------|----------------------------------------------------------|
/// | `BackupBuffer`     | Which entries may the backup still lack?                 |
/// | `BackupClock`      | When was an entry committed, and is that known?          |
/// | `BackupHead`       | Which are the newest objects in the store?               |
/// | `BackupOwnership`  | May this cluster write behind them?                      |
/// | [TakeOverCheck]    | Has another cluster replaced this one?                   |
/// | `NextObject`       | What does the next log object say?                       |
/// | `BackupSnapshots`  | Is a snapshot due, and what has expired?                 |
/// | `ChainMonitor`     | Can the newest state still be restored?                  |
/// | `BackupReport`     | What do logs, metrics and [BackupHealth] say?            |
///
/// | thread      | owns                            | receives                 | may block on     |
/// |-------------|---------------------------------|--------------------------|------------------|
/// | apply-loop  |                                 |                          | the locks        |
/// | timers      |                                 |                          | the clock's lock |
/// | backup      | the uploader                    | entries from the buffer  | the object store |
/// | backup-task | a snapshot, expiry, check, hash | a task from the uploader | the object store |
///
/// The locks of the buffer, the clock and the report are leaves, and are never held during a
/// request to the store.
///
/// Invariant: a member writes log object n + 1 only if it does not exist, and only after the member
/// has read the header of object n, or found it damaged.
@NullMarked
package dev.etcdj.server.backup.upload;

import org.jspecify.annotations.NullMarked;
