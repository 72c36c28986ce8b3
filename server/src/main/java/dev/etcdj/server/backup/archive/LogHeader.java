package dev.etcdj.server.backup.archive;

import java.nio.ByteBuffer;

/// The first section of a log object: its components as u64 in their order, without `sequence`,
/// which is the object's name.
///
/// @param sequence numbers all log objects of a backup from 1, across timelines
/// @param timelineId random, and different for each timeline of any backup
/// @param writer ID of the member that uploaded the object
/// @param runStart the objects up to this one hold every entry from this index on
/// @param firstIndex of the first entry here; `end.index() + 1` if the object has none
/// @param end the state after the last entry
/// @param replayBytes the size of all entries up to here; the difference between two objects
///     estimates the work of a replay
public record LogHeader(
    long sequence,
    long timelineId,
    long writer,
    long runStart,
    long firstIndex,
    BackupPoint end,
    long replayBytes,
    Fingerprint fingerprint) {
  private static final int FIELDS = 11;

  /// Identifies a Raft log: a hash of its entries from `fromIndex` to the end of the object. The
  /// entry at `fromIndex` is a request, whose ID no other cluster repeats.
  ///
  /// @param fromIndex 0 if the writer had no such entry
  public record Fingerprint(long fromIndex, long hash) {
    public static final Fingerprint NONE = new Fingerprint(0, 0);
  }

  /// Whether the log leads from `snapshot` to the end of this object without a gap.
  public boolean follows(SnapshotManifest snapshot) {
    return end.timeline() == snapshot.point().timeline()
        && runStart <= snapshot.point().index() + 1;
  }

  byte[] encode() {
    ByteBuffer out = ByteBuffer.allocate(FIELDS * Long.BYTES);
    out.putLong(timelineId).putLong(writer).putLong(runStart).putLong(firstIndex);
    out.putLong(end.timeline()).putLong(end.index()).putLong(end.revision());
    out.putLong(end.timeMillis()).putLong(replayBytes);
    return out.putLong(fingerprint.fromIndex).putLong(fingerprint.hash).array();
  }

  static LogHeader decode(long sequence, byte[] bytes) {
    ByteBuffer in = ByteBuffer.wrap(bytes);
    return new LogHeader(
        sequence,
        in.getLong(),
        in.getLong(),
        in.getLong(),
        in.getLong(),
        new BackupPoint(in.getLong(), in.getLong(), in.getLong(), in.getLong()),
        in.getLong(),
        new Fingerprint(in.getLong(), in.getLong()));
  }
}
