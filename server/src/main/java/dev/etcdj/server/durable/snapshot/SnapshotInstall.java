package dev.etcdj.server.durable.snapshot;

import dev.etcdj.mvcc.backend.Backend;
import dev.etcdj.mvcc.backend.ReadView;
import dev.etcdj.mvcc.schema.Meta;

/// Lets the store take over what a leader sent.
///
/// The snapshot is durable in its store before its message reaches raft; when raft has logged it,
/// the store takes its contents over ([#install]), and it goes. A crash in between is made good at
/// the next start ([#finish]).
public final class SnapshotInstall {
  private final Backend backend;
  private final SnapshotStore snapshots;
  private final Runnable driveBackend;

  // Written by whoever ends the member, read by the apply loop.
  private volatile boolean cutOff;

  /// The member ends in the middle of an install.
  static final class CutOff extends RuntimeException {
    private static final long serialVersionUID = 1L;
  }

  /// @param driveBackend has the backend commit what is due, where no thread does that
  public SnapshotInstall(Backend backend, SnapshotStore snapshots, Runnable driveBackend) {
    this.backend = backend;
    this.snapshots = snapshots;
    this.driveBackend = driveBackend;
  }

  /// Replaces the store's contents by the snapshot `index` and makes that durable. Apply loop;
  /// blocks, also for as long as the disk is full.
  ///
  /// @param term of the entry `index`
  /// @throws CutOff after [#cutOff]
  /// @throws dev.etcdj.proto.check.StorageException when the snapshot is missing or damaged
  public void install(long index, long term) {
    install(index, term, driveBackend, true);
  }

  /// Has [#install] end soon, wherever it is, because the member ends. Nothing is lost: it is as
  /// after a crash. Any thread.
  public void cutOff() {
    cutOff = true;
  }

  private void throwIfCutOff() {
    if (cutOff) {
      throw new CutOff();
    }
  }

  private void install(long index, long term, Runnable drive, boolean waitsForDisk) {
    try (SnapshotStore.Contents snapshot = snapshots.open(index, this::throwIfCutOff)) {
      Runnable step =
          () -> {
            throwIfCutOff();
            drive.run();
          };
      new StoreReplacement(backend, snapshot, step, waitsForDisk).run(index, term);
    }
    snapshots.removeUpTo(index);
  }

  /// Drops what was received and never came to use, because raft refused it or had a newer one. Any
  /// thread; blocks.
  ///
  /// @param storedIndex up to which the store is durable: it takes over only what is newer
  public void removeOutdated(long storedIndex) {
    snapshots.removeUpTo(storedIndex);
  }

  /// Takes over a snapshot that was logged but not installed when the member ended (RAFT-156), and
  /// drops all others: raft has never heard of them.
  ///
  /// Nothing drives the backend yet, so it does that itself meanwhile.
  ///
  /// @param loggedIndex of the newest snapshot in the log, and `loggedTerm` the term there
  /// @return false when that snapshot is needed and missing: nothing was changed
  public boolean finish(long loggedIndex, long loggedTerm) {
    long consistentIndex;
    try (ReadView view = backend.read()) {
      consistentIndex = Meta.consistentIndex(view);
    }
    if (loggedIndex > consistentIndex) {
      if (!snapshots.has(loggedIndex)) {
        return false;
      }
      install(loggedIndex, loggedTerm, backend::doWork, false);
    }
    snapshots.removeUpTo(Long.MAX_VALUE);
    return true;
  }
}
