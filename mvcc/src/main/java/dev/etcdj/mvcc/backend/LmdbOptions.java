package dev.etcdj.mvcc.backend;

/// How the LMDB file is opened.
///
/// @param mapBytes most bytes the file can grow to, well above the quota, because deletions copy
///     pages too; only address space is taken
/// @param maxReaders most views open at a time
/// @param unsafeNoFsync commits are written, but never synced: a crash may leave a file that cannot
///     be read
/// @param compresses whether values that are written are compressed; compressed ones are read
///     either way
public record LmdbOptions(
    long mapBytes, int maxReaders, boolean unsafeNoFsync, boolean compresses) {
  /// 64 GiB, 4096 readers, every commit synced, values compressed.
  public static final LmdbOptions DEFAULT = new LmdbOptions(64L << 30, 4096);

  /// Syncs every commit.
  public LmdbOptions(long mapBytes, int maxReaders) {
    this(mapBytes, maxReaders, false);
  }

  /// Compresses values.
  public LmdbOptions(long mapBytes, int maxReaders, boolean unsafeNoFsync) {
    this(mapBytes, maxReaders, unsafeNoFsync, true);
  }

  public LmdbOptions withUnsafeNoFsync(boolean unsafe) {
    return new LmdbOptions(mapBytes, maxReaders, unsafe, compresses);
  }

  public LmdbOptions withCompression(boolean on) {
    return new LmdbOptions(mapBytes, maxReaders, unsafeNoFsync, on);
  }
}
