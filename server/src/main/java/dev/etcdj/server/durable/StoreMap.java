package dev.etcdj.server.durable;

import dev.etcdj.core.statemachine.space.StoreSpace;
import dev.etcdj.mvcc.backend.BackendOptions;
import dev.etcdj.mvcc.backend.LmdbBackend;
import dev.etcdj.mvcc.backend.LmdbOptions;
import dev.etcdj.proto.check.StorageException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Sizes the memory map of a store. The map takes only address space, but the store cannot grow
/// beyond it until it is opened again.
public final class StoreMap {
  private static final Logger LOG = LoggerFactory.getLogger(StoreMap.class);
  private static final long MIB = 1 << 20;

  /// A larger quota does not enlarge the map; a larger file does.
  private static final long MAX_QUOTA_BYTES = 512L << 30;

  /// What a store needs beyond its file to be of any use.
  private static final long MIN_GROWTH_BYTES = 64 * MIB;

  private static final Pattern LIMIT = Pattern.compile("Max address space +([0-9]{1,18}) ");
  private static final Pattern USED_KIB = Pattern.compile("VmSize:\\s+([0-9]+) kB");

  private StoreMap() {}

  /// For a member's store. Logs a warning when the map will be full before the quota is.
  ///
  /// @param configuredQuotaBytes 0: the default; negative: no quota
  /// @throws StorageException when `ulimit -v` leaves too little address space
  static LmdbOptions forMember(Path db, long configuredQuotaBytes) {
    long quota = configuredQuotaBytes == 0 ? StoreSpace.DEFAULT_QUOTA_BYTES : configuredQuotaBytes;
    long free = freeAddressBytes();
    long map = mapBytes(db, db.toFile().length(), quota, free);
    // The last eighth is kept for deletions, which copy pages too.
    long usable = map - map / 8;
    if (quota < 0 || usable < quota) {
      LOG.atWarn()
          .addKeyValue("quota-backend-bytes", quota)
          .addKeyValue("max-db-size-bytes", usable)
          .addKeyValue(
              "remedy",
              map < LmdbOptions.DEFAULT.mapBytes()
                  ? "raise the limit on address space (ulimit -v, LimitAS)"
                  : "a restart maps twice the size of the backend file")
          .log("the memory map limits the backend to less than its quota");
    }
    return new LmdbOptions(map, LmdbOptions.DEFAULT.maxReaders());
  }

  /// For an offline command on a store that is, or will be, about as large as `file`.
  ///
  /// @throws StorageException when `ulimit -v` leaves too little address space
  public static LmdbOptions forFile(Path file) {
    return new LmdbOptions(
        mapBytes(file, file.toFile().length(), 0, freeAddressBytes()),
        LmdbOptions.DEFAULT.maxReaders());
  }

  /// Opens the store in `folder` for an offline command that needs no timed commits.
  ///
  /// @throws StorageException if a member uses it, or it is damaged
  public static LmdbBackend open(Path folder) {
    return LmdbBackend.open(
        folder, forFile(folder.resolve("db")), BackendOptions.of(() -> 0, () -> {}));
  }

  /// Twice the quota or the file, and at least the default. Of a limited address space it takes a
  /// third: a defragmentation maps a second file, and threads and buffers need the rest.
  static long mapBytes(Path file, long fileBytes, long quotaBytes, long freeAddressBytes) {
    long expected = Math.max(fileBytes, Math.min(quotaBytes, MAX_QUOTA_BYTES));
    long wanted = Math.max(LmdbOptions.DEFAULT.mapBytes(), 2 * expected);
    long least = fileBytes + MIN_GROWTH_BYTES;
    if (least > freeAddressBytes - freeAddressBytes / 4) {
      throw new StorageException(
          file,
          -1,
          ("needs a memory map of %d MiB, but the limit on address space leaves %d MiB for the"
                  + " whole process: raise it (ulimit -v, LimitAS)")
              .formatted(least / MIB, freeAddressBytes / MIB));
    }
    return Math.max(least, Math.min(wanted, freeAddressBytes / 3)) / MIB * MIB;
  }

  /// What `RLIMIT_AS` still allows; `Long.MAX_VALUE` without a limit, or without `/proc`.
  private static long freeAddressBytes() {
    try {
      Matcher limit = LIMIT.matcher(Files.readString(Path.of("/proc/self/limits")));
      if (!limit.find()) {
        return Long.MAX_VALUE;
      }
      Matcher used = USED_KIB.matcher(Files.readString(Path.of("/proc/self/status")));
      long usedBytes = used.find() ? Long.parseLong(used.group(1)) << 10 : 0;
      return Math.max(0, Long.parseLong(limit.group(1)) - usedBytes);
    } catch (IOException unknown) {
      return Long.MAX_VALUE;
    }
  }
}
