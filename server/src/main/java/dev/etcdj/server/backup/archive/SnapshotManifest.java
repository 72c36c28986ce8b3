package dev.etcdj.server.backup.archive;

import java.nio.ByteBuffer;

/// Describes a complete snapshot, whose parts make up a bbolt file. It is stored as u64 in the
/// order of its components, without `sequence`, which is the object's name.
///
/// @param sequence of a log object that ends at or before `point`; a replay begins with the next
/// @param replayBytes that of the log object `sequence`
/// @param minLeaseSeconds the shortest TTL that the cluster grants, which a replay must know
public record SnapshotManifest(
    long sequence, BackupPoint point, long replayBytes, long minLeaseSeconds, Contents contents) {
  private static final int FIELDS = 9;

  /// The bbolt file.
  ///
  /// @param checksum its CRC-32C
  public record Contents(long bytes, long parts, long checksum) {}

  byte[] encode() {
    ByteBuffer out = ByteBuffer.allocate(FIELDS * Long.BYTES);
    out.putLong(point.timeline()).putLong(point.index()).putLong(point.revision());
    out.putLong(point.timeMillis()).putLong(replayBytes).putLong(minLeaseSeconds);
    return out.putLong(contents.bytes).putLong(contents.parts).putLong(contents.checksum).array();
  }

  static SnapshotManifest decode(long sequence, byte[] bytes) {
    ByteBuffer in = ByteBuffer.wrap(bytes);
    return new SnapshotManifest(
        sequence,
        new BackupPoint(in.getLong(), in.getLong(), in.getLong(), in.getLong()),
        in.getLong(),
        in.getLong(),
        new Contents(in.getLong(), in.getLong(), in.getLong()));
  }
}
