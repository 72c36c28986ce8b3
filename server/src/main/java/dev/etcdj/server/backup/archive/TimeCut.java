package dev.etcdj.server.backup.archive;

import dev.etcdj.server.backup.archive.LogHeader.ClockRun;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/// Places a time in the log. Wall clocks jump, so times are compared only within one [ClockRun],
/// and a time that lies in two runs or in none is refused.
///
/// @param last the last object of the run that has `millis`
/// @param runs the last object of each run, newest first
record TimeCut(long millis, LogHeader last, List<LogHeader> runs) {
  static TimeCut find(Backup backup, RestoreTarget target) throws IOException {
    List<LogHeader> runs = lastOfEachRun(backup);
    long millis = target.value();
    List<LogHeader> fitting =
        runs.stream()
            .filter(run -> run.times().run().sequence() == 0 || target.allowsTimelineOf(run.end()))
            .filter(run -> run.times().run().startMillis() <= millis)
            .filter(run -> millis <= run.end().timeMillis())
            .toList();
    if (fitting.size() == 1) {
      return new TimeCut(millis, fitting.getFirst(), runs);
    }
    String why;
    if (runs.isEmpty()) {
      why = "the backup has no intact log object";
    } else if (fitting.size() > 1) {
      why =
          "a clock has jumped back, so that time occurs more than once: "
              + describe(fitting)
              + "; choose the state with --revision";
    } else if (runs.stream().allMatch(run -> run.end().timeMillis() < millis)) {
      why = "the last point that can be reached is " + runs.getFirst().end();
    } else {
      why = "the backup has no state of that time; it has those " + describe(runs);
    }
    throw new UnreachableTargetException(target, why);
  }

  /// Newest first.
  private static List<LogHeader> lastOfEachRun(Backup backup) throws IOException {
    List<LogHeader> runs = new ArrayList<>();
    for (LogHeader last = backup.newestHeader(); last != null; ) {
      runs.add(last);
      last = before(backup, last.times().run().sequence());
    }
    return runs;
  }

  private static @Nullable LogHeader before(Backup backup, long sequence) throws IOException {
    try {
      return sequence <= 1 ? null : backup.lastIntactHeaderBelow(sequence);
    } catch (WrongKeyException _) {
      // Without its key, an older run cannot be restored anyway.
      return null;
    }
  }

  private static String describe(List<LogHeader> runs) {
    return runs.stream().limit(10).toList().reversed().stream()
        .map(TimeCut::describe)
        .collect(Collectors.joining(", and "));
  }

  private static String describe(LogHeader last) {
    ClockRun run = last.times().run();
    String from =
        run.sequence() == 0 ? "" : "from " + Instant.ofEpochMilli(run.startMillis()) + " ";
    return from + "up to " + last.end();
  }

  private ClockRun run() {
    return last.times().run();
  }

  boolean mayStartFrom(SnapshotManifest snapshot) {
    BackupPoint point = snapshot.point();
    if (snapshot.sequence() > last.sequence()) {
      return false;
    }
    if (run().sequence() == 0) {
      return point.timeMillis() <= millis
          && (last.equals(runs.getFirst()) || snapshot.sequence() < last.sequence());
    }
    return point.timeline() == last.end().timeline()
        && (point.index() < run().firstIndex()
            || (point.index() <= last.end().index()
                && snapshot.sequence() < last.sequence()
                && point.timeMillis() >= run().startMillis()
                && point.timeMillis() <= millis));
  }

  /// Whether no later object than that of `header` has an entry of the wanted state.
  boolean isReached(@Nullable LogHeader header, BackupPoint end) {
    return header == null
        ? end.timeMillis() == millis
        : header.sequence() >= run().sequence() && header.end().timeMillis() >= millis;
  }

  /// Whether the object of `header` and the one before it are both of the run.
  boolean isWithinRun(@Nullable LogHeader header) {
    return header != null && header.sequence() > run().sequence();
  }

  /// Whether a slow upload has replaced an object of the run with one that another clock has dated.
  boolean hasOtherClock(@Nullable LogHeader header) {
    return header != null
        && run().sequence() != 0
        && header.sequence() >= run().sequence()
        && !header.times().run().equals(run());
  }

  /// Whether the clock has jumped over the wanted time between two objects of the run. When
  /// another member takes over in an idle cluster, such a jump looks like a pause, until another
  /// run begins or ends within it.
  ///
  /// @param fromMillis the last time in the first object
  /// @param toMillis the first time in the second
  boolean hasJumpedOver(long fromMillis, long toMillis) {
    return fromMillis < millis
        && millis < toMillis
        && runs.stream()
            .filter(other -> !other.equals(last))
            .mapToLong(
                other ->
                    other.sequence() > last.sequence()
                        ? other.times().run().startMillis()
                        : other.end().timeMillis())
            .anyMatch(
                edge ->
                    fromMillis + ClockRun.TOLERANCE_MILLIS < edge
                        && edge < toMillis - ClockRun.TOLERANCE_MILLIS);
  }

  boolean stopsBefore(BackupEntry next) {
    return next.index() >= run().firstIndex() && next.timeMillis() > millis;
  }
}
