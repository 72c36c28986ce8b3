package dev.etcdj.server.backup.archive;

/// Is told how far a restore or a verification is, many times a second.
@FunctionalInterface
public interface BackupProgress {
  /// The steps, and what they count.
  enum Step {
    /// Bytes of the snapshot.
    DOWNLOAD,
    /// Bytes of the store, which is about as large as the snapshot.
    LOAD,
    /// Revisions.
    REPLAY
  }

  /// @param total 0 if unknown
  void at(Step step, long done, long total);
}
