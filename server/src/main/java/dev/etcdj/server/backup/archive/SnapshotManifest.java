package dev.etcdj.server.backup.archive;

import java.nio.ByteBuffer;

/// Describes a complete snapshot, whose parts make up a bbolt file. `docs/formats/backup.md` has
/// the layout.
///
/// @param sequence of a log object that ends at or before `point`; a replay begins with the next
/// @param replayBytes that of the log object `sequence`
/// @param minLeaseSeconds the shortest TTL that the cluster grants, which a replay must know
/// @param timelineId that of the log object `sequence`; 0 if unknown
/// @param elapsedMillis that of the log object `sequence`; 0 in format 1
public record SnapshotManifest(
    long sequence,
    BackupPoint point,
    long replayBytes,
    long minLeaseSeconds,
    Contents contents,
    long timelineId,
    long elapsedMillis) {
  private static final int FIELDS = 13;

  /// The bbolt file.
  ///
  /// @param checksum its CRC-32C
  /// @param partsTag binds the parts to the manifest; 0 in format 1
  public record Contents(long bytes, long parts, long checksum, long partsTag) {}

  SnapshotManifest inTimeline(long id) {
    return new SnapshotManifest(
        sequence, point, replayBytes, minLeaseSeconds, contents, id, elapsedMillis);
  }

  byte[] encode() {
    ByteBuffer out = ByteBuffer.allocate(FIELDS * Long.BYTES);
    out.putLong(point.timeline()).putLong(point.index()).putLong(point.revision());
    out.putLong(point.timeMillis()).putLong(replayBytes).putLong(minLeaseSeconds);
    out.putLong(contents.bytes).putLong(contents.parts).putLong(contents.checksum);
    out.putLong(Backup.FORMAT).putLong(contents.partsTag);
    return out.putLong(timelineId).putLong(elapsedMillis).array();
  }

  static SnapshotManifest decode(long sequence, byte[] bytes) {
    ByteBuffer in = Backup.fields(bytes, FIELDS);
    return new SnapshotManifest(
        sequence,
        new BackupPoint(in.getLong(), in.getLong(), in.getLong(), in.getLong()),
        in.getLong(),
        in.getLong(),
        new Contents(in.getLong(), in.getLong(), in.getLong(), skipFormat(in).getLong()),
        in.getLong(),
        in.getLong());
  }

  private static ByteBuffer skipFormat(ByteBuffer in) {
    return in.position(in.position() + Long.BYTES);
  }
}
