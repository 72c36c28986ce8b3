package dev.etcdj.server.backup.archive;

import java.nio.ByteBuffer;
import java.util.concurrent.TimeUnit;

/// The first section of a log object. `docs/formats/backup.md` has the layout. In format 1 the
/// components behind `fingerprint` are 0.
///
/// @param sequence numbers all log objects of a backup from 1, across timelines
/// @param timelineId random, and different for each timeline of any backup
/// @param writer ID of the member that uploaded the object
/// @param runStart the objects up to this one hold every entry from this index on
/// @param firstIndex of the first entry here; `end.index() + 1` if the object has none
/// @param end the state after the last entry
/// @param replayBytes the size of all entries up to here; the difference between two objects
///     estimates the work of a replay
/// @param minSnapshot a member has found a break between older snapshots and this object
/// @param hash of a state of this timeline, at or before `end`
public record LogHeader(
    long sequence,
    long timelineId,
    long writer,
    long runStart,
    long firstIndex,
    BackupPoint end,
    long replayBytes,
    Fingerprint fingerprint,
    long minSnapshot,
    Times times,
    StateHash hash) {
  /// An idle cluster writes an empty object this often, which dates its state.
  public static final long HEARTBEAT_NANOS = TimeUnit.SECONDS.toNanos(30);

  /// After the last entries, an empty object shows up to when their state was the newest.
  private static final long FIRST_HEARTBEAT_NANOS = TimeUnit.SECONDS.toNanos(5);

  /// A cluster that reaches the store is never this late with its heartbeat.
  private static final long SILENCE_NANOS = TimeUnit.SECONDS.toNanos(10);

  private static final int FORMAT_1_FIELDS = 11;
  private static final int FIELDS = 22;

  /// Identifies a Raft log: a hash of its entries from `fromIndex` to the end of the object. The
  /// entry at `fromIndex` is a request, whose ID no other cluster repeats.
  ///
  /// @param fromIndex 0 if the writer had no such entry
  public record Fingerprint(long fromIndex, long hash) {
    public static final Fingerprint NONE = new Fingerprint(0, 0);
  }

  /// How far the times of the object can be trusted.
  ///
  /// @param elapsedMillis how long members have followed the backup, by their monotonic clocks
  /// @param lateThrough the entries up to this index may be much older than their times
  public record Times(long elapsedMillis, long lateThrough, ClockRun run) {
    public static final Times UNKNOWN = new Times(0, 0, new ClockRun(0, 0, 0));
  }

  /// The start of the log objects of one timeline between which the wall clock did not jump.
  ///
  /// @param sequence of the first of these objects; 0 if jumps were not recorded
  /// @param firstIndex that of this object
  /// @param startMillis the earliest time in this object
  public record ClockRun(long sequence, long firstIndex, long startMillis) {
    /// A smaller difference between two clocks is not a jump.
    public static final long TOLERANCE_MILLIS = 2_000;
  }

  /// A header with only the components of format 1.
  public LogHeader(
      long sequence,
      long timelineId,
      long writer,
      long runStart,
      long firstIndex,
      BackupPoint end,
      long replayBytes,
      Fingerprint fingerprint) {
    this(
        sequence,
        timelineId,
        writer,
        runStart,
        firstIndex,
        end,
        replayBytes,
        fingerprint,
        0,
        Times.UNKNOWN,
        StateHash.NONE);
  }

  /// Whether the writers have left no gap between `snapshot` and the end of this object.
  public boolean follows(SnapshotManifest snapshot) {
    return end.timeline() == snapshot.point().timeline()
        && (snapshot.timelineId() == 0 || snapshot.timelineId() == timelineId)
        && runStart <= snapshot.point().index() + 1;
  }

  public boolean hasEntries() {
    return firstIndex <= end.index();
  }

  /// Whether the writer has asked for a new snapshot behind this object.
  public boolean needsSnapshot() {
    return minSnapshot == sequence;
  }

  /// @param entriesTag binds the object's entries to this header
  byte[] encode(long entriesTag) {
    ByteBuffer out = ByteBuffer.allocate(FIELDS * Long.BYTES);
    out.putLong(timelineId).putLong(writer).putLong(runStart).putLong(firstIndex);
    out.putLong(end.timeline()).putLong(end.index()).putLong(end.revision());
    out.putLong(end.timeMillis()).putLong(replayBytes);
    out.putLong(fingerprint.fromIndex).putLong(fingerprint.hash);
    out.putLong(Backup.FORMAT).putLong(entriesTag).putLong(minSnapshot);
    out.putLong(times.elapsedMillis).putLong(times.lateThrough);
    out.putLong(times.run.sequence).putLong(times.run.firstIndex).putLong(times.run.startMillis);
    out.putLong(hash.revision()).putLong(hash.compactRevision()).putLong(hash.hash());
    return out.array();
  }

  static LogHeader decode(long sequence, byte[] bytes) {
    ByteBuffer in = Backup.fields(bytes, FIELDS);
    return new LogHeader(
        sequence,
        in.getLong(),
        in.getLong(),
        in.getLong(),
        in.getLong(),
        new BackupPoint(in.getLong(), in.getLong(), in.getLong(), in.getLong()),
        in.getLong(),
        new Fingerprint(in.getLong(), in.getLong()),
        in.position((FORMAT_1_FIELDS + 2) * Long.BYTES).getLong(),
        new Times(
            in.getLong(), in.getLong(), new ClockRun(in.getLong(), in.getLong(), in.getLong())),
        new StateHash(in.getLong(), in.getLong(), in.getLong()));
  }

  /// Returns 0 for format 1.
  static long entriesTag(byte[] bytes) {
    return Backup.fields(bytes, FIELDS).getLong((FORMAT_1_FIELDS + 1) * Long.BYTES);
  }

  /// How long after this object the next one is due, even without new entries.
  public long heartbeatNanos() {
    return hasEntries() || needsSnapshot() ? FIRST_HEARTBEAT_NANOS : HEARTBEAT_NANOS;
  }

  /// Within this time a cluster that runs, and reaches the store, writes the next object.
  public long silenceNanos() {
    return heartbeatNanos() + SILENCE_NANOS;
  }
}
