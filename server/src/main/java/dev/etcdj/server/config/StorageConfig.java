package dev.etcdj.server.config;

import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/// Where and how the log and the store are kept.
///
/// @param dataDir holds everything the member stores
/// @param walDir holds the log; null: it lies in `dataDir`
/// @param unsafeNoFsync never syncs files: a crash then loses acknowledged writes
/// @param walSegmentBytes size of a file of the log
/// @param walFiles files of the log that are kept behind what a restart needs, all in all; 0: all
/// @param snapshotCount applied entries between two raft snapshots
/// @param snapshotCatchupEntries applied entries that a follower can get instead of a snapshot
/// @param backendBatchLimit most buffered writes before a commit
/// @param backendBatchNanos longest wait before buffered writes are committed
/// @param defragThresholdBytes the store is defragmented at the start if that frees as much; 0:
///     never
/// @param compressValues whether the store compresses the values that it writes
/// @param convertDataDir whether etcd's data directory is converted at the start, and back at a
///     shutdown during a downgrade
public record StorageConfig(
    Path dataDir,
    @Nullable Path walDir,
    boolean unsafeNoFsync,
    long walSegmentBytes,
    int walFiles,
    long snapshotCount,
    long snapshotCatchupEntries,
    int backendBatchLimit,
    long backendBatchNanos,
    long defragThresholdBytes,
    boolean compressValues,
    boolean convertDataDir) {

  /// With compression and conversion.
  public StorageConfig(
      Path dataDir,
      @Nullable Path walDir,
      boolean unsafeNoFsync,
      long walSegmentBytes,
      int walFiles,
      long snapshotCount,
      long snapshotCatchupEntries,
      int backendBatchLimit,
      long backendBatchNanos,
      long defragThresholdBytes) {
    this(
        dataDir,
        walDir,
        unsafeNoFsync,
        walSegmentBytes,
        walFiles,
        snapshotCount,
        snapshotCatchupEntries,
        backendBatchLimit,
        backendBatchNanos,
        defragThresholdBytes,
        true,
        true);
  }

  private static final long SNAPSHOT_COUNT = 10_000;
  private static final int BATCH_LIMIT = 10_000;
  private static final long BATCH_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

  /// Defaults: `<name>.etcd`, synced, 64 MB, 5, 10,000, 5,000, 10,000 and 100 ms. 0 stands for the
  /// default of snapshots and batches.
  public static final class Builder {
    private @Nullable Path dataDir;
    private @Nullable Path walDir;
    private boolean unsafeNoFsync;
    private long walSegmentBytes = 64_000_000L;
    private int walFiles = 5;
    private long snapshotCount = SNAPSHOT_COUNT;
    private long snapshotCatchupEntries = 5_000;
    private int backendBatchLimit = BATCH_LIMIT;
    private long backendBatchNanos = BATCH_NANOS;
    private long defragThresholdBytes;
    private boolean compressValues = true;
    private boolean convertDataDir = true;

    Builder() {}

    /// Null for the default.
    public Builder dataDir(@Nullable Path value) {
      dataDir = value;
      return this;
    }

    public Builder walDir(@Nullable Path value) {
      walDir = value;
      return this;
    }

    public Builder unsafeNoFsync(boolean value) {
      unsafeNoFsync = value;
      return this;
    }

    public Builder walSegmentBytes(long value) {
      walSegmentBytes = value;
      return this;
    }

    public Builder walFiles(int value) {
      walFiles = value;
      return this;
    }

    public Builder snapshotCount(long value) {
      snapshotCount = value == 0 ? SNAPSHOT_COUNT : value;
      return this;
    }

    public Builder snapshotCatchupEntries(long value) {
      snapshotCatchupEntries = value;
      return this;
    }

    public Builder backendBatchLimit(int value) {
      backendBatchLimit = value == 0 ? BATCH_LIMIT : value;
      return this;
    }

    public Builder backendBatchNanos(long value) {
      backendBatchNanos = value == 0 ? BATCH_NANOS : value;
      return this;
    }

    public Builder defragThresholdBytes(long value) {
      defragThresholdBytes = value;
      return this;
    }

    /// Default: true.
    public Builder compressValues(boolean value) {
      compressValues = value;
      return this;
    }

    /// Default: true.
    public Builder convertDataDir(boolean value) {
      convertDataDir = value;
      return this;
    }

    StorageConfig build(IdentityConfig identity) throws ConfigException {
      ConfigException.require(snapshotCount > 0, () -> "--snapshot-count must be >0");
      return new StorageConfig(
          dataDir == null ? Path.of(identity.name() + ".etcd") : dataDir,
          walDir,
          unsafeNoFsync,
          walSegmentBytes,
          walFiles,
          snapshotCount,
          snapshotCatchupEntries,
          backendBatchLimit,
          backendBatchNanos,
          defragThresholdBytes,
          compressValues,
          convertDataDir);
    }
  }
}
