package dev.etcdj.server.backup.archive;

import java.time.Instant;

/// A state of the cluster that a backup holds.
///
/// @param timeline counts from 1; each restored cluster begins the next one
/// @param index of the last Raft entry in the state
/// @param timeMillis wall clock at which the cluster had this state
public record BackupPoint(long timeline, long index, long revision, long timeMillis) {
  /// Returns a text that [#decode] reads.
  public String encode() {
    return timeline + "/" + index + "/" + revision + "/" + timeMillis;
  }

  /// @throws IllegalArgumentException if [#encode] has not made `text`
  public static BackupPoint decode(String text) {
    String[] parts = text.split("/", -1);
    if (parts.length != 4) {
      throw new IllegalArgumentException("not a point of a backup: " + text);
    }
    return new BackupPoint(
        Long.parseLong(parts[0]),
        Long.parseLong(parts[1]),
        Long.parseLong(parts[2]),
        Long.parseLong(parts[3]));
  }

  @Override
  public String toString() {
    return "revision %d of timeline %d (%s)"
        .formatted(revision, timeline, Instant.ofEpochMilli(timeMillis));
  }
}
