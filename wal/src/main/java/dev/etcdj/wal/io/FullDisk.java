package dev.etcdj.wal.io;

import java.io.IOException;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/// A disk that has no room for what it is to take. The system's own words for that name neither the
/// disk nor the bytes.
///
/// @param directory where the bytes were to go
public record FullDisk(Path directory, long freeBytes, long neededBytes) {

  /// The text of ENOSPC. The JDK gives no error number.
  static final String NO_SPACE = "No space left on device";

  /// The full disk that made an allocation fail, or null if the failure has another cause.
  public static @Nullable FullDisk causeOf(
      IOException failure, FileStore files, Path directory, long neededBytes) {
    FullDisk full = look(files, directory, neededBytes);
    // The disk shows free bytes if a quota is used up, or if space was freed since the failure.
    return full == null && String.valueOf(failure.getMessage()).contains(NO_SPACE)
        ? new FullDisk(directory, 0, neededBytes)
        : full;
  }

  /// Finds out whether `neededBytes` more fit into `directory`.
  ///
  /// @return null when they do, or nobody knows
  public static @Nullable FullDisk look(FileStore files, Path directory, long neededBytes) {
    try {
      long free = files.usableBytes(directory);
      return free < neededBytes ? new FullDisk(directory, free, neededBytes) : null;
    } catch (IOException unknown) {
      return null;
    }
  }

  /// Why something failed that was to take `neededBytes`: the full disk, if that is it, else the
  /// failure's own words.
  public static String reason(
      FileStore files, Path directory, long neededBytes, IOException failure) {
    FullDisk full = look(files, directory, neededBytes);
    return full == null ? String.valueOf(failure.getMessage()) : full.toString();
  }

  /// For the log and the operator.
  @Override
  public String toString() {
    return "the disk of %s is full: %d bytes free, %d needed"
        .formatted(directory, freeBytes, neededBytes);
  }
}
