package dev.etcdj.mvcc.backend;

import org.jspecify.annotations.Nullable;

/// How much room a backend has and takes, at one moment.
///
/// @param mapBytes most bytes the file can grow to
/// @param fileBytes bytes the file takes, or will take with what is published
/// @param inUseBytes bytes of pages in use on disk: without free pages and what is pending
/// @param shortage why clients should be refused, null while there is room
public record BackendSpace(
    long mapBytes, long fileBytes, long inUseBytes, @Nullable Shortage shortage) {

  /// @param reason for the log and the operator: what was needed and what was found
  public record Shortage(Kind kind, String reason) {}

  /// What is short.
  public enum Kind {
    /// Commits still succeed, but so little of the map is left that deletions, which copy pages
    /// before they free any, may soon find no room.
    MAP_NEARLY_FULL,
    /// Commits still succeed, but only the reserve is left of the disk.
    DISK_NEARLY_FULL,
    /// The last commit found the map full. It is tried again.
    MAP_FULL,
    /// The last commit found the disk full, or the user's share of it. It is tried again.
    DISK_FULL;

    /// Whether the backend commits nothing until the shortage ends.
    public boolean stopsCommits() {
      return this == MAP_FULL || this == DISK_FULL;
    }
  }
}
