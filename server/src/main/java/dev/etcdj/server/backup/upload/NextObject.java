package dev.etcdj.server.backup.upload;

import dev.etcdj.server.backup.archive.BackupEntry;
import dev.etcdj.server.backup.archive.BackupPoint;
import dev.etcdj.server.backup.archive.LogHeader;
import dev.etcdj.server.backup.archive.LogHeader.ClockRun;
import dev.etcdj.server.backup.archive.LogHeader.Times;
import dev.etcdj.server.backup.archive.StateHash;
import dev.etcdj.server.backup.upload.BackupBuffer.Applied;
import dev.etcdj.server.backup.upload.BackupClock.Reading;
import java.util.List;
import java.util.OptionalLong;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/// Composes the next log object from what a member knows at one moment.
///
/// @param now read before `log`: an object with all its entries is complete up to then
/// @param isCurrent whether the member then had all entries that the cluster had committed
/// @param written the last object that this member wrote; null if none
record NextObject(
    BackupHead known,
    BackupBuffer.Window log,
    long self,
    Reading now,
    boolean isCurrent,
    @Nullable Upload written) {
  /// What an entry adds to a replay besides its size.
  private static final long REPLAY_BYTES_PER_ENTRY = 256;

  /// A log object.
  ///
  /// @param clockJumps that of the clock's reading in `header`
  /// @param asOfNanos the cluster had the state of `header` then; empty if unknown
  /// @param hasMore whether the member has later entries
  record Upload(
      LogHeader header,
      List<BackupEntry> entries,
      int clockJumps,
      OptionalLong asOfNanos,
      boolean hasMore) {
    Upload withoutEntries() {
      return new Upload(header, List.of(), clockJumps, asOfNanos, hasMore);
    }
  }

  /// Returns the object behind `last`.
  ///
  /// @param isBroken this member has found that the chain up to `last` cannot be restored
  /// @param hash the newest that this member has; null if none
  Upload extend(
      LogHeader last, List<Applied> entries, boolean isBroken, ChainMonitor.@Nullable Hashed hash) {
    long sequence = known.lastSequence() + 1;
    long firstIndex = last.end().index() + 1;
    long end = last.end().index() + entries.size();
    Reading first = entries.isEmpty() ? now : entries.getFirst().at();
    Reading time =
        entries.isEmpty() || (end == log.lastIndex() && isCurrent && now.jumps() == first.jumps())
            ? now
            : entries.getLast().at();
    // An entry may have been applied between the readings of the clock and of the buffer.
    long millis = Math.max(time.millis(), entries.isEmpty() ? 0 : entries.getLast().timeMillis());
    long replayBytes = last.replayBytes();
    long lateThrough = 0;
    for (Applied one : entries) {
      replayBytes += one.entry().bytes() + REPLAY_BYTES_PER_ENTRY;
      lateThrough = one.isLate() ? one.entry().index() : lateThrough;
    }
    long revision = Math.max(log.get(end).revision(), last.end().revision());
    LogHeader header =
        new LogHeader(
            sequence,
            last.timelineId(),
            self,
            last.runStart(),
            firstIndex,
            new BackupPoint(last.end().timeline(), end, revision, millis),
            replayBytes,
            log.fingerprint(end),
            isBroken ? sequence : last.minSnapshot(),
            new Times(
                elapsedMillis(),
                lateThrough,
                hasJumped(last, first)
                    ? new ClockRun(sequence, firstIndex, first.millis())
                    : last.times().run()),
            hash != null && hash.index() <= end && hash.value().revision() >= last.hash().revision()
                ? hash.value()
                : last.hash());
    boolean isTimely = (end == log.lastIndex() && isCurrent) || !log.applied(end).isLate();
    OptionalLong asOfNanos = isTimely ? OptionalLong.of(time.nanos()) : OptionalLong.empty();
    return new Upload(
        header,
        entries.stream().map(Applied::entry).toList(),
        time.jumps(),
        asOfNanos,
        end < log.lastIndex());
  }

  /// Whether the clock that gave `last` its time and the one that gave `next` disagree.
  private boolean hasJumped(LogHeader last, Reading next) {
    if (written != null && written.header().equals(last)) {
      return next.jumps() != written.clockJumps();
    }
    long theirs = last.end().timeMillis();
    // The entries of a member that is a little behind may be older than the other's header.
    long slackMillis =
        TimeUnit.NANOSECONDS.toMillis(Math.max(0, now.nanos() - next.nanos() - known.ageNanos()));
    if (next.millis() + slackMillis < theirs - ClockRun.TOLERANCE_MILLIS) {
      return true;
    }
    // Both members have applied the entry at which `last` ends.
    Applied shared = log.applied(last.end().index());
    long aheadMillis = now.millis() - theirs - TimeUnit.NANOSECONDS.toMillis(known.ageNanos());
    if (aheadMillis < -ClockRun.TOLERANCE_MILLIS || shared.at().jumps() != next.jumps()) {
      return true;
    }
    // After a restart nobody can tell downtime from a jump, so it counts as one.
    return (shared.isLate() ? aheadMillis : shared.timeMillis() - theirs)
        > ClockRun.TOLERANCE_MILLIS;
  }

  /// Returns an empty object behind which the log begins again. Older entries are of no use, since
  /// no snapshot leads to them.
  Upload restart(long timelineId, long timeline) {
    LogHeader last = known.header();
    long sequence = known.lastSequence() + 1;
    long end = log.lastIndex();
    LogHeader header =
        new LogHeader(
            sequence,
            timelineId,
            self,
            end + 1,
            end + 1,
            new BackupPoint(timeline, end, log.get(end).revision(), now.millis()),
            last == null ? 0 : last.replayBytes(),
            log.fingerprint(end),
            sequence,
            new Times(elapsedMillis(), 0, new ClockRun(sequence, end + 1, now.millis())),
            StateHash.NONE);
    return new Upload(header, List.of(), now.jumps(), OptionalLong.empty(), false);
  }

  private long elapsedMillis() {
    LogHeader last = known.header();
    return last == null
        ? 0
        : last.times().elapsedMillis() + TimeUnit.NANOSECONDS.toMillis(known.ageNanos());
  }
}
