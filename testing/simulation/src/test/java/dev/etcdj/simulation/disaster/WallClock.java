package dev.etcdj.simulation.disaster;

import dev.etcdj.simulation.world.Timeline;
import java.time.Instant;
import java.time.InstantSource;

/// The wall clock of one machine. It is right until it is set, and outlasts the processes.
final class WallClock implements InstantSource {
  private static final long START_MILLIS = Instant.parse("2030-01-01T00:00:00Z").toEpochMilli();

  private final Timeline time;

  /// How far the clock is ahead of the true time.
  long errorMillis;

  WallClock(Timeline time) {
    this.time = time;
  }

  /// What a right clock shows at `nanos` of the timeline.
  static long trueMillis(long nanos) {
    return START_MILLIS + nanos / 1_000_000;
  }

  @Override
  public long millis() {
    return trueMillis(time.now()) + errorMillis;
  }

  @Override
  public Instant instant() {
    return Instant.ofEpochMilli(millis());
  }
}
