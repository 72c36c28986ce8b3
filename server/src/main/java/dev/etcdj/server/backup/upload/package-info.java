/// Uploads what the cluster commits to a continuous backup (ADR 29).
///
/// Read in this order: [BackupBuffer], [BackupUploader], `BackupOwnership`, [BackupSnapshots]. The
/// package `backup.archive` has the objects.
///
/// | thread           | owns                  | receives                | may block on     |
/// |------------------|-----------------------|-------------------------|------------------|
/// | apply-loop       |                       |                         | the buffer's lock|
/// | backup           | the uploader          | entries from the buffer | the object store |
/// | backup-task      | one snapshot or expiry| a task from the uploader| the object store |
///
/// The buffer's lock is a leaf, and is never held during I/O.
///
/// Invariant: a member writes log object n + 1 only if it does not exist, and only after the member
/// has written or read the header of object n, or found it damaged.
@NullMarked
package dev.etcdj.server.backup.upload;

import org.jspecify.annotations.NullMarked;
