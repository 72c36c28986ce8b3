package dev.etcdj.server.backup.archive;

import java.time.Instant;

/// The state to restore.
///
/// @param timeline 0 for the newest one that has the revision, or the only one that has the time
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

  /// Returns the place of `point` in this target's unit.
  long of(BackupPoint point) {
    return switch (unit) {
      case INDEX -> point.index();
      case REVISION -> point.revision();
      case TIME_MILLIS -> point.timeMillis();
    };
  }

  boolean allowsTimelineOf(BackupPoint point) {
    return timeline == 0 || timeline == point.timeline();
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
