package dev.etcdj.server.backup.archive;

import java.time.Instant;

/// A state of the cluster that a backup holds.
///
/// @param timeline counts from 1; each restored cluster begins the next one
/// @param index of the last Raft entry in the state
/// @param timeMillis wall clock at which the cluster had this state
public record BackupPoint(long timeline, long index, long revision, long timeMillis) {

  @Override
  public String toString() {
    return "revision %d of timeline %d (%s)"
        .formatted(revision, timeline, Instant.ofEpochMilli(timeMillis));
  }
}
