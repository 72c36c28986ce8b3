package dev.etcdj.server.backup.archive;

import java.time.Instant;

/// The state to restore.
///
/// @param timeline 0 for the newest one that has a snapshot at or before the target
public record RestoreTarget(Unit unit, long value, long timeline) {
  /// What `value` counts.
  public enum Unit {
    INDEX,
    REVISION,
    TIME_MILLIS
  }

  public static RestoreTarget at(BackupPoint point) {
    return new RestoreTarget(Unit.INDEX, point.index(), point.timeline());
  }

  /// Whether a replay from `snapshot` can lead here.
  boolean mayStartFrom(SnapshotManifest snapshot) {
    BackupPoint start = snapshot.point();
    return (timeline == 0 || timeline == start.timeline()) && of(start) <= value;
  }

  boolean isReached(BackupPoint point) {
    return of(point) >= value;
  }

  /// Whether a replay that has come to `reached` must stop before `next`. Several entries may have
  /// the same time.
  boolean stopsBefore(BackupEntry next, BackupPoint reached) {
    return unit == Unit.TIME_MILLIS ? next.timeMillis() > value : isReached(reached);
  }

  private long of(BackupPoint point) {
    return switch (unit) {
      case INDEX -> point.index();
      case REVISION -> point.revision();
      case TIME_MILLIS -> point.timeMillis();
    };
  }

  @Override
  public String toString() {
    String what =
        switch (unit) {
          case INDEX -> "entry " + value;
          case REVISION -> "revision " + value;
          case TIME_MILLIS -> "time " + Instant.ofEpochMilli(value);
        };
    return timeline == 0 ? what : what + " of timeline " + timeline;
  }
}
